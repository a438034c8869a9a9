package webcast_test

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	. "github.com/atoll-mesh/atoll/signaling/module/moduletest"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

func broadcastRequest(action string) *stanza.Element {
	return stanza.New(webcast.Namespace, "broadcast", "action", action)
}

func TestOnlyModeratorsSwitchAndSeeKeys(t *testing.T) {
	f := NewFixture(t, Component("broadcast"))
	for _, action := range []string{"start", "stop", "create-keys", "replace-stream-key", "replace-viewer-key"} {
		f.Request(Bob, broadcastRequest(action), Forbidden)
	}
	f.Request(Alice, broadcastRequest("pause"), "bad-request: want the action start, stop, create-keys, replace-stream-key or replace-viewer-key")
	f.WantGreeting(Alice, module.Entered)

	f.Request(Alice, broadcastRequest("create-keys"), Accepted)
	f.WantNotices(Alice, `{"on":false,"streamKey":"secret1","viewerKey":"secret2"}`)
	f.WantNotices(Bob)
	f.WantGreeting(Bob, module.Entered)
	f.WantGreeting(Alice, module.Promoted, `{"on":false,"streamKey":"secret1","viewerKey":"secret2"}`)

	f.Request(Alice, broadcastRequest("start"), Accepted)
	f.WantNotices(Alice, `{"on":true,"streamKey":"secret1","viewerKey":"secret2","viewers":0}`)
	f.WantNotices(Bob, `{"on":true,"viewers":0}`)
	f.Request(Alice, broadcastRequest("start"), Accepted)
	f.WantNotices(Alice)
	webcast.SetViewers(7)(f.Room)
	f.WantGreeting(Bob, module.Entered, `{"on":true,"viewers":7}`)

	f.Request(Alice, broadcastRequest("stop"), Accepted)
	f.WantNotices(Bob, `{"on":false}`)
	f.WantGreeting(Bob, module.Entered)
	f.WantGreeting(Bob, module.Resumed, `{"on":false}`)
}

func TestStreamKey(t *testing.T) {
	f := NewFixture(t, Component("broadcast"))
	want := func(valid string) {
		t.Helper()
		for _, token := range []string{"", "secret", "secret1", "secret2", "secret3", "secret4"} {
			if got := webcast.IsStreamKey(f.Room.State, token); got != (token == valid) {
				t.Errorf("IsStreamKey(%q) = %v while the key is %q", token, got, valid)
			}
		}
	}
	want("none")
	f.Request(Alice, broadcastRequest("create-keys"), Accepted)
	f.Request(Alice, broadcastRequest("create-keys"), Accepted)
	want("secret1")
	f.Request(Alice, broadcastRequest("replace-stream-key"), Accepted)
	want("secret3")

	// The node that ends the meeting has a clock that is ahead.
	f.Commit(room.FieldDestroyed.Set(room.Destruction{At: room.At(f.Now.Add(time.Second))}))
	want("none")
	f.Request(Alice, broadcastRequest("create-keys"), Accepted)
	want("secret4")
	f.Commit(webcast.Forget(f.Room.State)...)
	want("none")
}

func TestVetoViewer(t *testing.T) {
	f := NewFixture(t, Component("broadcast"))
	want := func(secret string, admitted bool) {
		t.Helper()
		if got := webcast.VetoViewer(Builtin, f.Room, secret, nil); (got == nil) != admitted {
			t.Errorf("a viewer with %q gets %v", secret, got)
		}
	}
	f.Request(Alice, broadcastRequest("create-keys"), Accepted)
	f.Request(Alice, broadcastRequest("start"), Accepted)
	want("", true)
	want("outdated", true)

	f.Commit(module.FieldPassword.Set("sesame"))
	want("", false)
	want("secret1", false)
	want("secret2", true)
	want("sesame", true)

	f.Commit(module.FieldMembersOnly.Set(true))
	want("sesame", false)
	f.Commit(module.FieldPassword.Set(""))
	want("", false)
	want("secret2", true)
	f.Request(Alice, broadcastRequest("replace-viewer-key"), Accepted)
	want("secret2", false)
	want("secret3", true)

	f.Commit(room.FieldDestroyed.Set(room.Destruction{At: room.At(f.Now)}))
	want("secret3", false)
	if webcast.Current(f.Room.State).On {
		t.Error("the broadcast outlives its meeting")
	}
}

func TestEncryptedMeetingsHaveNoBroadcast(t *testing.T) {
	f := NewFixture(t, Component("broadcast"))
	f.Request(Alice, broadcastRequest("start"), Accepted)
	f.Commit(module.FieldEncryption.Set(module.Encryption{Check: "AAAAAAAAAAAAAAAAAAAAAA", Since: f.Now.UnixMilli()})) // as after a partition
	if webcast.IsStreamKey(f.Room.State, "secret1") {
		t.Error("the stream key is valid")
	}
	f.Tick()
	f.WantNotices(Bob, `{"on":false}`)
	f.Request(Alice, broadcastRequest("start"), "not-allowed: the meeting is encrypted end to end")
	f.Request(Alice, broadcastRequest("create-keys"), "not-allowed: the meeting is encrypted end to end")
}

func TestLoginMayForbidBroadcasts(t *testing.T) {
	f := NewFixture(t, Component("broadcast"))
	recording.InputRight.Set(f.Room, func(_ string, mode recording.Mode) *bool { return new(mode != recording.Stream) })
	for action, want := range map[string]string{"start": "not-allowed: your login does not allow live streaming", "stop": Accepted} {
		if got := Describe(Component("broadcast").Check(f.Room, f.IQ(Alice, "set", broadcastRequest(action)))); got != want {
			t.Errorf("%s is answered with %q, want %q", action, got, want)
		}
	}
}

func TestBroadcastsAfterAPartition(t *testing.T) {
	on, off := webcast.Field.Set(webcast.Broadcast{On: true, Since: 2}), webcast.Field.Set(webcast.Broadcast{Since: 1})
	if webcast.Current(Merge(on, off)).On || webcast.Current(Merge(off, on)).On {
		t.Error("a broadcast survives being switched off on the other side")
	}
	if got := webcast.StreamKey(Merge(webcast.FieldStreamKey.Set(module.Key{Secret: "first", Since: 1}), webcast.FieldStreamKey.Set(module.Key{Secret: "second", Since: 2}))); got != "first" {
		t.Errorf("the stream key is %q, want the first", got)
	}
}
