package sfu

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/bwe"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// Class is a packet's drop priority. A congested link drops the highest class first.
type Class uint8

// Packet classes.
const (
	ClassAudio       Class = iota // audio and sender reports
	ClassSpeaker                  // video of the dominant speaker
	ClassVideo                    // other video
	ClassDiscardable              // video that no other frame references
)

// RelayEgress sends packets to another node. It is called from several goroutines at once, must neither block nor call
// back, and must not retain the packet.
type RelayEgress interface {
	// Send sends an RTP packet or a sender report for one encoding of a source.
	Send(source room.SourceName, encoding int, class Class, packet []byte)
}

const (
	maxSubscriptions        = 4096 // per relay
	maxKeyframeRequestBurst = 10   // per source; one request is added back each second

	subscriptionRTXRate  = 256 << 10 // bytes per second, per source
	subscriptionRTXBurst = 256 << 10
	relayRTXRate         = 4 << 20 // bytes per second, for all sources of a relay
	relayRTXBurst        = 4 << 20
)

// Relay is the packet side of another node that subscribes to sources here.
type Relay struct {
	node               string
	settings           *settings
	out                RelayEgress
	rtt                atomic.Int64
	carrierRetransmits atomic.Bool
	sharpScreens       atomic.Bool

	mu            sync.Mutex
	subscriptions map[room.SourceName]*subscription // written by the control side
	rtxBudget     rtxBudget
	counters      RelayCounters
	congested     bool        // the link sheds some of this room's media; written by the control side
	granted       bwe.Bitrate // the room's share of the link while it is congested
}

// RelayCounters holds a relay's statistics.
type RelayCounters struct {
	Retransmitted        uint64 // retransmitted packets
	RetransmitsRefused   uint64 // NACKed packets not retransmitted: too frequent, over budget or not cached
	KeyframeRequests     uint64 // keyframe requests passed on towards the sender
	Malformed            uint64 // feedback that could not be parsed
	SubscriptionsRefused uint64 // subscriptions beyond the limit
}

// subscription is a relay's subscription to one source.
type subscription struct {
	relay *Relay
	name  room.SourceName

	heights     []int     // wanted heights, greatest first; control side only
	switchStart time.Time // when the overlap of a layer switch began; control side only
	forwardMask atomic.Uint32

	shed    layerMask   // layers that the link has no bandwidth for; the control side writes it under mu
	blocked layerMask   // shed layers and those that need a grant first; written like shed
	notice  sentNotice  // guarded by mu
	primary atomic.Bool // the link sheds this video last

	mu             sync.Mutex
	source         *source // nil while the source does not exist; written by the control side
	buffer         []byte
	streams        []relayStream // by encoding
	rtxBudget      rtxBudget
	mayReplay      bool // it is new, and may start at a recent keyframe
	keyframeTokens int
	refilledAt     time.Time
}

// forward sends a packet to the subscriber if it needs it.
func (sub *subscription) forward(in *inbound) {
	sub.mu.Lock()
	defer sub.mu.Unlock()
	enc := in.origin.encoding
	if sub.source != enc.source || sub.relay.out == nil {
		return
	}
	m, b := in.relayExt, in.bytes
	var ok bool
	switch {
	case in.from == sub.relay.node: // after a hand-over, two nodes briefly subscribe to each other
	case enc.source.kind == room.Audio:
		ok = true
	case sub.layerMask() == 0:
		ok = false
	case in.layers&svcPacket != 0:
		m, ok = sub.streams[enc.index].filterSVC(in, sub.layerMask())
	default:
		ok = in.layers&sub.layerMask() != 0
	}
	sub.streams[enc.index].track(in, ok)
	if !ok {
		return
	}
	if sub.mayReplay && !in.late {
		sub.replayKeyframe(in)
	}
	if m.Keyframe() {
		sub.streams[enc.index].keyframeAt = in.at
	}
	switch {
	case !in.hasRelayExt:
		sub.buffer = packet.AppendWithRelayExtension(sub.buffer[:0], b, m)
		b = sub.buffer
	case m != in.relayExt:
		sub.buffer = append(sub.buffer[:0], b...)
		b = sub.buffer
		packet.SetRelayExtension(b, m)
	}
	sub.relay.out.Send(sub.name, enc.index, sub.class(m), b)
}

func (sub *subscription) class(m packet.RelayExtension) Class {
	switch s := sub.source; {
	case s.kind == room.Audio:
		return ClassAudio
	case sub.primary.Load():
		return ClassSpeaker
	case m.Discardable():
		return ClassDiscardable
	case s.owner.dominant.Load():
		return ClassSpeaker
	}
	return ClassVideo
}

// forwardSenderReport relays a sender report of enc with the given sender info.
func (sub *subscription) forwardSenderReport(enc *encodingState, info []byte, ntp uint64, now time.Time) {
	sub.mu.Lock()
	defer sub.mu.Unlock()
	if sub.source != enc.source || sub.relay.out == nil {
		return
	}
	h := &sub.streams[enc.index]
	h.lastSR, h.lastSRAt = packet.ShortNTP(ntp), now
	sub.buffer = packet.AppendSenderInfo(sub.buffer[:0], info)
	sub.relay.out.Send(sub.name, enc.index, ClassAudio, sub.buffer)
}

// Feedback handles a compound RTCP packet from the other node about one encoding of a source. The packet is only used
// during the call.
func (rl *Relay) Feedback(source room.SourceName, encoding int, compound []byte, arrived time.Time) {
	var sub *subscription
	withLock(&rl.mu, func() { sub = rl.subscriptions[source] })
	if sub == nil {
		return
	}
	for len(compound) > 0 {
		r, rest, err := packet.NextRTCP(compound)
		if err != nil {
			withLock(&rl.mu, func() { rl.counters.Malformed++ })
			return
		}
		sub.handleRTCP(encoding, &r, arrived)
		compound = rest
	}
}

// SetRTT sets the round-trip time to the other node.
func (rl *Relay) SetRTT(d time.Duration) { rl.rtt.Store(int64(d)) }

// SetCarrierRetransmits sets whether the carrier to the other node retransmits lost packets itself.
func (rl *Relay) SetCarrierRetransmits(on bool) { rl.carrierRetransmits.Store(on) }

// Counters returns the current statistics.
func (rl *Relay) Counters() RelayCounters {
	rl.mu.Lock()
	defer rl.mu.Unlock()
	return rl.counters
}

func (rl *Relay) rttOrDefault() time.Duration {
	if d := time.Duration(rl.rtt.Load()); d > 0 {
		return d
	}
	return defaultRTT
}

// handleRTCP handles one packet of a compound.
func (sub *subscription) handleRTCP(encoding int, r *packet.RTCP, now time.Time) {
	switch {
	case r.Type == packet.TypeSR || r.Type == packet.TypeRR:
		for i := 0; ; i++ {
			b, ok := r.Block(i)
			if !ok {
				return
			}
			sub.handleReportBlock(encoding, &b, now)
		}
	case r.Type == packet.TypeTransport && r.Count == packet.FormatNACK:
		for i := 0; ; i++ {
			first, bitmask, ok := r.NACKPair(i)
			if !ok {
				return
			}
			sub.handleNACK(encoding, first, bitmask, now)
		}
	case r.Type == packet.TypePayload && (r.Count == packet.FormatPLI || r.Count == packet.FormatFIR):
		if enc := sub.admitKeyframeRequest(encoding, now); enc != nil {
			enc.requestKeyframe(now, now, true)
		}
	}
}

// handleReportBlock derives the round-trip time from a report block about an encoding.
func (sub *subscription) handleReportBlock(encoding int, b *packet.Block, now time.Time) {
	sub.mu.Lock()
	defer sub.mu.Unlock()
	if sub.source == nil || encoding < 0 || encoding >= len(sub.streams) || b.SSRC != sub.source.encodings[encoding].ssrc {
		return
	}
	h := &sub.streams[encoding]
	delay := time.Duration(b.DLSR) * time.Second >> 16
	rtt := now.Sub(h.lastSRAt) - delay
	if h.lastSRAt.IsZero() || b.LSR != h.lastSR || rtt < 0 || rtt > 10*time.Second {
		return
	}
	sub.relay.SetRTT(max(rtt, time.Millisecond))
}

// retransmit resends packet seq if it is cached. A packet that is missing here too is forwarded when it arrives.
func (sub *subscription) retransmit(encoding int, seq uint16, now time.Time) {
	s := sub.source
	enc := s.encodings[encoding]
	h := &sub.streams[encoding]
	e := h.rtxHistory.record(seq, s.rareKeyframes)
	tooSoon := e.seq == seq && e.at.age(now) < max(sub.relay.rttOrDefault(), 20*time.Millisecond)
	if first := e.at == 0 || e.seq != seq; first && sub.relay.carrierRetransmits.Load() && h.forwarded(seq) {
		*e = rtxRecord{instantOf(now.Add(-sub.relay.rttOrDefault() / 2)), seq} // the carrier's copy is in flight; the next NACK is answered
		return
	}
	m, ok := packet.RelayExtension(0), false
	if !tooSoon && !sub.blocked.has(encoding) {
		m, ok = sub.loadCached(enc, seq)
	}
	rate, burst := subscriptionRTXRate, subscriptionRTXBurst
	if s.rareKeyframes {
		rate, burst = longRepairBytes/2, longRepairBytes
	}
	ok = ok && sub.rtxBudget.take(len(sub.buffer), rate, burst, now)
	rl := sub.relay
	withLock(&rl.mu, func() {
		rate, burst := rl.retransmitLimit()
		ok = ok && rl.rtxBudget.take(len(sub.buffer), rate, burst, now)
		if ok {
			rl.counters.Retransmitted++
		} else {
			rl.counters.RetransmitsRefused++
		}
	})
	if ok {
		*e = rtxRecord{instantOf(now), seq}
		rl.out.Send(sub.name, encoding, sub.class(m), sub.buffer)
	}
}

// loadCached copies packet seq of enc into sub.buffer, in the form in which it is relayed.
func (sub *subscription) loadCached(enc *encodingState, seq uint16) (packet.RelayExtension, bool) {
	enc.mu.Lock()
	defer enc.mu.Unlock()
	stored, meta, ok := enc.cache.Get(seq)
	m := packet.RelayExtension(meta &^ relayExtInPacket)
	if !ok {
		return 0, false
	}
	if meta&relayExtInPacket != 0 {
		sub.buffer = append(sub.buffer[:0], stored...)
		m = m.WithSkipped(0)
		packet.SetRelayExtension(sub.buffer, m)
		return m, true
	}
	if !m.Present() {
		return 0, false // cached before the first subscription
	}
	m = m.WithCycle(cycleOf(enc.cachedSeq, seq))
	sub.buffer = packet.AppendWithRelayExtension(sub.buffer[:0], stored, m)
	return m, true
}
