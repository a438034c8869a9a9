package mesh

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/sfu/shed"
)

const (
	demandInterval = 100 * time.Millisecond
	legTimeout     = time.Second // of a second leg's use, and of its budget
)

type transitPath struct{ via, peer identity.Name }

// secondLeg is the link from a third node to a peer, as the sender knows it.
type secondLeg struct {
	allocator             shed.Allocator
	budget                int
	used, asked, answered time.Time
}

func (l *secondLeg) limited(now time.Time) bool { return now.Sub(l.answered) < legTimeout }

// LimitedVia reports whether the link from a third node to a peer has shown a limit. The mesh asks that node for as long as a
// room calls it every 100 ms.
func (d *Datagrams) LimitedVia(now time.Time, via, peer identity.Name) bool {
	s, path := &d.shedding, transitPath{via, peer}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.legs == nil {
		s.legs = make(map[transitPath]*secondLeg)
	}
	if s.legs[path] == nil {
		s.legs[path] = new(secondLeg)
	}
	s.legs[path].used = now
	return s.legs[path].limited(now)
}

// AllocateVia is Allocate for this node's share of the link from a third node to a peer.
func (d *Datagrams) AllocateVia(now time.Time, via, peer identity.Name, room string, steps []shed.Step) {
	s := &d.shedding
	s.mu.Lock()
	defer s.mu.Unlock()
	if l := s.legs[transitPath{via, peer}]; l != nil {
		l.allocator.Update(now, l.budget, room, steps)
	}
}

// tickLegs allocates the second legs and tells their third nodes the demand.
func (s *shedding) tickLegs(now time.Time, links *link.Endpoint) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for path, l := range s.legs {
		if now.Sub(l.used) > legTimeout {
			s.link(path.peer).shedInTransit += l.allocator.Report().Total
			delete(s.legs, path)
			continue
		}
		if l.limited(now) {
			l.allocator.Allocate(now, l.budget)
		} else {
			l.allocator.Reset()
		}
		if l.used.After(l.asked) && now.Sub(l.asked) >= demandInterval {
			l.asked = now
			links.SendMedia(path.via, link.Audio, wire.AppendBitrate(nil, false, path.peer, l.allocator.Demand()))
		}
	}
}

func (s *shedding) setBudget(now time.Time, path transitPath, budget int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if l := s.legs[path]; l != nil {
		l.budget = budget
		l.answered = now
	}
}

// share records a sender's demand for the link to a peer, and returns its part of the budget.
func (s *shedding) share(now time.Time, sender, peer identity.Name, demand, budget int) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	split := &s.link(peer).split
	split.Update(now, sender, demand)
	return split.Share(sender, budget)
}

// handleTransitBitrate handles a sender's demand, or a third node's reply to this node's demand.
func (d *Datagrams) handleTransitBitrate(now time.Time, from, peer identity.Name, answer bool, inner []byte) {
	bitrate, err := wire.ParseBitrate(inner)
	if err != nil {
		d.links.Misbehaved(from, err)
		return
	}
	if answer {
		d.shedding.setBudget(now, transitPath{from, peer}, bitrate)
		return
	}
	if budget, limited := d.links.Budget(peer); limited {
		share := d.shedding.share(now, from, peer, bitrate, budget)
		d.links.SendMedia(from, link.Audio, wire.AppendBitrate(nil, true, peer, share))
	}
}
