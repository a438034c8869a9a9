package muc

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
)

// setState replaces the room state with alternating keys and values. The founder stays, unless they name an owner.
func (f *fixture) setState(fields ...string) {
	f.t.Helper()
	values := map[string]string{}
	if slices.Contains(fields, affOwner) && f.room.state.isSequencer {
		values[room.FieldFounder.Key] = noFounder
	} else if founder := room.FieldFounder.Get(f.room.state.values); founder != "" {
		values = foundedBy(founder)
	}
	for i := 0; i < len(fields); i += 2 {
		values[fields[i]] = fields[i+1]
	}
	f.clear()
	f.take(f.room.SetState(f.now, values))
	if again := f.room.SetState(f.now, maps.Clone(values)); len(again) != 0 {
		f.t.Errorf("the same room state again: %+v", again)
	}
}

func foundedBy(jid string) room.Values {
	return room.Values{room.FieldFounder.Key: bareJID(jid), room.FieldAffiliation.Key + bareJID(jid): affOwner}
}

func TestReplicatedSettings(t *testing.T) {
	for field, value := range map[string]string{module.FieldPassword.Key: "p", module.FieldMembersOnly.Key: "1", room.FieldOpenSubject.Key: "1"} {
		f := newRoomWith(t, alice)
		f.appear(bob, "")
		f.setState(field, value)
		f.want(alice, "message room groupchat 104")
		f.want(bob)
		f.setState()
		f.want(alice, "message room groupchat 104")
	}
	f := newFixture(t)
	f.setState(module.FieldPassword.Key, "secret")
	f.enter(bob, "bbbbbbbb", "", "")
	f.want(bob, "presence bbbbbbbb error not-authorized")
	f.enter(bob, "bbbbbbbb", "secret", "")
	f.wantPresent("bbbbbbbb owner/moderator")
}

func TestReplicatedSubject(t *testing.T) {
	f := newRoomWith(t, alice)
	f.appear(bob, "")
	f.setState(room.FieldSubject.Key, fmt.Sprintf("bbbbbbbb %d two words", room.At(f.now)))
	f.want(alice, "message bbbbbbbb groupchat subject=two words")
	f.enter(carol, "cccccccc", "", "")
	if got := f.inbox[carol][4]; got != "message bbbbbbbb groupchat subject=two words delay" {
		t.Errorf("joiner got %s", got)
	}
	f.setState(room.FieldSubject.Key, "99999999 1 gone")
	f.want(alice, "message room groupchat subject=gone")
	for _, broken := range []string{"no subject", "bbbbbbbb x y", "bbbbbbbb 1"} {
		f.setState(room.FieldSubject.Key, broken)
		f.setState()
	}
	f.want(alice)
}

func TestReplicatedRoles(t *testing.T) {
	f := newRoomWith(t, alice, carol)
	f.appear(bob, "")
	f.setState(room.FieldModerator.Key+"bbbbbbbb", "1", room.FieldAffiliation.Key+bareJID(carol), "member")
	f.want(alice, "presence cccccccc member/participant", "presence bbbbbbbb none/moderator")
	f.want(carol, "presence cccccccc member/participant 110", "presence bbbbbbbb none/moderator")
	if count[RoleChanged](f.other) != 2 || len(f.other) != 2+count[SendersChanged](f.other) {
		t.Errorf("effects %+v", f.other)
	}
	f.setState(room.FieldAffiliation.Key+bareJID(bob), "owner", "unknown", "x", room.FieldAffiliation.Key+"x@y", "emperor")
	f.want(alice, "presence aaaaaaaa none/participant 110", "presence cccccccc none/participant", "presence bbbbbbbb owner/moderator")
}

func TestReplicatedKick(t *testing.T) {
	f := newRoomWith(t, alice, carol)
	f.appear(bob, "")
	at := uint64(room.At(f.now))
	kicks := []string{room.FieldKick.Key + "cccccccc", fmt.Sprintf("%d bbbbbbbb so it is", at), room.FieldKick.Key + "bbbbbbbb", fmt.Sprintf("%d  ", at)}
	f.setState(kicks...)
	f.want(alice, "presence cccccccc unavailable none/none by bbbbbbbb (so it is) 307", "presence bbbbbbbb unavailable none/none 307")
	f.want(carol, "presence cccccccc unavailable none/none by bbbbbbbb (so it is) 307 110")
	if l := first[Left](f.other); l.Cause != Kicked || l.Actor != "bbbbbbbb" || l.Reason != "so it is" || count[Left](f.other) != 1 {
		t.Errorf("effects %+v", f.other)
	}
	// A late announcement from its node does not bring a kicked occupancy back.
	f.take(f.room.Appear(f.now, Remote{Nick: "bbbbbbbb", JID: bob, Joined: room.Time(at), Presence: []byte("<a/>")}))
	f.vanish("bbbbbbbb", room.Kicked, "", "")
	f.want(alice)
	// A rejoin is a new occupancy, even at a node whose clock is behind.
	f.now = f.now.Add(-time.Hour)
	f.enter(carol, "cccccccc", "", "")
	f.take(f.room.Appear(f.now, Remote{Nick: "bbbbbbbb", JID: bob, Joined: room.Time(at + 1)}))
	f.wantPresent("aaaaaaaa owner/moderator, bbbbbbbb none/participant, cccccccc none/participant")
	f.setState(append(kicks, module.FieldPassword.Key, "x")...)
	f.wantPresent("aaaaaaaa owner/moderator, bbbbbbbb none/participant, cccccccc none/participant")
}

func TestReplicatedBan(t *testing.T) {
	f := newRoomWith(t, alice, carol)
	f.appear(bob, "")
	f.setState(room.FieldAffiliation.Key+bareJID(carol), "outcast", room.FieldAffiliation.Key+bareJID(bob), "outcast")
	f.want(alice, "presence cccccccc unavailable outcast/none 301", "presence bbbbbbbb unavailable outcast/none 301")
	f.want(carol, "presence cccccccc unavailable outcast/none 301 110")
	f.take(f.room.Change(f.now, Remote{Nick: "bbbbbbbb", JID: bob, Joined: 1, Presence: []byte("<late/>")}))
	f.wantPresent("aaaaaaaa owner/moderator")
	// Its node never received the ban, so the occupant is still there.
	f.setState()
	f.want(alice, "presence bbbbbbbb none/participant late")
	f.vanish("bbbbbbbb", room.ByItself, "", "")
	f.setState(room.FieldAffiliation.Key+bareJID(bob), "outcast")
	f.want(alice)
}

// The occupant's node receives the ban and its lifting together.
func TestBanLifted(t *testing.T) {
	f := newRoomWith(t, alice)
	f.appear(bob, "")
	f.admin(alice, `<item jid="%s" affiliation="outcast"/>`, bareJID(bob))
	f.want(alice, "presence bbbbbbbb unavailable outcast/none by aaaaaaaa 301", "iq room result #adm")
	f.admin(alice, `<item jid="%s" affiliation="none"/>`, bareJID(bob))
	f.want(alice, "presence bbbbbbbb none/participant", "iq room result #adm")
}

func TestHiddenUntilGone(t *testing.T) {
	f := newRoomWith(t, alice)
	f.appear(bob, "")
	f.setState(room.FieldAffiliation.Key+bareJID(bob), "outcast")
	f.vanish("bbbbbbbb", room.Banned, "", "")
	f.setState()
	f.want(alice)
	f.wantPresent("aaaaaaaa owner/moderator")
}

func TestReplicatedMeetingID(t *testing.T) {
	f := newRoomWith(t, alice)
	for _, want := range []string{"meeting-2", "meeting-1"} {
		f.send(alice, `<iq to="%s" type="get" id="d"><query xmlns="http://jabber.org/protocol/disco#info"/></iq>`, roomJID)
		f.setState(room.FieldMeeting.Key, "meeting-2")
		f.want(alice)
		if want == "meeting-1" {
			f.setState()
		}
		f.send(alice, `<iq to="%s" type="get" id="d"><query xmlns="http://jabber.org/protocol/disco#info"/></iq>`, roomJID)
		if got := parseForm(f.last[alice].Child(nsDiscoInfo, "query").Child(nsData, "x"))["muc#roominfo_meetingId"]; got != want {
			t.Errorf("meeting %s, want %s", got, want)
		}
	}
}

// An owner changes everything; the emitted writes must reproduce the room's own state.
func TestWritesAreTheState(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := New(Config{JID: roomJID, Focus: focusJID})
		f := &fixture{t: t, room: r, now: time.Unix(1_700_000_000, 0)}
		f.join(alice, bob)
		f.appear(carol, "")
		values := foundedBy(alice)
		for range rapid.IntRange(1, 20).Draw(t, "n") {
			nick := nickOf(rapid.SampledFrom([]string{alice, bob, carol, mallory}).Draw(t, "who"))
			word := rapid.SampledFrom([]string{"", "x", "a b  c", " "}).Draw(t, "word")
			flip := rapid.SampledFrom([]string{"0", "1"}).Draw(t, "flip")
			switch rapid.IntRange(0, 4).Draw(t, "what") {
			case 0:
				f.admin(alice, `<item nick="%s" role="%s"><reason>%s</reason></item>`, nick, rapid.SampledFrom([]string{"none", "moderator", "participant"}).Draw(t, "role"), word)
			case 1:
				f.admin(alice, `<item jid="%s@x" affiliation="%s"/>`, nick, rapid.SampledFrom([]string{"none", "owner", "outcast"}).Draw(t, "affiliation"))
			case 2:
				f.configure(alice, fieldSecret, word, fieldMembersOnly, flip)
			case 3:
				f.configure(alice, fieldSubject, flip)
			case 4:
				f.send(alice, `<message to="%s" type="groupchat"><subject>%s</subject></message>`, roomJID, word)
			}
			if len(r.roster.local) == 0 {
				return
			}
			for _, w := range first[Write](f.other).Fields {
				values[w.Key] = w.Value
				if w.Value == "" {
					delete(values, w.Key)
				}
			}
			before := r.state
			before.replicated = true
			if effects := r.SetState(f.now, values); len(effects) > 0 {
				t.Fatalf("%v brings %+v", values, effects)
			}
			if diff := cmp.Diff(before, r.state, cmp.AllowUnexported(state{})); diff != "" {
				t.Fatalf("the room state after its own writes (-before +after):\n%s", diff)
			}
		}
	})
}

func TestKicksAreBounded(t *testing.T) {
	f := newRoomWith(t, alice)
	for i := range 2 * maxKicks {
		jid := fmt.Sprintf("%08x-1111-4222-8333-444444444444@meet.test/r", i)
		f.appear(jid, "")
		f.admin(alice, `<item nick="%s" role="none"><reason>%s</reason></item>`, nickOf(jid), strings.Repeat("x", 1000))
	}
	if n := len(f.room.state.kicks); n != maxKicks {
		t.Errorf("%d kicks", n)
	}
	if w := first[Write](f.other).Fields; len(w) != 2 || w[1].Key != room.FieldKick.Key+fmt.Sprintf("%08x", maxKicks-1) || w[1].Value != "" {
		t.Errorf("writes %.100v", w)
	}
}
