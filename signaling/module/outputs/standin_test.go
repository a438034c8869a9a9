package outputs

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/signaling/module"
	. "github.com/atoll-mesh/atoll/signaling/module/moduletest"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
)

func TestStandInKeepsNoKey(t *testing.T) {
	f := NewFixture(t, Component("broadcast"))
	f.Request(Alice, webcastRequest("create-keys"), Accepted)
	f.Occupants = []module.Occupant{StandingIn(Bob), StandingIn(Carol)}
	f.Request(StandingIn(Bob), webcastRequest("create-keys"), Accepted)
	f.WantGreeting(StandingIn(Bob), module.Promoted, `{"on":false,"streamKey":"","viewerKey":"","withheld":true}`)
	if holdsKeys(f.Room.State, StandingIn(Bob)) {
		t.Error("removing the stand-in would replace the host's keys")
	}

	f.Request(StandingIn(Bob), webcastRequest("replace-viewer-key"), Accepted)
	f.WantNotices(Bob, `{"on":false,"streamKey":"","viewerKey":"secret3","withheld":true}`)
	f.WantNotices(Carol, `{"on":false,"streamKey":"","viewerKey":"","withheld":true}`)

	f.Module = StandIns
	f.Occupants = []module.Occupant{Alice, StandingIn(Bob)} // her connection is lost
	if !StandIns.Next(f.Room).IsZero() {
		t.Error("the key is withdrawn while its maker stands in")
	}
	f.Occupants = []module.Occupant{Alice, Bob}
	f.Tick()
	if stream, viewer := webcast.StreamKey(f.Room.State), webcast.ViewerKey(f.Room.State); stream != "secret1" || viewer != "secret4" || !StandIns.Next(f.Room).IsZero() {
		t.Errorf("after the host's return the keys are %s and %s", stream, viewer)
	}
}

func TestStandInKeepsNoLink(t *testing.T) {
	f := NewFixture(t, StandIns)
	var holder string
	recording.InputRecorder.Set(f.Room, recording.Recorder{Link: func(_ time.Time, _, to string) recording.Link {
		holder = to
		return recording.Link{}
	}})
	record := func(by module.Occupant) {
		file := recording.Field.Decode(recording.Begin(f.Now, f.Room, recording.File, by, "").Value)
		file.Began = true
		f.Commit(recording.Field.Of(string(recording.File)).Set(file.Ended(f.Now, by.Nick, "")))
	}
	getsLink := func(o module.Occupant) bool {
		return len(recording.Module.Greet(f.Room, o, module.Greeting{Occasion: module.Promoted})) > 0
	}

	record(Alice)
	if getsLink(StandingIn(Bob)) || !getsLink(Alice) {
		t.Error("the link to the host's recording goes to the wrong one")
	}
	user := StandingIn(Bob)
	user.User = "his login"
	record(user)
	if getsLink(StandingIn(Carol)) || !getsLink(user) {
		t.Error("the link to the stand-in's recording goes to the wrong one")
	}
	f.Tick()
	if got := module.RevokedHolder(f.Room.State, module.FieldRemoval.Of(Bob.Person).Key); got != holder || !StandIns.Next(f.Room).IsZero() {
		t.Errorf("the host's return revokes %q, want %q", got, holder)
	}
}
