package module

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

func broadcastRequest(action string) *stanza.Element {
	return stanza.New(NSBroadcast, "broadcast", "action", action)
}

func TestOnlyModeratorsSwitchAndSeeKeys(t *testing.T) {
	f := newFixture(t, component("broadcast"))
	for _, action := range []string{"start", "stop", "create-keys", "replace-stream-key", "replace-viewer-key"} {
		f.request(bob, broadcastRequest(action), forbidden)
	}
	f.request(alice, broadcastRequest("pause"), "bad-request: want the action start, stop, create-keys, replace-stream-key or replace-viewer-key")
	f.wantGreeting(alice, Entered)

	f.request(alice, broadcastRequest("create-keys"), accepted)
	f.wantNotices(alice, `{"on":false,"streamKey":"secret1","viewerKey":"secret2"}`)
	f.wantNotices(bob)
	f.wantGreeting(bob, Entered)
	f.wantGreeting(alice, Promoted, `{"on":false,"streamKey":"secret1","viewerKey":"secret2"}`)

	f.request(alice, broadcastRequest("start"), accepted)
	f.wantNotices(alice, `{"on":true,"streamKey":"secret1","viewerKey":"secret2","viewers":0}`)
	f.wantNotices(bob, `{"on":true,"viewers":0}`)
	f.request(alice, broadcastRequest("start"), accepted)
	f.wantNotices(alice)
	SetViewers(7)(f.room)
	f.wantGreeting(bob, Entered, `{"on":true,"viewers":7}`)

	f.request(alice, broadcastRequest("stop"), accepted)
	f.wantNotices(bob, `{"on":false}`)
	f.wantGreeting(bob, Entered)
	f.wantGreeting(bob, Resumed, `{"on":false}`)
}

func TestStreamKey(t *testing.T) {
	f := newFixture(t, component("broadcast"))
	want := func(valid string) {
		t.Helper()
		for _, token := range []string{"", "secret", "secret1", "secret2", "secret3", "secret4"} {
			if got := IsStreamKey(f.room.State, token); got != (token == valid) {
				t.Errorf("IsStreamKey(%q) = %v while the key is %q", token, got, valid)
			}
		}
	}
	want("none")
	f.request(alice, broadcastRequest("create-keys"), accepted)
	f.request(alice, broadcastRequest("create-keys"), accepted)
	want("secret1")
	f.request(alice, broadcastRequest("replace-stream-key"), accepted)
	want("secret3")

	// The node that ends the meeting has a clock that is ahead.
	f.commit(room.FieldDestroyed.Set(room.Destruction{At: room.At(f.now.Add(time.Second))}))
	want("none")
	f.request(alice, broadcastRequest("create-keys"), accepted)
	want("secret4")
	f.commit(forgetBroadcast(f.room.State)...)
	want("none")
}

func TestVetoViewer(t *testing.T) {
	f := newFixture(t, component("broadcast"))
	want := func(secret string, admitted bool) {
		t.Helper()
		if got := VetoViewer(All, f.room, secret, nil); (got == nil) != admitted {
			t.Errorf("a viewer with %q gets %v", secret, got)
		}
	}
	f.request(alice, broadcastRequest("create-keys"), accepted)
	f.request(alice, broadcastRequest("start"), accepted)
	want("", true)
	want("outdated", true)

	f.commit(FieldPassword.Set("sesame"))
	want("", false)
	want("secret1", false)
	want("secret2", true)
	want("sesame", true)

	f.commit(FieldMembersOnly.Set(true))
	want("sesame", false)
	f.commit(FieldPassword.Set(""))
	want("", false)
	want("secret2", true)
	f.request(alice, broadcastRequest("replace-viewer-key"), accepted)
	want("secret2", false)
	want("secret3", true)

	f.commit(room.FieldDestroyed.Set(room.Destruction{At: room.At(f.now)}))
	want("secret3", false)
	if CurrentBroadcast(f.room.State).On {
		t.Error("the broadcast outlives its meeting")
	}
}

func TestEncryptedMeetingsHaveNoBroadcast(t *testing.T) {
	f := newFixture(t, component("broadcast"))
	f.request(alice, broadcastRequest("start"), accepted)
	f.commit(FieldEncryption.Set(Encryption{Check: "AAAAAAAAAAAAAAAAAAAAAA", Since: f.now.UnixMilli()})) // as after a partition
	if IsStreamKey(f.room.State, "secret1") {
		t.Error("the stream key is valid")
	}
	f.tick()
	f.wantNotices(bob, `{"on":false}`)
	f.request(alice, broadcastRequest("start"), "not-allowed: the meeting is encrypted end to end")
	f.request(alice, broadcastRequest("create-keys"), "not-allowed: the meeting is encrypted end to end")
}

func TestLoginMayForbidBroadcasts(t *testing.T) {
	f := newFixture(t, component("broadcast"))
	InputRight.Set(f.room, func(_ string, mode RecordingMode) *bool { return new(mode != Stream) })
	for action, want := range map[string]string{"start": "not-allowed: your login does not allow live streaming", "stop": accepted} {
		if got := describe(component("broadcast").Check(f.room, f.iq(alice, "set", broadcastRequest(action)))); got != want {
			t.Errorf("%s is answered with %q, want %q", action, got, want)
		}
	}
}

func TestBroadcastsAfterAPartition(t *testing.T) {
	on, off := FieldBroadcast.Set(Broadcast{On: true, Since: 2}), FieldBroadcast.Set(Broadcast{Since: 1})
	if CurrentBroadcast(merge(on, off)).On || CurrentBroadcast(merge(off, on)).On {
		t.Error("a broadcast survives being switched off on the other side")
	}
	if got := StreamKey(merge(fieldStreamKey.Set(key{Secret: "first", Since: 1}), fieldStreamKey.Set(key{Secret: "second", Since: 2}))); got != "first" {
		t.Errorf("the stream key is %q, want the first", got)
	}
}
