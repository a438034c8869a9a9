package muc

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	// moderatorWait is how long a restored room waits for its moderators before it chooses another.
	moderatorWait = 30 * time.Second
	// maxSeatBytes is how many bytes a seat may add to a presence.
	maxSeatBytes = 512
)

// Claim is what a ticket says of its holder. The zero value is that of a client that asks for its first ticket.
type Claim struct {
	Seat   string // bare JID of its first occupancy
	Nick   string // of the occupancy that got the ticket
	Joined room.Time
	// Password is that of the room when the ticket was issued: the holder was in with it, or before it was set.
	Password string
}

// Redeem is [Room.Handle] for the join of a client that holds tickets. The caller has checked that the claim is for this meeting.
func (r *Room) Redeem(now time.Time, from string, join *stanza.Element, claim Claim) []Effect {
	r.claim = &claim
	defer func() { r.claim = nil }()
	return r.Handle(now, from, join)
}

// Certify returns the claim for the next ticket of an occupant of this node, false when it holds none. With that ticket the occupant
// has the password of the room.
func (r *Room) Certify(nick string) (Claim, bool) {
	o := r.roster.nicks[nick]
	if o == nil || !o.local || o.seat == "" {
		return Claim{}, false
	}
	password := r.cfg.Modules.Credential(r.state.values)
	o.setPassword(password)
	return Claim{Seat: o.seat, Nick: o.nick, Joined: o.joined, Password: password}, true
}

// Seniority returns when the automatic owner joined, or the one that a restored room waits for. It is 0 when there is none.
func (r *Room) Seniority() room.Time {
	if o := r.roster.nicks[r.autoOwner]; o != nil {
		return o.joined
	}
	if !r.ownerReservedUntil.IsZero() {
		return room.FieldRestored.Get(r.state.values).Seniority
	}
	return 0
}

// WouldOwn reports whether a client that joined now would found the room and be its owner.
func (r *Room) WouldOwn(jid string) bool {
	rights := r.rights(jid)
	return r.founded && len(r.roster.order) == 0 && rights.Enter && rights.Open && (rights.Host || !rights.Follower)
}

// applyClaim gives o, who asks to join, what its ticket claims.
func (r *Room) applyClaim(o *occupant) {
	if c := r.claim; c != nil && validSeat(cmp.Or(c.Seat, bareJID(o.jid))) {
		o.seat = cmp.Or(c.Seat, bareJID(o.jid))
		if c.Seat != "" {
			o.joined = c.Joined - 1 // ahead of its last occupancy, which may still be shown
		}
		if c.Password == r.cfg.Modules.Credential(r.state.values) {
			o.setPassword(c.Password)
		}
	}
	o.bare = o.person()
}

// isClaimRevoked reports whether o asks to join with the ticket of somebody who was kicked.
func (r *Room) isClaimRevoked(o *occupant) bool {
	if o.joined == 0 {
		return false
	}
	_, out := r.expulsion(o)
	return out || r.state.kicks[r.claim.Nick].At >= o.joined
}

// releaseRights ends the rights that o has no claim to after leaving. A seat keeps them unless its holder was kicked or banned.
func (r *Room) releaseRights(o *occupant) {
	if _, out := r.expulsion(o); o.seat == "" || out {
		r.grant(o, false)
		if r.state.affiliation(o.seat) == affOwner {
			r.putAffiliation(o.seat, affNone)
		}
	}
	if o.isReturning() {
		r.appoint(o.nick, false)
		if own := bareJID(o.jid); r.state.affiliation(own) != affOutcast {
			r.putAffiliation(own, affNone)
		}
	}
}

// person returns the bare JID by which the header knows o.
func (o *occupant) person() string { return cmp.Or(o.seat, bareJID(o.jid)) }

// isReturning reports whether o took the seat of an earlier occupancy.
func (o *occupant) isReturning() bool { return o.seat != "" && o.seat != bareJID(o.jid) }

// nicks returns the nicks by which the header knows o.
func (o *occupant) nicks() []string {
	if o.isReturning() {
		return []string{o.nick, o.seat[:8]}
	}
	return []string{o.nick}
}

// affiliationOf returns the affiliation of the JID of o, which is all that a node without seats writes, or else that of its seat.
func (h *state) affiliationOf(o *occupant) string {
	if o.isReturning() {
		if a, ok := h.affiliations[bareJID(o.jid)]; ok && h.affiliations[o.seat] != affOutcast {
			return a
		}
	}
	return h.affiliation(o.bare)
}

func (h *state) appointed(o *occupant) bool {
	return h.moderators[o.nick] || o.isReturning() && h.moderators[o.seat[:8]]
}

// addReturningCandidates adds the moderators who returned to their seats to the candidates.
func (r *Room) addReturningCandidates() {
	if len(r.state.moderators)+len(r.state.affiliations) == 0 {
		return
	}
	for _, o := range r.roster.order {
		if o.isReturning() && (r.state.appointed(o) || r.state.affiliationOf(o) == affOwner) {
			r.addCandidate(o)
		}
	}
}

// reserveOwnership begins the wait for the moderators of a header that was restored.
func (r *Room) reserveOwnership(now time.Time) {
	r.ownerReservedUntil = time.Time{}
	if until := earlier(room.FieldRestored.Get(r.state.values).At.Clock(), now).Add(moderatorWait); now.Before(until) {
		r.ownerReservedUntil = until
	}
}

// filterReservedCandidates leaves only those among the candidates who moderated before the restart, while the room waits for them. Whoever returns
// first could make itself an owner for good otherwise.
func (r *Room) filterReservedCandidates(now time.Time) {
	if !now.Before(r.ownerReservedUntil) {
		r.ownerReservedUntil = time.Time{}
		return
	}
	seniority := room.FieldRestored.Get(r.state.values).Seniority
	r.candidates = slices.DeleteFunc(r.candidates, func(c room.Candidate) bool {
		return !c.Owner && !c.Appointed && c.Joined > seniority
	})
}

// validSeat reports whether a bare JID begins with an endpoint id and fits into a presence.
func validSeat(bare string) bool {
	id, _, _ := strings.Cut(bare, "-")
	_, err := room.ParseEndpointID(id)
	return err == nil && len(appendSeat(nil, bare)) <= maxSeatBytes
}

// appendSeat appends the element that names a seat. Nodes of every release remove it from what clients send.
func appendSeat(b []byte, seat string) []byte {
	if seat == "" {
		return b
	}
	return stanza.New(nsOccupantID, "occupant-id", "id", seat).Append(b)
}

// seatOf returns the seat in a presence that another node passed on.
func seatOf(st *stanza.Element) string {
	if e := st.Child(nsOccupantID, "occupant-id"); e != nil && validSeat(e.Attr("id")) {
		return strings.Clone(e.Attr("id"))
	}
	return ""
}
