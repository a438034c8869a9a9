package conference

import (
	"errors"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

var errWrongRegion = errors.New("open room: it is bound to other regions")

// Refusal returns why this node may not hold a room, or "" if it may.
func (r *Rooms) Refusal(jid string) string { return r.cfg.refusal(jid) }

func (cfg *Config) refusal(jid string) string {
	area := cfg.Policy().Area(jid)
	if area.Has(identity.Name(cfg.Node)) {
		return ""
	}
	return area.Refusal()
}

// refuseJoin answers a join that the bindings forbid, and reports whether it did. A stream is handed over and backed up
// as a whole, so all its rooms must be bound to the same regions.
func (r *Rooms) refuseJoin(s Session, st *stanza.Element, jid string) bool {
	policy := r.cfg.Policy()
	if policy == nil {
		return false
	}
	reason := r.Refusal(jid)
	for _, other := range r.RoomsOf(s.JID()) {
		if reason == "" && !policy.Area(other).Equal(policy.Area(jid)) {
			reason = "rooms in different regions need separate connections"
		}
	}
	if reason != "" {
		s.Send(stanza.ErrorReply(st, "cancel", "not-allowed", reason).Bytes())
	}
	return reason != ""
}

// refuseRequest answers a conference request for a room that this node may not hold, and reports whether it did.
func (r *Router) refuseRequest(s Session, st *stanza.Element) bool {
	request, ok := r.requests.ParseRequest(st)
	if !ok || request.Room == "" {
		return false
	}
	reason := r.rooms.Refusal(request.Room)
	if reason != "" {
		s.Send(r.requests.Misdirected(st, reason).Bytes())
	}
	return reason != ""
}

// EnforceBindings ends the rooms that this node may no longer hold.
func (r *Rooms) EnforceBindings() {
	r.postToAll(func(c *Conference, _ time.Time) { c.sessions.enforceBinding() })
	r.mu.Lock()
	defer r.mu.Unlock()
	r.updateShadows()
}
