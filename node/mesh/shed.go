package mesh

import (
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/node/internal/shed"
)

// shedding drives one allocator for each member whose link has been congested.
type shedding struct {
	mu    sync.Mutex
	peers map[identity.Name]*shed.Allocator
}

// Budget returns how many bits a second of media the link to a peer carries, and whether it has shown a limit.
func (m *Mesh) Budget(peer identity.Name) (bitrate int, limited bool) {
	return m.links.Budget(peer)
}

// Allocate sets Granted in the steps that a room would send to a peer. Each room calls it every 100 ms while the link is limited.
func (m *Mesh) Allocate(now time.Time, peer identity.Name, budget int, room string, steps []shed.Step) {
	s := &m.shedding
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.peers == nil {
		s.peers = make(map[identity.Name]*shed.Allocator)
	}
	if s.peers[peer] == nil {
		s.peers[peer] = new(shed.Allocator)
	}
	s.peers[peer].Update(now, budget, room, steps)
}

// Shed returns what the link to a peer sheds.
func (m *Mesh) Shed(peer identity.Name) shed.Report {
	s := &m.shedding
	s.mu.Lock()
	defer s.mu.Unlock()
	if a := s.peers[peer]; a != nil {
		return a.Report()
	}
	return shed.Report{}
}

func (s *shedding) tick(now time.Time, links *link.Endpoint, version func(identity.Name) int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for peer, a := range s.peers {
		budget, limited := links.Budget(peer)
		if limited {
			a.Allocate(now, budget)
		} else {
			a.Reset()
		}
		links.SetDemand(peer, a.Demand())
		if !limited && version(peer) == 0 {
			delete(s.peers, peer)
		}
	}
}

// PeerVersion returns the newest wire version of a member, 0 for any other node.
func (m *Mesh) PeerVersion(peer identity.Name) int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return int(m.members[peer].Newest)
}
