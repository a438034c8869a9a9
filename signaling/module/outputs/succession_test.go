package outputs

import (
	"maps"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/captions"
	. "github.com/atoll-mesh/atoll/signaling/module/moduletest"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// newOutputs returns a meeting with a broadcast, a recording and a live stream.
func newOutputs(t *testing.T) *Fixture {
	f := NewFixture(t, Component("broadcast"))
	f.Request(Alice, webcastRequest("start"), Accepted)
	f.Commit(recording.Begin(f.Now, f.Room, recording.File, module.Occupant{}, ""), recording.Begin(f.Now, f.Room, recording.Stream, module.Occupant{}, "key"))
	f.Now = f.Now.Add(time.Second)
	return f
}

func TestInheritance(t *testing.T) {
	f, want := newOutputs(t), room.Values{}
	for _, w := range []room.Write{
		module.FieldPassword.Set("one"), module.FieldMembersOnly.Set(true),
		room.FieldAffiliation.Of("x@y").Set("outcast"), module.FieldRemoval.Of("user").Set(module.Removal{At: 1, Outcast: "x@y"}),
	} {
		f.Commit(w)
		want[w.Key] = w.Value
	}
	f.Commit(room.FieldFounder.Set("a@y"), room.FieldAffiliation.Of("a@y").Set("owner"), room.FieldAffiliation.Of("b@y").Set("member"))
	f.Occupants[0].User = "ann"
	f.Occupants[1] = StandingIn(Bob)
	f.Occupants[1].User = "bob"
	f.Occupants[2].User = "carol"
	f.Commit(captions.FieldKey.Set(module.NewKey(f.Now, f.Room, f.Occupants[1])))
	f.Commit(NoteKeyHolders(f.Room)...)
	for _, user := range []string{"", "bob", "carol"} {
		got := Inheritance(Builtin, f.Now, f.Room, true, user)
		maps.DeleteFunc(got, func(_, value string) bool { return value == "" })
		if !maps.Equal(got, want) {
			t.Errorf("%q, who was not told the stream key, inherits %v", user, got)
		}
	}
	got := Inheritance(Builtin, f.Now, f.Room, false, "ann")
	maps.DeleteFunc(got, func(_, value string) bool { return value == "" })
	if !maps.Equal(got, want) {
		t.Errorf("without an encoder: %v, want %v", got, want)
	}

	got = Inheritance(Builtin, f.Now, f.Room, true, "ann")
	if webcast.StreamKey(got) != "secret1" || webcast.ViewerKey(got) != "secret2" || !webcast.Current(got).On || !recording.Current(got, recording.Stream).IsActive() {
		t.Errorf("with an encoder: %v", got)
	}
	if file := recording.Current(got, recording.File); !file.IsActive() || file.ID == recording.Current(f.Room.State, recording.File).ID {
		t.Errorf("the recording is %+v, want a new file", file)
	}

	f.Commit(room.FieldDestroyed.Set(room.Destruction{At: room.At(f.Now)}))
	f.Request(Alice, webcastRequest("create-keys"), Accepted)
	got = Inheritance(Builtin, f.Now, f.Room, true, "ann")
	if webcast.Current(got).On || recording.IsActive(got) {
		t.Errorf("after an end for all: %v", got)
	}
}

func TestInheritedRecordingStaysPaused(t *testing.T) {
	f := newOutputs(t)
	f.Occupants[0].User = "ann"
	f.Commit(NoteKeyHolders(f.Room)...)
	pause := recording.FieldPause.Get(f.Room.State)
	pause.ID = recording.Current(f.Room.State, recording.File).ID
	pause.Paused = true
	f.Commit(recording.FieldPause.Set(pause))
	if !recording.IsPaused(Inheritance(Builtin, f.Now, f.Room, true, "ann")) {
		t.Error("the meeting that an encoder continues is recorded")
	}
}

func TestOutputSum(t *testing.T) {
	f := newOutputs(t)
	seen := map[uint64]bool{0: true}
	wantNew := func(after string) {
		t.Helper()
		sum := Sum(f.Room.State)
		if seen[sum] {
			t.Errorf("the sum is not new after %s", after)
		}
		seen[sum] = true
	}
	wantNew("start")
	for _, action := range []string{"replace-stream-key", "replace-viewer-key", "stop"} {
		f.Request(Alice, webcastRequest(action), Accepted)
		wantNew(action)
	}
	for _, mode := range recording.Modes {
		f.Commit(recording.Field.Of(string(mode)).Set(recording.Current(f.Room.State, mode).Ended(f.Now, "", "")))
		wantNew("the end of the " + string(mode))
		f.Commit(recording.Begin(f.Now, f.Room, mode, module.Occupant{}, ""))
		wantNew("another " + string(mode))
	}
	f.Commit(module.FieldPassword.Set("one"))
	if !seen[Sum(f.Room.State)] || Sum(room.Values{module.FieldPassword.Key: "one"}) != 0 {
		t.Error("a password counts as an output")
	}
}

func TestForgetOutputs(t *testing.T) {
	f := newOutputs(t)
	f.Commit(Forget(f.Now, f.Room.State)...)
	if s := f.Room.State; recording.IsActive(s) || webcast.Current(s).On || webcast.StreamKey(s)+webcast.ViewerKey(s) != "" {
		t.Errorf("state %v", s)
	}
}

func webcastRequest(action string) *stanza.Element {
	return stanza.New(webcast.Namespace, "broadcast", "action", action)
}
