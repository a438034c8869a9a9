package outputs

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/signaling/module"
	. "github.com/atoll-mesh/atoll/signaling/module/moduletest"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
)

func TestOutputsStopWithoutAModerator(t *testing.T) {
	for _, c := range []struct {
		name      string
		settings  module.Settings
		starter   module.Occupant
		fileStops bool
	}{
		{"started by the host", nil, Alice, true},
		{"started by the host where a rule records", module.Settings{recording.Setting.Name: "*"}, Alice, true},
		{"started by the operator's rule", module.Settings{recording.Setting.Name: "*"}, module.Occupant{}, false},
		{"required", module.Settings{module.SettingRecordRequired.Name: "*"}, Alice, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := NewFixture(t, Supervision)
			f.Room.Settings = c.settings
			f.Commit(recording.Begin(f.Now, f.Room, recording.File, c.starter, ""), recording.Begin(f.Now, f.Room, recording.Stream, Alice, "key"), webcast.Field.Set(webcast.Broadcast{On: true, Since: 1}))

			f.Occupants = []module.Occupant{Bob}
			f.Tick()
			f.Now, f.Occupants = f.Now.Add(MaxUnsupervised-time.Second), []module.Occupant{Alice, Bob}
			f.Tick()
			if !Supervision.Next(f.Room).IsZero() {
				t.Fatal("the timer runs on after the host's return")
			}

			left := f.Now
			f.Occupants = []module.Occupant{Bob}
			f.Tick()
			f.Tick()
			file, stream := recording.Current(f.Room.State, recording.File), recording.Current(f.Room.State, recording.Stream)
			if f.Now.Sub(left) != MaxUnsupervised || file.IsActive() == c.fileStops || stream.IsActive() || webcast.Current(f.Room.State).On {
				t.Errorf("after %v: %v", f.Now.Sub(left), f.Room.State)
			}
			if !Supervision.Next(f.Room).IsZero() {
				t.Error("the timer runs on")
			}
		})
	}
}

func TestStarterSupervisesWithoutTheRole(t *testing.T) {
	f := NewFixture(t, Supervision)
	f.Occupants = []module.Occupant{Bob}
	f.Commit(recording.Begin(f.Now, f.Room, recording.File, Bob, ""))
	if !Supervision.Next(f.Room).IsZero() {
		t.Error("the timer runs")
	}

	demoted := Bob
	demoted.Moderator = true
	f.Commit(recording.Begin(f.Now, f.Room, recording.Stream, demoted, "key"), webcast.Field.Set(webcast.Broadcast{On: true, Since: 1}))
	f.Tick()
	f.Tick()
	if !recording.Current(f.Room.State, recording.File).IsActive() || recording.Current(f.Room.State, recording.Stream).IsActive() || webcast.Current(f.Room.State).On {
		t.Error(f.Room.State)
	}
}
