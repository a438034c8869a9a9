package muc

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func (f *fixture) invite(from string, jids ...string) {
	f.t.Helper()
	f.send(from, `<message to="%s"><x xmlns="%s"><invite to="%s"/></x></message>`, roomJID, nsUser, strings.Join(jids, `"/><invite to="`))
}

func (f *fixture) wantMember(jid string, want bool) {
	f.t.Helper()
	if got, _ := f.room.Admission().Standing(jid); got != want {
		f.t.Errorf("%s is a member: %v", jid, got)
	}
}

func newLobbyFixture(t *testing.T) *fixture {
	f := newHostedFixture(t)
	f.configure(alice, fieldMembersOnly, "1")
	return f
}

func TestInvitationMakesAMember(t *testing.T) {
	for _, c := range []struct {
		name, from, other, refusal string
		member                     bool
	}{
		{"by a moderator", alice, "guest@meet.test", "", true},
		{"by a participant", bob, "guest@meet.test", "forbidden", false},
		{"by the guest", mallory, "guest@meet.test", "not-acceptable", false},
		{"with a malformed JID", alice, "guest", "jid-malformed", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := newLobbyFixture(t)
			f.invite(c.from, mallory, c.other)
			if got := f.refusal(c.from); got != c.refusal {
				t.Errorf("refused with %q, want %q", got, c.refusal)
			}
			f.wantMember(c.other, c.member)
			f.enter(mallory, nickOf(mallory), "", "")
			if admitted := f.refusal(mallory) != "registration-required"; admitted != c.member {
				t.Errorf("the guest joins and gets %v", f.inbox[mallory])
			}
		})
	}
}

func TestInvitationChangesNoOtherAffiliation(t *testing.T) {
	f := newLobbyFixture(t)
	f.admin(alice, `<item jid="%s" affiliation="outcast"/><item nick="bbbbbbbb" affiliation="owner"/>`, bareJID(mallory))
	f.invite(alice, mallory, bob)
	if _, banned := f.room.Admission().Standing(mallory); !banned || len(f.other) > 0 {
		t.Errorf("banned: %v, effects %v", banned, f.other)
	}
}

func TestInvitationWithoutALobbyIsIgnored(t *testing.T) {
	f := newHostedFixture(t)
	f.invite(alice, mallory)
	f.want(alice)
	f.wantMember(mallory, false)
}

func TestInvitationIsForwardedToTheSequencer(t *testing.T) {
	f := newLobbyFixture(t)
	f.room.SetSequencer(false)
	f.invite(alice, mallory)
	f.wantMember(mallory, false)
	command := first[Command](f.other)

	sequencer := newFixture(t, withDomain)
	sequencer.appear(alice, "")
	sequencer.setState("membersonly", "1", "aff/"+bareJID(alice), affOwner)
	sequencer.take(sequencer.room.Handle(f.now, command.From.JID, command.Stanza))
	sequencer.wantMember(mallory, true)
}

func TestMemberNeedsThePasswordAndThePasswordDoesNotOpenTheLobby(t *testing.T) {
	f := newLobbyFixture(t)
	f.configure(alice, fieldSecret, "coral")
	f.enter(mallory, nickOf(mallory), "coral", "")
	f.want(mallory, "presence dddddddd error registration-required")
	f.invite(alice, mallory)
	f.enter(mallory, nickOf(mallory), "", "")
	f.want(mallory, "presence dddddddd error not-authorized")
	f.enter(mallory, nickOf(mallory), "coral", "")
	f.wantPresent("aaaaaaaa owner/moderator, bbbbbbbb member/participant, cccccccc member/participant, dddddddd member/participant")
}

func TestKickRevokesMembershipButLeavingDoesNot(t *testing.T) {
	f := newLobbyFixture(t)
	f.send(carol, `<presence to="%s/cccccccc" type="unavailable"/>`, roomJID)
	f.admin(alice, `<item nick="bbbbbbbb" role="none"/>`)
	f.enter(bob, nickOf(bob), "", "")
	f.want(bob, "presence bbbbbbbb error registration-required")
	f.join(carol)
}

func guests(n int) []string {
	var jids []string
	for i := range n {
		jids = append(jids, fmt.Sprint(i, "@meet.test"))
	}
	return jids
}

func TestAbsentMembersAreForgottenBeyond250(t *testing.T) {
	const earlier = "0@meet.test"
	for _, c := range []struct {
		name       string
		absent     int
		after      time.Duration
		invitee    string
		remembered bool
	}{
		{"at the limit", 250, time.Hour, mallory, true},
		{"past the limit", 251, time.Minute + 1, mallory, false},
		{"on their way in", 251, time.Minute, mallory, true},
		{"invited again", 300, time.Hour, earlier, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := newLobbyFixture(t)
			f.invite(alice, guests(c.absent)...)
			f.advance(c.after)
			f.invite(alice, c.invitee)
			f.wantMember(earlier, c.remembered)
			f.wantMember(bob, true)
			f.wantMember(c.invitee, true)
		})
	}
}
