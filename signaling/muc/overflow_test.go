package muc

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/builtin"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// fullRoom is a room that is being broadcast, and that alice and remote occupants fill.
type fullRoom struct {
	*fixture
	rights Rights // of everybody but alice
	serial int
}

func newFullRoom(t testing.TB, size int) *fullRoom {
	f := &fullRoom{rights: Rights{Enter: true, User: "carol"}}
	f.fixture = newFixture(t, func(c *Config) {
		c.Domain = "meet.test"
		c.Limits.Occupants = size
		c.SocketURL = func(string) string { return "wss://meet.test" }
		c.Rights = func(jid string) (Rights, bool) {
			if jid == alice {
				return Rights{Open: true, Enter: true}, true
			}
			return f.rights, true
		}
	})
	f.join(alice)
	f.askBroadcast(alice, "start")
	for range size - 1 {
		f.appear(f.nextJID(), "")
	}
	return f
}

func (f *fullRoom) nextJID() string {
	f.serial++
	return fmt.Sprintf("%08x%s", f.serial, alice[8:])
}

func (f *fullRoom) set(writes ...room.Write) { f.take(f.room.Write(f.now, writes...)) }

// arrive returns the error that answers carol's join.
func (f *fullRoom) arrive(password string) *stanza.Element {
	const join = `<presence to="%s/cccccccc"><x xmlns="%s"><password>%s</password><ask xmlns="%s"/></x></presence>`
	f.send(carol, join, roomJID, nsMUC, password, "urn:atoll:recording")
	return f.last[carol].Child("*", "error")
}

func (f *fullRoom) pass(password string) string {
	return f.arrive(password).Child(webcast.Namespace, "overflow").Attr("pass")
}

func (f *fullRoom) lock()       { f.set(module.FieldPassword.Set("sesame")) }
func (f *fullRoom) closeLobby() { f.set(module.FieldMembersOnly.Set(true)) }

func (f *fullRoom) admitFromLobby() {
	f.closeLobby()
	f.send(alice, `<message to="%s"><x xmlns="%s"><invite to="%s"/></x></message>`, roomJID, nsUser, carol)
}

func (f *fullRoom) kick() { f.set(module.FieldRemoval.Of("carol").Set(module.Removal{At: 1})) }

func (f *fullRoom) ban() {
	removal := module.Removal{At: 1, Outcast: bareJID(bob)}
	f.set(module.FieldRemoval.Of("carol").Set(removal), room.FieldAffiliation.Of(removal.Outcast).Set(affOutcast))
}

func (f *fullRoom) rotateSecret() {
	f.rights.User = "rotated"
	f.rights.Aliases = []string{"carol"}
}

func TestOnlyWhoLacksNothingButAPlaceGetsAPass(t *testing.T) {
	for name, c := range map[string]struct {
		prepare        func(*fullRoom)
		password, want string
	}{
		"open":           {func(*fullRoom) {}, "", "pass"},
		"password":       {(*fullRoom).lock, "sesame", "pass"},
		"wrong password": {(*fullRoom).lock, "barley", "not-authorized"},
		"lobby":          {(*fullRoom).closeLobby, "", "registration-required"},
		"admitted":       {(*fullRoom).admitFromLobby, "", "pass"},
		"banned":         {(*fullRoom).ban, "", "forbidden"},
		"no login":       {func(f *fullRoom) { f.rights.Enter = false }, "", "not-allowed"},
		"no broadcast":   {func(f *fullRoom) { f.askBroadcast(alice, "stop") }, "", "wait"},
		"lower limit":    {func(f *fullRoom) { limitedTo("2")(&f.room.cfg) }, "", "service-unavailable"},
		"room's limit":   {func(f *fullRoom) { f.setState(keyRoomSize, "2") }, "", "service-unavailable"},
		"breakout room":  {func(f *fullRoom) { f.room.cfg.Modules = builtin.Modules.Breakout }, "", "service-unavailable"},
		"no host": {func(f *fullRoom) {
			for _, o := range f.room.roster.order {
				o.chatOnly = true
			}
		}, "", "not-allowed"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFullRoom(t, 2)
			key := webcast.ViewerKey(f.room.state.values)
			c.prepare(f)
			answer := f.arrive(c.password)
			got, text := answer.Children[0].Local, string(answer.Bytes())
			switch {
			case strings.Contains(text, "pass-"):
				got = "pass"
			case strings.Contains(text, "overflow"):
				got = "wait"
			}
			if got != c.want || strings.Contains(text, key) {
				t.Errorf("got %s, want %s", text, c.want)
			}
			if len(f.inbox) != 1 || len(f.other) != count[Overflowed](f.other) {
				t.Errorf("the room notices: %v %v", f.inbox, f.other)
			}
			if (len(f.other) == 1) != (got == "pass" || got == "wait") {
				t.Errorf("effects: %v", f.other)
			}
		})
	}
}

func TestEncryptedMeetingDoesNotOverflow(t *testing.T) {
	f := newFixture(t, func(c *Config) { c.Limits.Occupants = 1 })
	for _, jid := range []string{alice, bob} {
		f.enter(jid, nickOf(jid), "", `<e2ee xmlns="`+module.NSEncryption+`" check="`+strings.Repeat("A", 22)+`"/>`)
	}
	f.want(bob, "presence bbbbbbbb error service-unavailable")
	f.wantNoEffects()
}

func TestPassEndsWithItsRight(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*fullRoom)
		stays  bool
	}{
		"nothing":      {func(*fullRoom) {}, true},
		"new secret":   {(*fullRoom).rotateSecret, true},
		"unlocked":     {func(f *fullRoom) { f.set(module.FieldPassword.Set("")) }, true},
		"new password": {func(f *fullRoom) { f.set(module.FieldPassword.Set("barley")) }, false},
		"lobby":        {(*fullRoom).closeLobby, false},
		"new key":      {func(f *fullRoom) { f.askBroadcast(alice, "replace-viewer-key") }, false},
		"next meeting": {func(f *fullRoom) { f.set(room.FieldMeeting.Set("next")) }, false},
		"kicked":       {(*fullRoom).kick, false},
		"banned":       {(*fullRoom).ban, false},
		"new rule":     {func(f *fullRoom) { f.rights.Enter = false }, false},
		"other user":   {func(f *fullRoom) { f.rights.User = "mallory" }, false},
		"logged out":   {func(f *fullRoom) { f.rights.User = "" }, false},
		"kicked under a new secret": {func(f *fullRoom) {
			f.rotateSecret()
			f.set(module.FieldRemoval.Of("rotated").Set(module.Removal{At: 1}))
		}, false},
		"next broadcast": {func(f *fullRoom) {
			f.askBroadcast(alice, "stop")
			f.askBroadcast(alice, "start")
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFullRoom(t, 2)
			f.lock()
			pass := f.pass("sesame")
			c.change(f)
			refusal := f.room.Admission().AdmitViewer(f.rights, pass, func(bool) time.Duration {
				t.Error("the pass counts as a guess")
				return 0
			})
			if (refusal == nil) != c.stays {
				t.Errorf("the viewer gets %+v", refusal)
			}
		})
	}
}

func TestPassIsNoPassword(t *testing.T) {
	f := newFullRoom(t, 2)
	f.lock()
	f.arrive(f.pass("sesame"))
	f.want(carol, "presence cccccccc error not-authorized")
}

func TestEachReserveOutlastsTheOneBefore(t *testing.T) {
	f := newFullRoom(t, reserveDivisor)
	admitsOne := func(who string, joined room.Time) {
		for _, want := range []bool{true, false} {
			claim := Claim{Seat: bareJID(f.nextJID()), Joined: joined}
			if f.returnTo(claim, nickOf(f.nextJID())) != want {
				t.Fatalf("%s: want admitted %t, at %d occupants", who, want, len(f.room.roster.order))
			}
		}
	}
	admitsOne("a reload", f.stamp())
	f.rights.Host = true
	admitsOne("a host", 0)
	admitsOne("a host's reload", f.stamp())
}

func TestStageAndEncoderHavePlacesInAFullRoom(t *testing.T) {
	f := newFullRoom(t, reserveDivisor)
	state := f.room.state.values
	f.set(room.Write{Key: "stage-invitations", Value: fmt.Sprintf(
		`[{"state":"invited","grant":"g","at":%d,"key":%d,"broadcast":%d}]`,
		f.now.UnixMilli(), webcast.FieldViewerKey.Get(state).Since, webcast.Current(state).Since,
	)})
	const join = `<presence to="%s/%s"><x xmlns="%s"><invitation xmlns="%s">g</invitation>%s</x></presence>`
	f.send(carol, join, roomJID, nickOf(carol), nsMUC, webcast.Namespace, `<ask xmlns="urn:atoll:recording"/>`)
	f.want(carol, "presence cccccccc error not-acceptable")
	for _, jid := range []string{carol, mallory} {
		f.send(jid, join, roomJID, nickOf(jid), nsMUC, webcast.Namespace, "")
	}
	f.enter(EncoderJID("meet.test", webcast.StreamKey(state), "eeeeeeee"), "eeeeeeee", "", "")
	nicks := f.room.roster.nicks
	if nicks["cccccccc"] == nil || nicks["dddddddd"] != nil || nicks["eeeeeeee"] == nil {
		t.Errorf("present: %s", f.occupantSummary())
	}
}

func TestLobbyEnrollsTheReserves(t *testing.T) {
	limit := newFixture(t).room.cfg.Limits.Occupants
	most := limit + 3*(limit/reserveDivisor)
	if module.MaxEnrolled < most {
		t.Errorf("%d of %d occupants become members", module.MaxEnrolled, most)
	}
}

func TestWatchLink(t *testing.T) {
	for socket, site := range map[string]string{
		"x/meet": "x/meet/acme", "x/meet/acme": "x/meet/acme", "x/Acme": "x/Acme", "acme": "acme/acme",
	} {
		got := watchLink("wss://"+socket, "[acme]caf%c3%a9@conference.x", "p")
		if got != "https://"+site+"/static/watch.html?room=caf%c3%a9#viewer=p" {
			t.Error(got)
		}
	}
}

func BenchmarkOverflow(b *testing.B) {
	f := newFullRoom(b, 500)
	join := f.parse(carol, fmt.Sprintf(`<presence to="%s/cccccccc"><x xmlns="%s"/></presence>`, roomJID, nsMUC))
	for b.Loop() {
		f.room.Handle(f.now, carol, join)
	}
}
