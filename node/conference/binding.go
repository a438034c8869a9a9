package conference

import (
	"errors"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/internal/binding"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

var errWrongRegion = errors.New("open room: it is bound to other regions")

// Refusal says why this node may not hold a room, "" when it may.
func (r *Rooms) Refusal(jid string) string {
	area := r.cfg.Policy().Area(jid)
	if area.Has(identity.Name(r.cfg.Node)) {
		return ""
	}
	return area.Refusal()
}

// refuseJoin answers a join that the bindings forbid, and reports whether it did. A stream moves and is backed up whole, so all of its
// rooms must have the same regions.
func (r *Rooms) refuseJoin(s Session, st *stanza.Element, jid string) bool {
	policy := r.cfg.Policy()
	if policy == nil {
		return false
	}
	why := r.Refusal(jid)
	for _, other := range r.RoomsOf(s.JID()) {
		if why == "" && !policy.Area(other).Equal(policy.Area(jid)) {
			why = "rooms in different regions need separate connections"
		}
	}
	if why != "" {
		s.Send(stanza.ErrorReply(st, "cancel", "not-allowed", why).Bytes())
	}
	return why != ""
}

// refuseRequest answers a conference request for a room that this node may not hold, and reports whether it did.
func (r *Router) refuseRequest(s Session, st *stanza.Element) bool {
	request, ok := r.desk.Request(st)
	if !ok || request.Room == "" {
		return false
	}
	why := r.rooms.Refusal(request.Room)
	if why != "" {
		s.Send(r.desk.Misdirected(st, why).Bytes())
	}
	return why != ""
}

// EnforceBindings ends the rooms that this node may no longer hold.
func (r *Rooms) EnforceBindings() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, c := range r.rooms {
		c.mailbox.add((*Conference).enforceBinding)
	}
}

// enforceBinding closes the streams in a room that a new rule binds elsewhere. The clients reconnect and are told why.
func (c *Conference) enforceBinding(time.Time) {
	if c.rooms.Refusal(c.jid) == "" {
		return
	}
	for _, p := range c.byJID {
		p.session.Close("policy-violation")
	}
}

// confine silences the subscriptions that leave a room's area. Routing keeps a subscription until it has a better one, and the frame
// that would end it may have no allowed way.
func (x *exchange) confine(area binding.Area) {
	confine := func(hops map[uint32]*hop) {
		for _, h := range hops {
			h.mu.Lock()
			h.barred = !area.Has(x.self) || !area.Has(h.peer) || h.transit != "" && !area.Has(h.transit)
			if h.barred || !area.Has(h.backup) {
				h.backup = ""
			}
			h.mu.Unlock()
		}
	}
	confine(x.inbound)
	for _, r := range x.relays {
		confine(r.hops)
	}
}

// RoomOf returns the bare JID of the room with a conference id, "" when this node does not hold it.
func (r *Rooms) RoomOf(conference string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if c := r.byID[conference]; c != nil {
		return c.jid
	}
	return ""
}
