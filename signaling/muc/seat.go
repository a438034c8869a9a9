package muc

import (
	"cmp"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// maxSeatBytes is how much a seat may add to a presence.
const maxSeatBytes = 512

// Claim is what a ticket asserts about its holder. A client that asks for its first ticket has the zero value.
type Claim struct {
	Seat   string    // bare JID of its first occupancy
	Nick   string    // of the occupancy that got the ticket
	Joined room.Time // 0 if the claim names only the seat
	// Password is the room's password when the ticket was issued. The holder joined with it, or before it was set.
	Password string
}

// NextClaim returns the claim for a local occupant's next ticket, or false when the occupant holds no tickets. With
// that ticket the occupant counts as knowing the room's password.
func (r *Room) NextClaim(nick string) (Claim, bool) {
	o := r.roster.nicks[nick]
	if !o.isLocal() || o.seat == "" {
		return Claim{}, false
	}
	password := module.FieldPassword.Get(r.state.values)
	o.setPassword(password)
	return Claim{Seat: o.seat, Nick: o.nick, Joined: o.joined, Password: password}, true
}

// applyClaim gives a joining occupant what its ticket claims. c may be nil.
func (o *occupant) applyClaim(c *Claim, password string) {
	if c != nil && validSeat(cmp.Or(c.Seat, bareJID(o.jid))) {
		o.seat = cmp.Or(c.Seat, bareJID(o.jid))
		if c.Joined != 0 {
			o.joined = c.Joined - 1 // ahead of its previous occupancy, which may still be visible
		}
		if c.Password == password {
			o.setPassword(c.Password)
		}
	}
	o.bare = o.person()
}

// releaseRights revokes the rights that end when o leaves. A seat keeps its rights unless its holder was kicked or
// banned. A stored room also removes the holders of a revoked key, without writing a kick.
func (s *state) releaseRights(o *occupant, cause Cause) {
	if _, out := s.expulsion(o); o.seat == "" || out || cause == Kicked && module.FieldStoredRoom.Get(s.values) != "" {
		s.demote(o)
		if s.affiliation(o.seat) == affOwner {
			s.putAffiliation(o.seat, affNone)
		}
		if cause == Kicked && s.moderators[o.bare] { // an admin
			s.appoint(o.bare, false)
			if s.affiliation(o.bare) == affMember {
				s.putAffiliation(o.bare, affNone)
			}
		}
	}
	if o.isReturning() {
		s.appoint(o.nick, false)
		if own := bareJID(o.jid); s.affiliation(own) != affOutcast {
			s.putAffiliation(own, affNone)
		}
	}
}

// enrollSeat extends the invitation that has led o past the lobby to its seat, so that it can reload.
func (s *state) enrollSeat(o *occupant) {
	if s.isSequencer && o.isReturning() && s.affiliation(bareJID(o.jid)) == affMember && s.affiliation(o.seat) == affNone {
		s.putAffiliation(o.seat, affMember)
	}
}

// person returns the bare JID that identifies o in the room state.
func (o *occupant) person() string { return cmp.Or(o.seat, bareJID(o.jid)) }

// isReturning reports whether o took the seat of an earlier occupancy.
func (o *occupant) isReturning() bool { return o.seat != "" && o.seat != bareJID(o.jid) }

// nicks returns the nicks that identify o in the room state.
func (o *occupant) nicks() []string {
	if o.isReturning() {
		return []string{o.nick, o.seat[:8]}
	}
	return []string{o.nick}
}

// affiliationOf returns the affiliation of the JID of o, which is the only one that a release without seats writes, or
// else the affiliation of its seat. An invitation of that JID does not demote an owner.
func (s *state) affiliationOf(o *occupant) string {
	if o.isReturning() {
		if a, ok := s.affiliations[bareJID(o.jid)]; ok && s.affiliations[o.seat] != affOutcast && (a != affMember || s.affiliations[o.seat] != affOwner) {
			return a
		}
	}
	return s.affiliation(o.bare)
}

func (s *state) appointed(o *occupant) bool {
	return s.moderators[o.nick] || o.isReturning() && s.moderators[o.seat[:8]] || s.isAdmin(o)
}

// validSeat reports whether a bare JID begins with an endpoint id and fits into a presence.
func validSeat(bare string) bool {
	id, _, _ := strings.Cut(bare, "-")
	_, err := room.ParseEndpointID(id)
	return err == nil && len(appendSeat(nil, bare)) <= maxSeatBytes
}

// appendSeat appends the element that names a seat. Nodes remove it from what clients send.
func appendSeat(b []byte, seat string) []byte {
	if seat == "" {
		return b
	}
	return stanza.New(nsOccupantID, "occupant-id", "id", seat).Append(b)
}

// SeatOf returns the seat of an exported occupancy, or "".
func (r *Room) SeatOf(jid string, o session.Occupancy) string {
	return seatOf(parsePresence(&r.cfg, jid, o.Nick, o.Presence))
}

// seatOf returns the seat in a presence that another node relayed.
func seatOf(st *stanza.Element) string {
	if e := st.Child(nsOccupantID, "occupant-id"); e != nil && validSeat(e.Attr("id")) {
		return strings.Clone(e.Attr("id"))
	}
	return ""
}

// IsLastingModerator reports whether an occupant of a seat moderates, and would go on doing so if an owner returned.
func (r *Room) IsLastingModerator(seat string) bool {
	return slices.ContainsFunc(r.roster.bares[seat], func(o *occupant) bool { return r.roles.isModerator(o) && !r.roles.standsIn(o) })
}
