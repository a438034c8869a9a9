package muc

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/questions"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	// maxAbsentMembers is how many members who have left are remembered. Beyond that they must pass the lobby again.
	maxAbsentMembers = 250
	// invitationTimeout is how long an invitee does not count as absent.
	invitationTimeout = time.Minute
)

// invite makes the invitees members, which is how a moderator admits guests from the lobby. Their nodes tell them
// (signaling/lobby).
func (a *admin) invite(req request) *module.Refusal {
	hasLobby := module.HasLobby(a.modules.room())
	isCaller := func(invite *stanza.Element) bool { return a.cfg.isCaller(invite.Attr("to")) }
	switch {
	case !a.roles.isModerator(req.sender):
		return forbidden("only moderators admit guests")
	case len(req.Inner()) > a.cfg.Limits.Payload:
		return tooLarge("message")
	case !a.state.isSequencer:
		a.out.emit(Command{From: a.roles.snapshot(req.sender), Stanza: req.Element})
		return nil
	case !hasLobby && req.sender.chatOnly:
		return refuse("cancel", "service-unavailable", "an invitation reaches only those who wait in the lobby")
	case !hasLobby && !slices.ContainsFunc(req.Child(nsUser, "x").Children, isCaller):
		return nil // the guests are coming in already
	}
	var writes []room.Write
	var invitees, admitted []string
	for _, e := range req.Child(nsUser, "x").Children {
		bare := bareJID(e.Attr("to"))
		switch {
		case !e.Is(nsUser, "invite"), !hasLobby && !isCaller(e):
			continue
		case !strings.Contains(bare, "@") || len(bare) > maxJID:
			return refuse("modify", "jid-malformed", "")
		case a.state.affiliation(bare) == affNone:
			writes = append(writes, room.FieldAffiliation.Of(bare).Set(affMember))
			admitted = append(admitted, bare)
		}
		invitees = append(invitees, bare)
	}
	if len(a.state.affiliations)+len(writes) > a.cfg.Limits.Affiliations || !a.state.hasSpaceFor(writes, a.cfg.Limits.State) {
		return module.OverLimit("too many affiliations")
	}
	maps.DeleteFunc(a.invited, func(_ string, at time.Time) bool { return req.now.Sub(at) > invitationTimeout })
	for _, bare := range invitees { // each has an affiliation, which bounds the map
		a.invited[strings.Clone(bare)] = req.now
	}
	slices.Sort(admitted)
	for _, bare := range slices.Compact(admitted) {
		a.acts.emit(Act{Deed: Admit, Target: Occupant{JID: bare}}, req.sender, nil)
	}
	a.sequencer.commit(req.now, append(writes, a.forgetAbsentMembers()...))
	return nil
}

// forgetAbsentMembers keeps a room that admits guests all day within its limits.
func (a *admin) forgetAbsentMembers() (writes []room.Write) {
	for _, bare := range a.state.withAffiliation(affMember) {
		if len(a.roster.bares[bare]) == 0 && a.invited[bare].IsZero() && !a.state.moderators[bare] {
			writes = append(writes, room.FieldAffiliation.Of(bare).Set(""))
		}
	}
	if len(writes) <= maxAbsentMembers {
		return nil
	}
	return writes
}

// redeemGrant uses up the invitation on stage with which a client has just joined, if any.
func (s *sequencer) redeemGrant(join request) {
	if o := s.roster.jids[join.from]; o != nil && o.invited {
		m, st := questions.Redemption(s.cfg.Domain, questions.GrantOf(join.Child(nsMUC, "x")))
		s.handleModule(m, request{Element: st, now: join.now, from: join.from, sender: o})
	}
}
