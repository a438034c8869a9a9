package module

import (
	"html"
	"strconv"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/room"
)

func inStoredRoom(t *testing.T, controls Controls) *fixture {
	f := newFixture(t, storedRoom)
	lasting := func(name string) LastingKey {
		return LastingKey{At: func(generation int64) string { return name + strconv.FormatInt(generation, 10) }}
	}
	f.room.Stored = &StoredRoom{ID: "id", Title: "Maths 7b", Controls: controls, StreamKey: lasting("stream"), ViewerKey: lasting("viewer")}
	return f
}

func (f *fixture) wantKeys(stream, viewer string) {
	f.Helper()
	if s, v := StreamKey(f.room.State), ViewerKey(f.room.State); s != stream || v != viewer || !storedRoom.Next(f.room).IsZero() {
		f.Errorf("the keys are %s and %s, want %s and %s and nothing left to do", s, v, stream, viewer)
	}
}

func TestEachControlIsCopied(t *testing.T) {
	for control := StartAudioMuted; control <= RestrictPolls; control <<= 1 {
		f := inStoredRoom(t, control)
		f.tick()
		state := f.room.State
		muted, may := readMetadata[struct{ Audio, Video bool }](state, "startMuted"), restricted(state)
		for i, on := range []bool{
			muted.Audio, muted.Video, audioModeration.IsOn(state), videoModeration.IsOn(state), screenModeration.IsOn(state), may.GroupChat, may.PrivateChat, may.Polls,
		} {
			if on != (control == 1<<i) {
				t.Errorf("with the controls %08b, number %d is %t", control, i, on)
			}
		}
	}
}

func TestControlsAreCopiedOnce(t *testing.T) {
	f := inStoredRoom(t, ModerateAudio)
	f.tick()
	f.commit(audioModeration.Field.Set(false))
	f.room.Stored.ViewerKey.Generation = 5
	f.tick()
	f.wantKeys("stream0", "viewer5")
	if audioModeration.IsOn(f.room.State) || room.FieldSubject.Get(f.room.State).Text != "Maths 7b" {
		t.Error(f.room.State)
	}
}

func TestReplacedKeyBeginsAGeneration(t *testing.T) {
	f := inStoredRoom(t, 0)
	f.tick()
	f.commit(ReplaceStreamKey(f.now, f.room)...)
	f.wantKeys("stream1800000000000", "viewer0")
	if stream, viewer := KeyGenerations(f.room.State, "id"); stream != f.now.UnixMilli() || viewer != 0 {
		t.Errorf("generations %d and %d", stream, viewer)
	}
}

func TestKeptMeetingKeepsItsKeysAndControls(t *testing.T) {
	f := inStoredRoom(t, ModerateAudio)
	f.commit(ensureKeys(f.now, Room{State: f.room.State, NewSecret: f.room.NewSecret}, "")...)
	f.room.Stored.Kept = true
	f.tick()
	f.wantKeys("secret1", "secret2")
	if audioModeration.IsOn(f.room.State) {
		t.Error("the room's controls were applied")
	}
	f.commit(ReplaceStreamKey(f.now, f.room)...)
	f.wantKeys("stream1800000000000", "secret2")
	if status := string(broadcastStatus(f.room, Occupant{Moderator: true}).Bytes()); !strings.Contains(html.UnescapeString(status), `"lasting":["streamKey"]`) {
		t.Errorf("only the replaced key is the room's: %s", status)
	}
}
