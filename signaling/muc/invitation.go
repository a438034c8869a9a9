package muc

import (
	"maps"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	// maxAbsentMembers is how many members who have left are remembered. Beyond that they must pass the lobby again.
	maxAbsentMembers = 250
	// invitationTimeout is how long an invitee does not count as absent.
	invitationTimeout = time.Minute
)

// isInvitation reports whether st is a mediated invitation (XEP-0045 7.8.2).
func isInvitation(st *stanza.Element) bool {
	kind, x := st.Attr("type"), st.Child(nsUser, "x")
	return st.Local == "message" && (kind == "" || kind == "normal") && resource(st.Attr("to")) == "" && x != nil && x.Child(nsUser, "invite") != nil
}

// handleInvitation makes the invitees members, which is how a moderator admits guests from the lobby. Their nodes tell
// them (signaling/lobby).
func (r *Room) handleInvitation(now time.Time, o *occupant, st *stanza.Element) []Effect {
	switch {
	case r.role(o) != roleModerator:
		return refuse(o.jid, st, "auth", "forbidden", "only moderators admit guests")
	case len(st.Inner()) > r.cfg.Limits.Payload:
		return refuse(o.jid, st, "modify", "policy-violation", "message too large")
	case !r.isSequencer:
		return []Effect{Command{From: r.export(o), Stanza: st}}
	case !r.Admission().HasLobby():
		return nil // the guests are coming in already
	}
	var writes []room.Write
	var invitees []string
	for _, e := range st.Child(nsUser, "x").Children {
		bare := bareJID(e.Attr("to"))
		switch {
		case !e.Is(nsUser, "invite"):
		case !strings.Contains(bare, "@") || len(bare) > maxJID:
			return refuse(o.jid, st, "modify", "jid-malformed", "")
		case r.state.affiliation(bare) == affNone:
			writes = append(writes, room.FieldAffiliation.Of(bare).Set(affMember))
			fallthrough
		default:
			invitees = append(invitees, bare)
		}
	}
	if len(r.state.affiliations)+len(writes) > r.cfg.Limits.Affiliations || !r.hasSpaceFor(writes) {
		return refuseWith(o.jid, st, module.OverLimit("too many affiliations"))
	}
	r.noteInvitees(now, invitees)
	return r.commit(nil, now, append(writes, r.forgetAbsentMembers()...))
}

func (r *Room) noteInvitees(now time.Time, invitees []string) {
	if r.invited == nil {
		r.invited = make(map[string]time.Time)
	}
	maps.DeleteFunc(r.invited, func(_ string, at time.Time) bool { return now.Sub(at) > invitationTimeout })
	for _, bare := range invitees { // each has an affiliation, which bounds the map
		r.invited[strings.Clone(bare)] = now
	}
}

// forgetAbsentMembers keeps a room that admits guests all day within its limits.
func (r *Room) forgetAbsentMembers() (writes []room.Write) {
	for _, bare := range r.state.withAffiliation(affMember) {
		if len(r.roster.bares[bare]) == 0 && r.invited[bare].IsZero() {
			writes = append(writes, room.FieldAffiliation.Of(bare).Set(""))
		}
	}
	if len(writes) <= maxAbsentMembers {
		return nil
	}
	return writes
}

// Standing says what the room would do with a join of the full JID, as far as its affiliation decides.
func (a *Admission) Standing(jid string) (member, banned bool) {
	affiliation := a.r.state.affiliation(bareJID(jid))
	return affiliation == affMember || affiliation == affOwner, affiliation == affOutcast
}

// OccupantByJID returns the occupant with the full JID.
func (r *Room) OccupantByJID(jid string) (Occupant, bool) {
	o := r.roster.jids[jid]
	if o == nil {
		return Occupant{}, false
	}
	return r.export(o), true
}
