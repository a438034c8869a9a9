package resume

import (
	"slices"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/policy/binding"
	"github.com/atoll-mesh/atoll/signaling/bridge"
)

// areas are the region bindings of a client's rooms.
type areas []binding.Area

func (s *Service) areasOf(jid string) (all areas) {
	if policy := s.cfg.Mesh.Policy(); policy != nil {
		for _, room := range s.cfg.Rooms.RoomsOf(jid) {
			all = append(all, policy.Area(room))
		}
	}
	return all
}

// allow reports whether a node may carry all the rooms.
func (all areas) allow(node identity.Name) bool {
	return !slices.ContainsFunc(all, func(a binding.Area) bool { return !a.Has(node) })
}

// mayRestore reports whether a node may be given a standby record.
func (s *Service) mayRestore(node identity.Name, record []byte) bool {
	policy := s.cfg.Mesh.Policy()
	if policy == nil {
		return true
	}
	p, err := session.Decode(record)
	if err != nil {
		return false
	}
	defer p.Wipe()
	return policy.Area(p.Room).Has(node)
}

// mayProxy reports whether a node may proxy a bridge channel of a room. For "", a room that is not here, the peer is
// only redirected.
func (s *Service) mayProxy(node identity.Name, room string) bool {
	return room == "" || s.cfg.Mesh.Policy().Area(room).Has(node)
}

// closeForbiddenChannels closes the channels whose nodes may no longer proxy them under a new rule.
func (s *Service) closeForbiddenChannels() {
	const reason = "the room is bound to other regions"
	s.mu.Lock()
	var forbidden []*pipe
	for _, a := range s.inbound {
		if !s.mayProxy(a.peer, a.room) {
			forbidden = append(forbidden, a.pipe)
		}
	}
	s.mu.Unlock()
	for _, p := range forbidden {
		p.Close(bridge.StatusTryAgainLater, reason)
		if p.end != nil {
			p.end.Ended(bridge.StatusTryAgainLater, reason)
		}
	}
}
