package storedroom

import (
	"html"
	"strconv"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	. "github.com/atoll-mesh/atoll/signaling/module/moduletest"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
)

func inStoredRoom(t *testing.T, controls module.Controls) *Fixture {
	f := NewFixture(t, Module)
	lasting := func(name string) module.LastingKey {
		return module.LastingKey{At: func(generation int64) string { return name + strconv.FormatInt(generation, 10) }}
	}
	f.Room.Stored = &module.StoredRoom{ID: "id", Title: "Maths 7b", Controls: controls, StreamKey: lasting("stream"), ViewerKey: lasting("viewer")}
	return f
}

func wantKeys(f *Fixture, stream, viewer string) {
	f.Helper()
	if s, v := webcast.StreamKey(f.Room.State), webcast.ViewerKey(f.Room.State); s != stream || v != viewer || !Module.Next(f.Room).IsZero() {
		f.Errorf("the keys are %s and %s, want %s and %s and nothing left to do", s, v, stream, viewer)
	}
}

func TestEachControlIsCopied(t *testing.T) {
	for control := module.StartAudioMuted; control <= module.RestrictPolls; control <<= 1 {
		f := inStoredRoom(t, control)
		f.Tick()
		state := f.Room.State
		muted, may := module.ReadMetadata[struct{ Audio, Video bool }](state, "startMuted"), module.Restricted(state)
		for i, on := range []bool{
			muted.Audio, muted.Video, module.AudioModeration.IsOn(state), module.VideoModeration.IsOn(state), module.ScreenModeration.IsOn(state), may.GroupChat, may.PrivateChat, may.Polls,
		} {
			if on != (control == 1<<i) {
				t.Errorf("with the controls %08b, number %d is %t", control, i, on)
			}
		}
	}
}

func TestControlsAreCopiedOnce(t *testing.T) {
	f := inStoredRoom(t, module.ModerateAudio)
	f.Tick()
	f.Commit(module.AudioModeration.Field.Set(false))
	f.Room.Stored.ViewerKey.Generation = 5
	f.Tick()
	wantKeys(f, "stream0", "viewer5")
	if module.AudioModeration.IsOn(f.Room.State) || room.FieldSubject.Get(f.Room.State).Text != "Maths 7b" {
		t.Error(f.Room.State)
	}
}

func TestReplacedKeyBeginsAGeneration(t *testing.T) {
	f := inStoredRoom(t, 0)
	f.Tick()
	f.Commit(webcast.ReplaceStreamKey(f.Now, f.Room)...)
	wantKeys(f, "stream1800000000000", "viewer0")
	if stream, viewer := webcast.KeyGenerations(f.Room.State, "id"); stream != f.Now.UnixMilli() || viewer != 0 {
		t.Errorf("generations %d and %d", stream, viewer)
	}
}

func TestKeptMeetingKeepsItsKeysAndControls(t *testing.T) {
	f := inStoredRoom(t, module.ModerateAudio)
	f.Commit(webcast.EnsureKeys(f.Now, module.Room{State: f.Room.State, NewSecret: f.Room.NewSecret}, Alice)...)
	f.Room.Stored.Kept = true
	f.Tick()
	wantKeys(f, "secret1", "secret2")
	if module.AudioModeration.IsOn(f.Room.State) {
		t.Error("the room's controls were applied")
	}
	f.Commit(webcast.ReplaceStreamKey(f.Now, f.Room)...)
	wantKeys(f, "stream1800000000000", "secret2")
	greeting := Component("broadcast").Greet(f.Room, Alice, module.Greeting{})
	if status := string(greeting[0].Bytes()); !strings.Contains(html.UnescapeString(status), `"lasting":["streamKey"]`) {
		t.Errorf("only the replaced key is the room's: %s", status)
	}
}

func TestMeetingFollowsAnotherSeed(t *testing.T) {
	f := inStoredRoom(t, 0)
	f.Tick()
	f.Room.Stored.StreamKey.At = func(int64) string { return "other" }
	f.Tick()
	wantKeys(f, "other", "viewer0")
	if module.KeyFor(f.Room.State, webcast.FieldStreamKey, Alice) != "" {
		t.Error("a moderator is told the key before her node can know whether she still is one")
	}
}

func TestMeetingHasItsOwnKeysWhileTheRoomsAreSuspended(t *testing.T) {
	f := inStoredRoom(t, 0)
	f.Tick()
	f.Room.Stored.KeysSuspended = true
	f.Tick()
	wantKeys(f, "secret1", "secret2")
	f.Room.Stored.KeysSuspended = false
	f.Tick()
	wantKeys(f, "stream0", "viewer0")
}
