package module

import (
	"testing"
	"time"
)

func TestOutputsStopWithoutAModerator(t *testing.T) {
	for _, c := range []struct {
		name      string
		settings  Settings
		starter   Occupant
		fileStops bool
	}{
		{"started by the host", nil, alice, true},
		{"started by the host where a rule records", Settings{SettingRecord.Name: "*"}, alice, true},
		{"started by the operator's rule", Settings{SettingRecord.Name: "*"}, Occupant{}, false},
		{"required", Settings{SettingRecordRequired.Name: "*"}, alice, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := newFixture(t, supervision)
			f.room.Settings = c.settings
			f.commit(beginRecording(f.now, f.room, File, c.starter, ""), beginRecording(f.now, f.room, Stream, alice, "key"), FieldBroadcast.Set(Broadcast{On: true, Since: 1}))

			f.occupants = []Occupant{bob}
			f.tick()
			f.now, f.occupants = f.now.Add(MaxUnsupervised-time.Second), []Occupant{alice, bob}
			f.tick()
			if !supervision.Next(f.room).IsZero() {
				t.Fatal("the timer runs on after the host's return")
			}

			left := f.now
			f.occupants = []Occupant{bob}
			f.tick()
			f.tick()
			file, stream := CurrentRecording(f.room.State, File), CurrentRecording(f.room.State, Stream)
			if f.now.Sub(left) != MaxUnsupervised || file.IsActive() == c.fileStops || stream.IsActive() || CurrentBroadcast(f.room.State).On {
				t.Errorf("after %v: %v", f.now.Sub(left), f.room.State)
			}
			if !supervision.Next(f.room).IsZero() {
				t.Error("the timer runs on")
			}
		})
	}
}

func TestStarterSupervisesWithoutTheRole(t *testing.T) {
	f := newFixture(t, supervision)
	f.occupants = []Occupant{bob}
	f.commit(beginRecording(f.now, f.room, File, bob, ""))
	if !supervision.Next(f.room).IsZero() {
		t.Error("the timer runs")
	}

	demoted := bob
	demoted.Moderator = true
	f.commit(beginRecording(f.now, f.room, Stream, demoted, "key"), FieldBroadcast.Set(Broadcast{On: true, Since: 1}))
	f.tick()
	f.tick()
	if !CurrentRecording(f.room.State, File).IsActive() || CurrentRecording(f.room.State, Stream).IsActive() || CurrentBroadcast(f.room.State).On {
		t.Error(f.room.State)
	}
}
