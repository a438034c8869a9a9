package mesh

import (
	"errors"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/route"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// measureLinks enters the links that have changed into the routing table.
func (m *Mesh) measureLinks(now time.Time) {
	m.measured = m.links.AppendChanged(m.measured[:0])
	for _, q := range m.measured {
		m.table.Set(now, q.Name, route.Link{
			RTT: q.RTT, MinRTT: q.MinRTT, Loss: uint16(q.Loss * 1000),
			Up: q.Alive, Media: q.Media, Busy: m.mediaFlows[q.Name] > 0,
		})
	}
}

// announce sends the link state that is due. Under the lock, no change can reach a new link before the table.
func (m *Mesh) announce(now time.Time) {
	for _, a := range m.table.Announce(now) {
		m.links.SendAll(a.To, wire.Lane(a.Frame), a.Frame)
	}
	if m.table.ReachableStale() {
		m.reachStale = true
	}
}

// learnLinkState leaves the consequences to the next tick, because every peer reports the same death.
func (m *Mesh) learnLinkState(now time.Time, from identity.Name, f wire.Frame, relayed bool) error {
	if relayed {
		return errors.New("link state must not be relayed")
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	switch f := f.(type) {
	case wire.LinkState:
		return m.table.Learn(now, from, f)
	case wire.LinkChanges:
		return m.table.LearnChanges(from, f)
	}
	return nil
}
