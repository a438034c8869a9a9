package sfu

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// Class says what a link that is too thin drops first: the highest.
type Class uint8

// The classes of packets.
const (
	ClassAudio       Class = iota // and sender reports
	ClassSpeaker                  // video of the dominant speaker
	ClassVideo                    // other video
	ClassDiscardable              // video that no other frame refers to
)

// RelayEgress is where packets to another node go. It is called from several goroutines at once, must neither block nor
// call back, and does not keep the packet.
type RelayEgress interface {
	// Send sends RTP of an encoding of a source, or a sender report about it.
	Send(source room.SourceName, encoding int, class Class, packet []byte)
}

const (
	maxSubscriptions        = 4096 // of a relay
	maxKeyframeRequestBurst = 10   // requests for key frames that count at once, per source; one more each second

	subscriptionRTXRate  = 256 << 10 // bytes of retransmissions a second, per source
	subscriptionRTXBurst = 256 << 10
	relayRTXRate         = 4 << 20 // and of all of a relay
	relayRTXBurst        = 4 << 20
)

// Relay is the packet side of another node that pulls sources from here.
type Relay struct {
	node               string
	settings           *settings
	out                RelayEgress
	rtt                atomic.Int64
	carrierRetransmits atomic.Bool

	mu            sync.Mutex
	subscriptions map[room.SourceName]*subscription // written by the control side
	rtxBudget     rtxBudget
	counters      RelayCounters
	congested     bool // the link sheds something of this room; written by the control side
	granted       int  // bits a second that the room has of it then
}

// RelayCounters count what another node was sent again or not.
type RelayCounters struct {
	Retransmitted        uint64 // packets sent again
	RetransmitsRefused   uint64 // NACKed packets that were not sent again: too often, too much, not there
	KeyframeRequests     uint64 // requests for key frames that were passed on
	Malformed            uint64 // feedback that could not be read
	SubscriptionsRefused uint64 // pulls that were one too many
}

// subscription is one source that a relay pulls.
type subscription struct {
	relay *Relay
	name  room.SourceName

	heights     []int     // that are wanted, the greatest first; belongs to the control side, as the next
	switchStart time.Time // since when the other node gets more than it is to: it changes over at a key frame
	forwardMask atomic.Uint32
	// single is set of a node that takes one encoding at a time.
	single *singleEncoding

	shed    layerMask   // layers that the link has no room for; the control side writes it under mu, as the next
	blocked layerMask   // those, and the ones that would have to be granted first
	notice  sentNotice  // guarded by mu
	primary atomic.Bool // the link sheds this video last
	gate    silenceGate

	mu             sync.Mutex
	source         *source // nil: not there, or not any more. Written by the control side
	buffer         []byte
	streams        []relayStream // by encoding
	rtxBudget      rtxBudget
	keyframeTokens int
	refilledAt     time.Time
}

// forward sends a packet.
func (sub *subscription) forward(in *inbound) {
	sub.mu.Lock()
	defer sub.mu.Unlock()
	enc := in.origin.encoding
	if sub.source != enc.source || sub.relay.out == nil {
		return
	}
	m, b := in.mark, in.bytes
	var ok bool
	switch {
	case in.from == sub.relay.node: // after a hand-over two nodes subscribe at each other for a moment
	case enc.source.kind == room.Audio:
		m, ok = sub.gate.filter(m, in.at)
	case sub.single != nil:
		m, ok = sub.single.filter(enc, m)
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
	if m.Keyframe() {
		sub.streams[enc.index].keyframeAt = in.at
	}
	switch {
	case !in.marked:
		sub.buffer = packet.AppendWithRelayExtension(sub.buffer[:0], b, m)
		b = sub.buffer
	case m != in.mark:
		sub.buffer = append(sub.buffer[:0], b...)
		b = sub.buffer
		packet.SetRelayExtension(b, m)
	}
	sub.relay.out.Send(sub.name, enc.index, sub.class(m), b)
}

// class returns the class of a packet.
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

// forwardSenderReport passes on a sender report of l with the info given.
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

// Feedback takes a compound that the other node sent about an encoding of a source. It is valid only during the call.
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

// SetRTT says how long a packet takes to the other node and back.
func (rl *Relay) SetRTT(d time.Duration) { rl.rtt.Store(int64(d)) }

// SetCarrierRetransmits says whether the carrier to the other node retransmits lost packets itself.
func (rl *Relay) SetCarrierRetransmits(on bool) { rl.carrierRetransmits.Store(on) }

// Counters returns what was counted so far.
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

// handleRTCP takes one packet of a compound.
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

// handleReportBlock takes the round trip time from a report about an encoding.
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

// handleNACK answers one pair of a NACK about an encoding.
func (sub *subscription) handleNACK(encoding int, first, bitmask uint16, now time.Time) {
	sub.mu.Lock()
	defer sub.mu.Unlock()
	if sub.source == nil || encoding < 0 || encoding >= len(sub.streams) {
		return
	}
	sub.retransmit(encoding, first, now)
	for i := range uint16(16) {
		if bitmask>>i&1 != 0 {
			sub.retransmit(encoding, first+1+i, now)
		}
	}
}

// retransmit sends the packet with the sequence number seq again, if it is still there. If it is missing here too, it is
// sent when it comes.
func (sub *subscription) retransmit(encoding int, seq uint16, now time.Time) {
	s := sub.source
	enc := s.encodings[encoding]
	h := &sub.streams[encoding]
	if h.rtxHistory == nil {
		h.rtxHistory = new([rtxHistorySize]rtxRecord)
	}
	e := &h.rtxHistory[seq%rtxHistorySize]
	tooSoon := !e.at.IsZero() && e.seq == seq && now.Sub(e.at) < max(sub.relay.rttOrDefault(), 20*time.Millisecond)
	if first := e.at.IsZero() || e.seq != seq; first && sub.relay.carrierRetransmits.Load() && h.forwarded(seq) {
		*e = rtxRecord{now.Add(-sub.relay.rttOrDefault() / 2), seq} // the carrier's copy is on its way; the next NACK counts
		return
	}
	m, ok := packet.RelayExtension(0), false
	if !tooSoon && !sub.blocked.has(encoding) {
		m, ok = sub.loadCached(enc, seq)
	}
	ok = ok && sub.rtxBudget.take(len(sub.buffer), subscriptionRTXRate, subscriptionRTXBurst, now)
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
		*e = rtxRecord{now, seq}
		rl.out.Send(sub.name, encoding, sub.class(m), sub.buffer)
	}
}

// loadCached puts the packet seq of l as it goes to other nodes into the buffer.
func (sub *subscription) loadCached(enc *encodingState, seq uint16) (packet.RelayExtension, bool) {
	enc.mu.Lock()
	defer enc.mu.Unlock()
	stored, meta, ok := enc.cache.Get(seq)
	m := packet.RelayExtension(meta &^ markInPacket)
	if !ok {
		return 0, false
	}
	if meta&markInPacket != 0 {
		sub.buffer = append(sub.buffer[:0], stored...)
		m = sub.single.offsetCycle(enc, m).WithSkipped(0)
		packet.SetRelayExtension(sub.buffer, m)
		return m, true
	}
	if !m.Present() {
		return 0, false // from before the first pull
	}
	m = sub.single.offsetCycle(enc, m.WithCycle(cycleOf(enc.cachedSeq, seq)))
	sub.buffer = packet.AppendWithRelayExtension(sub.buffer[:0], stored, m)
	return m, true
}

// admitKeyframeRequest returns the encoding of which a key frame is to be asked for because the other node asked for one; nil when there is no
// need, or it asks too often.
func (sub *subscription) admitKeyframeRequest(encoding int, now time.Time) *encodingState {
	sub.mu.Lock()
	defer sub.mu.Unlock()
	if sub.source == nil || encoding < 0 || encoding >= len(sub.streams) || sub.blocked.has(encoding) {
		return nil
	}
	if h := &sub.streams[encoding]; !h.keyframeAt.IsZero() && now.Sub(h.keyframeAt) < sub.relay.rttOrDefault() {
		return nil // it crossed the key frame
	}
	if since := int(now.Sub(sub.refilledAt) / time.Second); since > 0 {
		sub.keyframeTokens, sub.refilledAt = min(sub.keyframeTokens+min(since, maxKeyframeRequestBurst), maxKeyframeRequestBurst), now
	}
	if sub.keyframeTokens == 0 {
		return nil
	}
	sub.keyframeTokens--
	withLock(&sub.relay.mu, func() { sub.relay.counters.KeyframeRequests++ })
	return sub.source.encodings[encoding]
}
