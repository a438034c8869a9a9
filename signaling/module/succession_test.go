package module

import (
	"maps"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// newOutputs returns a meeting with a broadcast, a recording and a live stream.
func newOutputs(t *testing.T) *fixture {
	f := newFixture(t, component("broadcast"))
	f.request(alice, broadcastRequest("start"), accepted)
	f.commit(beginRecording(f.now, f.room, File, Occupant{}, ""), beginRecording(f.now, f.room, Stream, Occupant{}, "key"))
	f.now = f.now.Add(time.Second)
	return f
}

func TestInheritance(t *testing.T) {
	f, want := newOutputs(t), room.Values{}
	for _, w := range []room.Write{
		FieldPassword.Set("one"), FieldMembersOnly.Set(true),
		room.FieldAffiliation.Of("x@y").Set("outcast"), fieldRemoval.Of("user").Set(removal{At: 1, Outcast: "x@y"}),
	} {
		f.commit(w)
		want[w.Key] = w.Value
	}
	f.commit(room.FieldFounder.Set("a@y"), room.FieldAffiliation.Of("a@y").Set("owner"), room.FieldAffiliation.Of("b@y").Set("member"))
	got := Inheritance(All, f.now, f.room, false)
	maps.DeleteFunc(got, func(_, value string) bool { return value == "" })
	if !maps.Equal(got, want) {
		t.Errorf("without an encoder: %v, want %v", got, want)
	}

	got = Inheritance(All, f.now, f.room, true)
	if StreamKey(got) != "secret1" || ViewerKey(got) != "secret2" || !CurrentBroadcast(got).On || !CurrentRecording(got, Stream).IsActive() {
		t.Errorf("with an encoder: %v", got)
	}
	if file := CurrentRecording(got, File); !file.IsActive() || file.ID == CurrentRecording(f.room.State, File).ID {
		t.Errorf("the recording is %+v, want a new file", file)
	}

	f.commit(room.FieldDestroyed.Set(room.Destruction{At: room.At(f.now)}))
	f.request(alice, broadcastRequest("create-keys"), accepted)
	got = Inheritance(All, f.now, f.room, true)
	if CurrentBroadcast(got).On || isRecorded(got) {
		t.Errorf("after an end for all: %v", got)
	}
}

func TestOutputSum(t *testing.T) {
	f := newOutputs(t)
	seen := map[uint64]bool{0: true}
	wantNew := func(after string) {
		t.Helper()
		sum := OutputSum(f.room.State)
		if seen[sum] {
			t.Errorf("the sum is not new after %s", after)
		}
		seen[sum] = true
	}
	wantNew("start")
	for _, action := range []string{"replace-stream-key", "replace-viewer-key", "stop"} {
		f.request(alice, broadcastRequest(action), accepted)
		wantNew(action)
	}
	for _, mode := range RecordingModes {
		f.commit(FieldRecording.Of(string(mode)).Set(CurrentRecording(f.room.State, mode).Ended(f.now, "", "")))
		wantNew("the end of the " + string(mode))
		f.commit(beginRecording(f.now, f.room, mode, Occupant{}, ""))
		wantNew("another " + string(mode))
	}
	f.commit(FieldPassword.Set("one"))
	if !seen[OutputSum(f.room.State)] || OutputSum(room.Values{FieldPassword.Key: "one"}) != 0 {
		t.Error("a password counts as an output")
	}
}

func TestForgetOutputs(t *testing.T) {
	f := newOutputs(t)
	f.commit(ForgetOutputs(f.now, f.room.State)...)
	if s := f.room.State; isRecorded(s) || CurrentBroadcast(s).On || StreamKey(s)+ViewerKey(s) != "" {
		t.Errorf("state %v", s)
	}
}
