package muc

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
)

const ourCheck, otherCheck = "AAAAAAAAAAAAAAAAAAAA_w", "BBBBBBBBBBBBBBBBBBBB-w"

func proof(check string) string {
	if check == "" {
		return ""
	}
	return `<e2ee v="1" check="` + check + `" key="k" mac="m" xmlns="urn:atoll:e2ee"/>`
}

// enterWith joins with a check value, and returns the reason of the refusal, or "".
func (f *fixture) enterWith(jid, check string) string {
	f.t.Helper()
	f.enter(jid, nickOf(jid), "", proof(check))
	f.now = f.now.Add(time.Second)
	if f.refusal(jid) == "" {
		return ""
	}
	if e := f.last[jid].Child("*", "error").Child(module.NSEncryption, "encryption"); e != nil && f.refusal(jid) == "not-acceptable" {
		return e.Attr("reason")
	}
	return f.refusal(jid)
}

func TestFirstOccupantDecidesOnEncryption(t *testing.T) {
	for _, c := range []struct{ first, second, want string }{
		{"", "", ""},
		{ourCheck, ourCheck, ""},
		{ourCheck, "", "required"},
		{ourCheck, otherCheck, "mismatch"},
		{ourCheck, "short", "mismatch"},
		{"", ourCheck, "clear"},
	} {
		for _, isSequencer := range []bool{true, false} {
			f := newFixture(t)
			f.room.SetSequencer(isSequencer)
			f.enterWith(alice, c.first)
			f.advance(time.Second)
			if got := f.enterWith(bob, c.second); got != c.want || f.room.IsEncrypted() != (c.first != "") {
				t.Errorf("%q after %q: refused as %q, want %q; encrypted: %t", c.second, c.first, got, c.want, f.room.IsEncrypted())
			}
			if stored := module.StoredCheck(f.room.state.values); isSequencer && stored != c.first {
				t.Errorf("the room state has %q, want %q", stored, c.first)
			}
		}
	}
}

func TestMalformedCheckOpensNoMeeting(t *testing.T) {
	for _, check := range []string{"short", ourCheck + "A", strings.Repeat("+", 22), "malformed"} {
		if got := newFixture(t).enterWith(alice, check); got != "mismatch" {
			t.Errorf("%q is refused as %q", check, got)
		}
	}
}

func TestCheckComesBeforePasswordAndLobby(t *testing.T) {
	f := newFixture(t)
	f.enterWith(alice, ourCheck)
	f.take(f.room.Write(f.now, module.FieldPassword.Set("secret"), module.FieldMembersOnly.Set(true)))
	if got := f.enterWith(bob, ""); got != "required" {
		t.Errorf("without a key: %q", got)
	}
	if raw := string(f.last[bob].Bytes()); strings.Contains(raw, ourCheck) || !strings.Contains(raw, "This meeting is encrypted; ask for the whole link") {
		t.Errorf("the refusal is %s", raw)
	}
	if got := f.enterWith(bob, ourCheck); got != "registration-required" {
		t.Errorf("with the key: %q", got)
	}
}

func TestNextMeetingDecidesAnew(t *testing.T) {
	f := newFixture(t)
	f.enterWith(alice, ourCheck)
	f.advance(time.Second)
	ended := f.room.state.clone()
	ended[room.FieldDestroyed.Key] = room.FieldDestroyed.Set(room.Destruction{At: f.stamp()}).Value

	for _, check := range []string{"", otherCheck} {
		next := newFixture(t)
		next.now = f.now.Add(time.Second)
		next.take(next.room.SetState(next.now, ended))
		refused := next.enterWith(bob, check)
		next.advance(time.Second)
		if stored := module.StoredCheck(next.room.state.values); refused != "" || stored != check {
			t.Errorf("%q is refused as %q, and the room state has %q", check, refused, stored)
		}
	}
}

func TestSimultaneousFoundersDoNotMix(t *testing.T) {
	for _, c := range []struct{ here, there, stays string }{
		{ourCheck, otherCheck, alice}, {"", ourCheck, alice}, {ourCheck, "", bob}, {ourCheck, "short", alice},
	} {
		f := newFixture(t)
		f.enterWith(alice, c.here)
		f.appear(bob, proof(c.there))
		f.advance(time.Second)
		if all := f.room.Occupants(); len(all) != 1 || all[0].JID != c.stays {
			t.Errorf("%q here and %q there: %s", c.here, c.there, f.occupantSummary())
		}
	}
}

func TestManyStrangersAreAllKicked(t *testing.T) {
	f := newRoomWith(t, alice)
	for i := range 2 * maxKicks {
		f.appear(fmt.Sprintf("%08x-x@meet.test/r", i+1), proof(ourCheck))
	}
	kicked := make(map[string]bool)
	for range 5 {
		f.advance(time.Second)
		for nick := range f.room.state.kicks {
			kicked[nick] = true
			f.vanish(nick, room.Kicked, "", "")
		}
	}
	if len(kicked) != 2*maxKicks || len(f.room.Occupants()) != 1 {
		t.Errorf("%d kicks were replicated, and %d occupants are left", len(kicked), len(f.room.Occupants()))
	}
}

func TestReturnFromBreakoutRoomNeedsTheKey(t *testing.T) {
	f := newFixture(t, func(c *Config) { c.Domain = "meet.test" })
	f.enterWith(alice, ourCheck)
	f.advance(time.Second)
	f.breakoutRequest(alice, "add")
	f.switchRoom(alice)
	f.advance(time.Second)
	f.take(f.room.Readmit(f.now, nickOf(alice), module.FieldEncryption.Key))
	if got := f.enterWith(bob, ""); got != "required" {
		t.Errorf("while all are away, a stranger is refused as %q", got)
	}
	if got := f.enterWith(alice, ""); got != "required" {
		t.Errorf("a return without the key is refused as %q", got)
	}
	f.wantPlace(alice, module.InTransit)
	f.enterWith(alice, ourCheck)
	f.wantPlace(alice, "")
}

func TestEncryptedMeetingIsNotRecorded(t *testing.T) {
	f := newFixture(t, withRecorder, func(c *Config) { c.Settings = module.Settings{"record": "*"} })
	f.send(alice, `<presence to="%s/%s"><x xmlns="%s"><ask xmlns="urn:atoll:recording"/></x>%s</presence>`, roomJID, nickOf(alice), nsMUC, proof(ourCheck))
	f.advance(time.Minute)
	f.advance(time.Minute)
	for _, start := range []string{startFile, startStream} {
		if f.jibri(alice, start); f.refusal(alice) != "not-allowed" {
			t.Errorf("%s: %s", start, f.last[alice].Bytes())
		}
	}
	if r := f.recording(recording.File); r.ID != "" {
		t.Errorf("the rule has started %+v", r)
	}
	f.send(alice, `<presence to="%s/%s">%s</presence>`, roomJID, nickOf(alice), proof(ourCheck))
	if raw := string(f.last[alice].Bytes()); strings.Contains(raw, "recording") || strings.Contains(raw, "livestreaming") {
		t.Errorf("the moderator is offered to record: %s", raw)
	}

	f.turnOn(recording.File) // as after a merge with a meeting in clear
	f.advance(time.Second)
	if f.recording(recording.File).IsActive() {
		t.Error("the recording goes on")
	}
	if !Encrypts([]byte(proof(ourCheck))) || Encrypts([]byte("<nick>urn:atoll:e2ee</nick>")) {
		t.Error("a recorder cannot tell who encrypts")
	}
}

func TestEncryptedChatHasNoHistory(t *testing.T) {
	const sealed = `<body>encrypted</body><encrypted v="1" xmlns="urn:atoll:e2ee">AAAA</encrypted>`
	f := newRoomWith(t, alice, bob)
	f.say(alice, "m", sealed)
	if f.last[bob].Child(module.NSEncryption, "encrypted") == nil {
		t.Errorf("bob got %s", f.last[bob].Bytes())
	}
	f.take(f.room.MergeHistory(f.now, []room.Past{{At: f.stamp(), Say: room.Utterance{From: "cccccccc", ID: "old", Inner: []byte(sealed)}}}))
	f.say(alice, "n", `<body>urn:atoll:e2ee</body>`)
	f.wantHistory("n=urn:atoll:e2ee")
}
