package mesh

import (
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/node/sfu/shed"
)

// shedding drives one allocator for each member whose link has been congested, and one for each transit path in use.
type shedding struct {
	mu    sync.Mutex
	peers map[identity.Name]*sharedLink
	legs  map[transitPath]*secondLeg
}

// sharedLink is the link to a peer, which this node's rooms share with the nodes that it forwards for.
type sharedLink struct {
	allocator     shed.Allocator
	split         shed.Split
	shedInTransit uint64 // Report.Total of the transit paths to the peer that have ended
}

// link is called under the lock.
func (s *shedding) link(peer identity.Name) *sharedLink {
	if s.peers == nil {
		s.peers = make(map[identity.Name]*sharedLink)
	}
	if s.peers[peer] == nil {
		s.peers[peer] = new(sharedLink)
	}
	return s.peers[peer]
}

// Budget returns the media bitrate that the link to a peer can carry, and whether the link has shown a limit.
func (d *Datagrams) Budget(peer identity.Name) (bitrate int, limited bool) {
	return d.links.Budget(peer)
}

// Allocate sets Granted in the steps that a room would send to a peer. Each room calls it every 100 ms while the link is limited.
func (d *Datagrams) Allocate(now time.Time, peer identity.Name, budget int, room string, steps []shed.Step) {
	s := &d.shedding
	s.mu.Lock()
	defer s.mu.Unlock()
	l := s.link(peer)
	l.allocator.Update(now, l.split.Share(d.self, budget), room, steps)
}

// Shed returns what this node sheds for the links to a peer, its own and those of third nodes.
func (m *Mesh) Shed(peer identity.Name) shed.Report {
	s := &m.datagrams.shedding
	s.mu.Lock()
	defer s.mu.Unlock()
	var sum shed.Report
	if l := s.peers[peer]; l != nil {
		sum = l.allocator.Report()
		sum.Total += l.shedInTransit
	}
	for path, l := range s.legs {
		if path.peer == peer {
			r := l.allocator.Report()
			sum.Layers += r.Layers
			sum.Sources += r.Sources
			sum.Bitrate += r.Bitrate
			sum.Total += r.Total
		}
	}
	return sum
}

func (s *shedding) tick(now time.Time, self identity.Name, links *link.Endpoint, isMember func(identity.Name) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for peer, l := range s.peers {
		budget, limited := links.Budget(peer)
		if limited {
			l.allocator.Allocate(now, l.split.Share(self, budget))
		} else {
			l.allocator.Reset()
		}
		l.split.Update(now, self, l.allocator.Demand())
		links.SetDemand(peer, l.split.Demand())
		if !limited && !isMember(peer) {
			delete(s.peers, peer)
		}
	}
}
