package mesh

import (
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/cascade/route"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// TransitSink is a Sink whose packets may come through a third node.
type TransitSink interface {
	Sink
	// Through returns the sink for packets that came through a node, nil unless both ends have agreed on that node.
	Through(via identity.Name) Sink
}

// Plan calls plan with the cluster as a room sees it. Plan must not call the mesh, nor keep the network.
func (m *Mesh) Plan(room string, plan func(route.Network)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	area := m.Policy().Area(room)
	plan(route.Network{Table: m.table, Node: func(name identity.Name) route.Node {
		meta := m.members[name].Meta
		if name == m.self {
			meta = m.meta
		}
		_, linked := m.linked[name]
		return route.Node{
			Region: meta.Region, Version: meta.Newest, Draining: meta.Drain, Linked: linked, Forbidden: !area.Has(name),
		}
	}})
}

// SendVia sends a packet of a flow to a peer through a third node.
func (d *Datagrams) SendVia(via, peer identity.Name, f wire.Flow, class link.Class, packet []byte) {
	b := buffers.Get().(*[]byte) //nolint:forcetypeassert // the pool holds nothing else
	*b = wire.AppendTransit((*b)[:0], wire.Transit{Class: uint8(class)}, peer)
	*b = append(wire.AppendFlow(*b, f), packet...)
	d.links.SendMedia(via, class, *b)
	buffers.Put(b)
}

// primeTime is long enough for a carrier to open its congestion window.
const primeTime = 5 * time.Second

// Prime treats both links to a peer through a third node as links that carry media for a while: their windows open, and
// their heartbeats are fast.
func (d *Datagrams) Prime(via, peer identity.Name) {
	d.prime(via)
	datagram := wire.AppendFlow(wire.AppendTransit(nil, wire.Transit{Class: wire.ClassPrime}, peer), wire.Flow{})
	d.links.SendMedia(via, link.Audio, append(datagram, 0))
}

func (m *Mesh) prime(peer identity.Name) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if _, known := m.members[peer]; !known {
		return
	}
	now := time.Now()
	if until := now.Add(primeTime); until.After(m.suspects[peer]) {
		m.peersStale = m.peersStale || m.suspects[peer].IsZero()
		m.suspects[peer] = until
	}
}

// handleTransit forwards a datagram once, or delivers one that was forwarded.
func (d *Datagrams) handleTransit(from identity.Name, datagram []byte, arrived time.Time) Sink {
	t, node, inner, err := wire.ParseTransit(datagram)
	if err != nil {
		d.links.Misbehaved(from, err)
		return nil
	}
	peer := d.transitPeers.find(node)
	if peer == "" || peer == from {
		return nil
	}
	if t.Class == wire.ClassPrime {
		d.prime(peer)
		return nil
	}
	if t.Class == wire.ClassBitrate {
		d.handleTransitBitrate(arrived, from, peer, t.Forwarded, inner)
		return nil
	}
	if !t.Forwarded {
		t.Forwarded = true
		wire.AppendTransit(datagram[:0], t, from) // in place: all names have one length
		d.links.SendMedia(peer, link.Class(t.Class), datagram)
		return nil
	}
	f, packet, _ := wire.ParseFlow(inner) // ParseTransit has checked it
	sink, ok := d.sink(peer, f).(TransitSink)
	if !ok {
		return nil
	}
	to := sink.Through(from)
	if to != nil {
		to.Packet(f.Encoding, packet, arrived)
	}
	return to
}

// transitPeers finds members by the name in a transit header. Lookups neither lock nor allocate.
type transitPeers struct {
	names atomic.Pointer[map[string]identity.Name]
}

func (p *transitPeers) set(members map[identity.Name]member.Member) {
	names := make(map[string]identity.Name, len(members))
	for name := range members {
		names[string(name)] = name
	}
	p.names.Store(&names)
}

func (p *transitPeers) find(name []byte) identity.Name {
	if names := p.names.Load(); names != nil {
		return (*names)[string(name)]
	}
	return ""
}
