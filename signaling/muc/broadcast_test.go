package muc

import (
	"slices"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/signaling/module/webcast"
)

const broadcastNotice = "message  json-message"

func (f *fixture) askBroadcast(from, action string) {
	f.t.Helper()
	f.send(from, `<iq type="set" id="b" to="broadcast.meet.test"><broadcast xmlns="%s" action="%s"/></iq>`, webcast.Namespace, action)
}

func (f *fixture) isBroadcast() bool { return webcast.Current(f.room.state.values).On }

func TestJitsiClientsSeeABroadcastAsALiveStream(t *testing.T) {
	f := newFixture(t, func(c *Config) { c.Domain = "meet.test" })
	f.join(alice, bob)
	f.askBroadcast(alice, "start")
	got := f.inbox[bob]
	if len(got) != 3 || !strings.HasPrefix(got[0], "presence recorder-broadcast none/participant") || !strings.Contains(got[0], "mode=stream jitsi_participant_codecList=vp8") ||
		!slices.Equal(got[1:], []string{focusStatus, broadcastNotice}) {
		t.Fatalf("at the start: %q", got)
	}
	f.enter(carol, nickOf(carol), "", "")
	for _, stanza := range got {
		if !slices.Contains(f.inbox[carol], stanza) {
			t.Errorf("a latecomer got %q, without %q", f.inbox[carol], stanza)
		}
	}

	f.jibri(bob, `action="stop" recording_mode="stream"`)
	f.jibri(alice, `action="stop" recording_mode="file"`)
	if !f.isBroadcast() {
		t.Fatal("a guest, or the stop of a recording, has ended the broadcast")
	}
	f.jibri(alice, `action="stop" recording_mode="stream"`)
	f.want(alice, "iq focus result #j", "presence recorder-broadcast unavailable none/none", focusStatus, broadcastNotice)
	if f.isBroadcast() {
		t.Error("a moderator cannot stop what its client shows")
	}
}

func TestJoinerWhoAsksIsToldOfABroadcast(t *testing.T) {
	f := newFixture(t, func(c *Config) { c.Domain = "meet.test" })
	f.join(alice)
	f.askBroadcast(alice, "start")
	f.send(bob, `<presence to="%s/bbbbbbbb"><x xmlns="%s"><ask xmlns="urn:atoll:recording"/></x></presence>`, roomJID, nsMUC)
	if got := string(f.last[bob].Bytes()); !strings.Contains(got, `file="false" stream="false" broadcast="true"`) {
		t.Errorf("the answer is %s", got)
	}
}
