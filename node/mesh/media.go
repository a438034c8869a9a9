package mesh

import (
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// Sink receives the packets of one subscription. It is called on the link's goroutines and must not block. The packet is valid during the
// call and may be modified.
type Sink interface {
	link.Batcher
	Packet(encoding int, packet []byte, arrived time.Time)
}

// flow identifies one direction of a subscription by its sender and its ID.
type flow struct {
	peer identity.Name
	sub  uint32
}

// sinks maps flows to their sinks. Reads take no lock.
type sinks struct{ all sync.Map }

func (s *sinks) add(f flow, to Sink) (added bool) {
	_, existed := s.all.Swap(f, to)
	return !existed
}

func (s *sinks) remove(f flow) (removed bool) {
	_, removed = s.all.LoadAndDelete(f)
	return removed
}

func (s *sinks) get(f flow) Sink {
	v, _ := s.all.Load(f)
	to, _ := v.(Sink)
	return to
}

// count takes linear time, and is meant for reports.
func (s *sinks) count() (n int) {
	for range s.all.Range {
		n++
	}
	return n
}

// Datagrams is the media plane of a mesh: subscriptions, transit, the tunnels of hand-overs, and the links' budgets.
type Datagrams struct {
	self  identity.Name
	links *link.Endpoint
	// countFlows and prime tell the mesh which links carry media, or are about to.
	countFlows func(peer identity.Name, n int)
	prime      func(peer identity.Name)

	mediaSinks    sinks // for this node's subscriptions
	feedbackSinks sinks // for the peers' subscriptions
	tunnels       tunnels
	shedding      shedding
	transitPeers  transitPeers

	mu      sync.Mutex
	lastSub uint32
}

// Datagrams returns the media plane.
func (m *Mesh) Datagrams() *Datagrams { return &m.datagrams }

// Bytes returns how much has crossed the links to the current members.
func (d *Datagrams) Bytes() uint64 { return d.links.MediaBytes() }

// NextSub returns an unused subscription ID.
func (d *Datagrams) NextSub() uint32 {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.lastSub = d.lastSub&(1<<24-1) + 1
	return d.lastSub
}

// AddMediaSink delivers the media that the peer sends for this node's subscription sub.
func (d *Datagrams) AddMediaSink(peer identity.Name, sub uint32, to Sink) {
	if d.mediaSinks.add(flow{peer, sub}, to) {
		d.countFlows(peer, 1)
	}
}

// RemoveMediaSink undoes AddMediaSink.
func (d *Datagrams) RemoveMediaSink(peer identity.Name, sub uint32) {
	if d.mediaSinks.remove(flow{peer, sub}) {
		d.countFlows(peer, -1)
	}
}

// AddFeedbackSink delivers the feedback for the peer's subscription sub.
func (d *Datagrams) AddFeedbackSink(peer identity.Name, sub uint32, to Sink) {
	if d.feedbackSinks.add(flow{peer, sub}, to) {
		d.countFlows(peer, 1)
	}
}

// RemoveFeedbackSink undoes AddFeedbackSink.
func (d *Datagrams) RemoveFeedbackSink(peer identity.Name, sub uint32) {
	if d.feedbackSinks.remove(flow{peer, sub}) {
		d.countFlows(peer, -1)
	}
}

// countFlows counts the flows with a peer, because a link that carries media uses fast heartbeats.
func (m *Mesh) countFlows(peer identity.Name, n int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	before := len(m.mediaFlows)
	m.mediaFlows[peer] += n
	if m.mediaFlows[peer] <= 0 {
		delete(m.mediaFlows, peer)
	}
	if len(m.mediaFlows) != before {
		m.peersStale = true
	}
}

// buffers holds scratch space for outgoing datagrams. The link copies what it queues.
var buffers = sync.Pool{New: func() any { b := make([]byte, 0, 2048); return &b }}

// SendMedia sends a packet for the peer's subscription sub.
func (d *Datagrams) SendMedia(peer identity.Name, sub uint32, encoding int, class link.Class, packet []byte) {
	d.sendDatagram(peer, sub, encoding, false, class, packet)
}

// SendFeedback sends RTCP for this node's subscription sub to its upstream.
func (d *Datagrams) SendFeedback(peer identity.Name, sub uint32, encoding int, compound []byte) {
	d.sendDatagram(peer, sub, encoding, true, link.Audio, compound)
}

func (d *Datagrams) sendDatagram(peer identity.Name, sub uint32, encoding int, feedback bool, class link.Class, packet []byte) {
	b := buffers.Get().(*[]byte) //nolint:forcetypeassert // the pool holds nothing else
	*b = append(wire.AppendFlow((*b)[:0], wire.Flow{Sub: sub, Encoding: encoding, Feedback: feedback}), packet...)
	d.links.SendMedia(peer, class, *b)
	buffers.Put(b)
}

func (d *Datagrams) handleDatagram(peer identity.Name, datagram []byte, arrived time.Time) Sink {
	if wire.IsTransit(datagram) {
		return d.handleTransit(peer, datagram, arrived)
	}
	f, packet, err := wire.ParseFlow(datagram)
	if err != nil {
		d.links.Misbehaved(peer, err)
		return nil
	}
	if t, ok := f.Tunnel(); ok {
		d.handleTunnelPacket(peer, t, packet)
		return nil
	}
	to := d.sink(peer, f)
	if to != nil { // late packets are dropped
		to.Packet(f.Encoding, packet, arrived)
	}
	return to
}

func (d *Datagrams) sink(peer identity.Name, f wire.Flow) Sink {
	if f.Feedback {
		return d.feedbackSinks.get(flow{peer, f.Sub})
	}
	return d.mediaSinks.get(flow{peer, f.Sub})
}
