package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// Upstream sends feedback towards the origin of a Remote's sources. It is called under the Remote's lock and from
// several goroutines at once. It must neither block nor call back, and must not retain the packet.
type Upstream interface {
	// Feedback sends a NACK or keyframe request for an encoding to the node that delivers it.
	Feedback(source room.SourceName, encoding int, compound []byte)
}

// Waker is an [Upstream] whose Remote is ticked only about every 100 ms, and in between on request.
type Waker interface {
	// Wake asks for one call of m.Tick within 20 ms. The rules of Upstream apply.
	Wake(m *Remote)
}

// remoteIngest is the ingest of a participant that another node serves. NACKs and PLIs go to the upstream node.
type remoteIngest struct {
	Remote
	upstream Upstream
	woken    bool // a tick is requested
}

// deliversAllLayers is false because the upstream node may omit layers that are not subscribed to.
func (o *remoteIngest) deliversAllLayers() bool { return false }

// pliIntervals adds a round trip, because a keyframe in flight answers all receivers.
func (o *remoteIngest) pliIntervals() (time.Duration, time.Duration) {
	minInterval := minPLIInterval + o.p.rttOrDefault()
	return minInterval, max(pliRetryInterval, minInterval)
}

func (o *remoteIngest) sendFeedback(enc *encodingState, compound []byte) error {
	o.upstream.Feedback(enc.source.name, enc.index, compound)
	return nil
}

func (o *remoteIngest) tick(time.Time) bool {
	o.woken = false
	return false
}

func (o *remoteIngest) scheduleRepair() {
	if w, ok := o.upstream.(Waker); ok && !o.woken {
		o.woken = true
		w.Wake(&o.Remote)
	}
}

// Remote is the packet side of a participant that another node serves. Links deliver its sources here.
type Remote struct{ p *Participant }

// JoinRemote adds a participant that another node serves. It has no sources yet and is sent nothing. An existing
// participant with the same ID leaves first; the next call returns the resulting effects.
func (r *Room) JoinRemote(now time.Time, id room.EndpointID, up Upstream) *Remote {
	p := r.register(now, id)
	p.remote.Store(true)
	p.up = uplink{p: p, ingest: &remoteIngest{Remote: Remote{p}, upstream: up}}
	p.down = downlink{p: p}
	return &Remote{p}
}

// ID returns the participant's endpoint ID.
func (m *Remote) ID() room.EndpointID { return m.p.id }

// RTP handles a packet of one encoding of a source. b is only used during the call and may be modified. The same packet
// may arrive more than once over different routes. It is never forwarded back to the node it came from.
func (m *Remote) RTP(from string, source room.SourceName, encoding int, b []byte, arrived time.Time) {
	var in inbound
	if m.p.up.receiveRelayed(source, encoding, b, arrived, &in) {
		in.from = from
		m.p.batch.forwardNow(&in)
	}
}

// BatchRTP is like RTP, but batches packets until their frame is complete, as [Participant.RTP] does. It reports whether
// any are batched. The caller then calls Flush if the rest does not come.
func (m *Remote) BatchRTP(from string, source room.SourceName, encoding int, b []byte, arrived time.Time) (more bool) {
	in := inbound{from: from}
	if !m.p.up.receiveRelayed(source, encoding, b, arrived, &in) {
		return m.p.batch.hasPending()
	}
	return m.p.batch.add(&in)
}

// Flush forwards the batched packets.
func (m *Remote) Flush() { m.p.Flush() }

// RTCP handles a compound packet with sender reports or a shed notice for one encoding of a source. The packet is only
// used during the call.
func (m *Remote) RTCP(source room.SourceName, encoding int, compound []byte, arrived time.Time) {
	for len(compound) > 0 {
		r, rest, err := packet.NextRTCP(compound)
		if err != nil {
			m.p.down.countMalformedRTCP()
			return
		}
		if ssrc, ntp, rtp, ok := r.SenderInfo(); ok && m.p.up.hasSSRC(source, encoding, ssrc) {
			m.p.handleSenderReport(&r, ssrc, ntp, rtp, arrived)
		}
		if n, ok := r.ShedNotice(); ok {
			for _, sub := range m.p.up.handleShedNotice(source, n, arrived) {
				sub.sendShedNotice(arrived)
				sub.fallBack(layerMask(n.Layers))
			}
		}
		compound = rest
	}
}

// SetRTT sets the round-trip time to the upstream node.
func (m *Remote) SetRTT(d time.Duration) { m.p.rtt.Store(int64(d)) }

// Tick runs the Remote's timers. Any goroutine calls it, about every 20 ms unless the Upstream is a [Waker].
func (m *Remote) Tick(now time.Time) { m.p.up.tick(now) }

// Counters returns the current statistics. The downlink counters stay 0.
func (m *Remote) Counters() Counters { return m.p.Counters() }

// findEncoding returns an encoding of a source, or nil.
func (u *uplink) findEncoding(name room.SourceName, encoding int) *encodingState {
	s := u.byName[name]
	if s == nil || encoding < 0 || encoding >= len(s.encodings) {
		return nil
	}
	return s.encodings[encoding]
}

// hasSSRC reports whether an encoding of a source has the given SSRC.
func (u *uplink) hasSSRC(name room.SourceName, encoding int, ssrc uint32) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	enc := u.findEncoding(name, encoding)
	return enc != nil && enc.ssrc == ssrc
}

// receiveRelayed parses an RTP packet from another node into in, and reports whether it is to be forwarded.
func (u *uplink) receiveRelayed(name room.SourceName, encoding int, b []byte, now time.Time, in *inbound) bool {
	set := u.p.settings
	h := &in.header
	err := packet.Parse(b, set.extensions, h)
	in.relayExt, in.hasRelayExt = packet.ReadRelayExtension(b), true
	u.mu.Lock()
	defer u.mu.Unlock()
	if err != nil || in.relayExt.Present() && int(in.relayExt.Encoding()) != encoding {
		u.counters.Malformed++
		return false
	}
	u.p.uplinkIdle.wake()
	u.counters.Packets++
	u.counters.Octets += uint64(len(b))
	enc := u.findEncoding(name, encoding)
	f := &set.formats[h.PayloadType]
	if enc == nil || h.SSRC != enc.ssrc || f.codec == 0 || f.isRTX || f.codec.kind() != enc.source.kind {
		u.counters.Unknown++
		return false
	}
	forward := u.accept(enc, f.codec, b, now, in, false)
	u.scheduleRepair(enc, now)
	return forward
}
