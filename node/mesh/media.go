package mesh

import (
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// Sink takes the packets of one subscription. It is called from the link's goroutines and must not block; the packet is valid
// during the call and may be written to.
type Sink interface {
	Packet(encoding int, packet []byte, arrived time.Time)
}

// flow is one direction of a subscription: the peer that may send for it, and the number.
type flow struct {
	peer identity.Name
	sub  uint32
}

// sinks are who takes what. Reads take no lock.
type sinks struct{ all sync.Map } // flow to Sink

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

// count goes through all of them: it is for reports.
func (s *sinks) count() (n int) {
	for range s.all.Range {
		n++
	}
	return n
}

// NextSub returns a number for a subscription that no other has.
func (m *Mesh) NextSub() uint32 {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.lastSub = m.lastSub&(1<<24-1) + 1
	return m.lastSub
}

// AddMediaSink has the media of our subscription sub, as far as it comes from the peer, taken by to.
func (m *Mesh) AddMediaSink(peer identity.Name, sub uint32, to Sink) {
	if m.mediaSinks.add(flow{peer, sub}, to) {
		m.countFlows(peer, 1)
	}
}

// RemoveMediaSink ends Receive.
func (m *Mesh) RemoveMediaSink(peer identity.Name, sub uint32) {
	if m.mediaSinks.remove(flow{peer, sub}) {
		m.countFlows(peer, -1)
	}
}

// AddFeedbackSink has the feedback about the peer's subscription sub taken by to.
func (m *Mesh) AddFeedbackSink(peer identity.Name, sub uint32, to Sink) {
	if m.feedbackSinks.add(flow{peer, sub}, to) {
		m.countFlows(peer, 1)
	}
}

// RemoveFeedbackSink ends Serve.
func (m *Mesh) RemoveFeedbackSink(peer identity.Name, sub uint32) {
	if m.feedbackSinks.remove(flow{peer, sub}) {
		m.countFlows(peer, -1)
	}
}

// countFlows counts the subscriptions with a peer: a link that carries media is watched more closely.
func (m *Mesh) countFlows(peer identity.Name, n int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.mediaFlows[peer] += n; m.mediaFlows[peer] <= 0 {
		delete(m.mediaFlows, peer)
	}
}

// buffers are for datagrams on their way: the link copies what it queues.
var buffers = sync.Pool{New: func() any { b := make([]byte, 0, 2048); return &b }}

// SendMedia sends a packet of the peer's subscription sub to it.
func (m *Mesh) SendMedia(peer identity.Name, sub uint32, encoding int, class link.Class, packet []byte) {
	m.sendDatagram(peer, sub, encoding, false, class, packet)
}

// SendFeedback sends RTCP about our subscription sub to the peer that it is served by.
func (m *Mesh) SendFeedback(peer identity.Name, sub uint32, encoding int, compound []byte) {
	m.sendDatagram(peer, sub, encoding, true, link.Audio, compound)
}

func (m *Mesh) sendDatagram(peer identity.Name, sub uint32, encoding int, feedback bool, class link.Class, packet []byte) {
	b := buffers.Get().(*[]byte) //nolint:forcetypeassert // the pool holds nothing else
	*b = append(wire.AppendFlow((*b)[:0], wire.Flow{Sub: sub, Encoding: encoding, Feedback: feedback}), packet...)
	m.links.SendMedia(peer, class, *b)
	buffers.Put(b)
}

// handleDatagram takes a datagram from a peer.
func (m *Mesh) handleDatagram(peer identity.Name, datagram []byte, arrived time.Time) {
	if wire.IsTransit(datagram) {
		m.handleTransit(peer, datagram, arrived)
		return
	}
	f, packet, err := wire.ParseFlow(datagram)
	if err != nil {
		m.links.Misbehaved(peer, err)
		return
	}
	if t, ok := f.Tunnel(); ok {
		m.handleTunnelPacket(peer, t, packet)
		return
	}
	if to := m.sink(peer, f); to != nil { // what comes late is for nobody
		to.Packet(f.Encoding, packet, arrived)
	}
}

func (m *Mesh) sink(peer identity.Name, f wire.Flow) Sink {
	if f.Feedback {
		return m.feedbackSinks.get(flow{peer, f.Sub})
	}
	return m.mediaSinks.get(flow{peer, f.Sub})
}
