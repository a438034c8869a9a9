package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/overload"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const (
	rtxHistorySize   = 256
	downlinkRTXRate  = 256 << 10 // bytes per second
	downlinkRTXBurst = 128 << 10
	minRTXBurst      = 8 << 10
)

// rtxRecord records when a packet was last retransmitted.
type rtxRecord struct {
	at  instant
	seq uint16
}

// rtxHistory holds the latest retransmissions of a stream, by sequence number.
type rtxHistory []rtxRecord

// record returns the place of seq. The history is allocated on first use, and covers the cache of a source with rare
// keyframes.
func (h *rtxHistory) record(seq uint16, rareKeyframes bool) *rtxRecord {
	size := rtxHistorySize
	if rareKeyframes {
		size = longRepairPackets
	}
	if len(*h) < size {
		*h = make(rtxHistory, size)
	}
	return &(*h)[int(seq)%len(*h)]
}

// rtxStream is the state of a slot's RTX SSRC.
type rtxStream struct {
	history         rtxHistory // nil while it has carried only padding
	longBudget      rtxBudget  // takes the place of the downlink's for a source with rare keyframes
	packets, octets uint32     // for sender reports
	reported        uint32     // packets at the last report
}

func (s *slot) openRTX() *rtxStream {
	if s.rtxStream == nil {
		s.rtxStream = new(rtxStream)
	}
	return s.rtxStream
}

// nextRTXSeq counts a packet of the RTX stream with so many payload bytes, and returns its sequence number.
func (s *slot) nextRTXSeq(payload int) uint16 {
	s.openRTX().packets++
	s.rtxStream.octets += uint32(payload)
	s.rtxSeq++
	return s.rtxSeq - 1
}

// rtxBudget is a token bucket that bounds the retransmissions to one receiver. It refills with time and with first
// transmissions.
type rtxBudget struct {
	bytes          int
	refilledAt     time.Time
	creditedOctets uint32 // first-transmission bytes already credited
}

// credit adds half of the newly sent bytes, which is what a receiver with one-third loss needs retransmitted.
func (b *rtxBudget) credit(sent uint32, burst int) {
	if !b.refilledAt.IsZero() {
		b.bytes = min(b.bytes+int((sent-b.creditedOctets)/2), burst)
	}
	b.creditedOctets = sent
}

// take removes n bytes from the bucket and reports whether they were available. The bucket refills at rate bytes per
// second, up to burst.
func (b *rtxBudget) take(n, rate, burst int, now time.Time) bool {
	if b.refilledAt.IsZero() {
		b.bytes, b.refilledAt = burst, now
	}
	if d := now.Sub(b.refilledAt); d > 0 {
		b.bytes = min(b.bytes+int(min(d, time.Second)*time.Duration(rate)/time.Second), burst)
		b.refilledAt = now
	}
	if b.bytes < n {
		return false
	}
	b.bytes -= n
	return true
}

// retransmit resends the packet with outgoing sequence number seq if it is still cached. Video is sent as RTX (RFC
// 4588).
func (d *downlink) retransmit(s *slot, seq uint16, now time.Time) {
	if s.kind == room.Audio {
		d.retransmitAudio(s, seq, now)
		return
	}
	place, ok := s.stream.Locate(seq)
	budget := &d.rtxBudget
	rate, burst := d.rtxLimit()
	if s.hasRareKeyframes() {
		budget = &s.openRTX().longBudget
		rate, burst = d.longRTXLimit(s)
	}
	if !ok || d.p.settings.level() >= overload.NoRepair || d.resyncing(s) || !s.mayRetransmit(seq, d.minRetransmitInterval(), now) {
		d.counters.RetransmitsRefused++
		return
	}
	from := place.Origin
	if from.encoding == nil || s.rtxBlocked {
		d.counters.RetransmitsRefused++
		return
	}
	var h packet.Header
	var f *format
	b, ok, hasExt := []byte(nil), false, false
	withLock(&from.encoding.mu, func() {
		if stored, meta, found := from.encoding.cache.Get(place.Seq); found && from.encoding.cacheGeneration == from.generation {
			if packet.Parse(stored, d.p.settings.extensions, &h) == nil {
				f = &d.p.settings.formats[h.PayloadType]
				if f.rtx != 0 && budget.take(len(stored), rate, burst, now) {
					b, ok = packet.AppendRTX(d.p.out.Buffer(), stored, h.Payload, f.rtx, seq), true
					hasExt = meta&relayExtInPacket != 0
				}
			}
		}
	})
	if !ok {
		d.counters.RetransmitsRefused++
		return
	}
	in := inbound{header: h}
	if !h.PaddingOnly() && in.video.parse(f.codec, b, &h, h.Payload+packet.OSNSize, from.encoding.structure.Load()) != nil {
		in.video = videoInfo{}
	}
	in.rtp = in.video.rewriteInput(&h)
	m := place.Map(&in.rtp)
	in.video.patch(b, &m)
	in.layers = from.encoding.source.layerSet.Load().layersNeeding(from.encoding, &h, &in.video)
	if in.layers&svcPacket != 0 && !in.layers.has(int(from.layer)) || in.video.TID > s.maxTemporal && !place.Sent {
		b = b[:h.Payload+packet.OSNSize] // its number was reserved, but the packet is not in the receiver's layers
	}
	in.fixMarker(b, from)
	if hasExt {
		packet.DropRelayExtension(b)
	}
	if s.hasRareKeyframes() {
		d.noteRepair(now)
	}
	if d.redundancy.copies > 0 && !d.catchUp.active(now) && !d.estimator.Congested() && budget.bytes > burst/2 && budget.take(len(b), rate, burst, now) {
		d.enqueueRTX(s, append(d.p.out.Buffer(), b...), &h, m.TS, now) // a second loss would cost another round trip
	}
	d.enqueueRTX(s, b, &h, m.TS, now)
	if s.hasRareKeyframes() {
		now = d.dueAt(now)
	}
	s.recordRetransmit(seq, now)
}

func (d *downlink) enqueueRTX(s *slot, b []byte, h *packet.Header, ts uint32, now time.Time) {
	packet.Patch(b, s.nextRTXSeq(len(b)-h.Payload), ts, s.rtx)
	d.counters.Retransmitted++
	d.pacer.push(s.paced(b, h, now), true)
}

// minRetransmitInterval returns the minimum time between two retransmissions of a packet. It is below the RTT because a
// receiver NACKs once per RTT as measured on its own side.
func (d *downlink) minRetransmitInterval() time.Duration {
	rtt := max(d.p.rttOrDefault(), d.estimator.QueuedRTT()) // reports follow a new queue only slowly
	return min(max(3*rtt/4, 20*time.Millisecond), 200*time.Millisecond)
}

// resyncing reports whether s waits for a keyframe, which makes earlier packets useless.
func (d *downlink) resyncing(s *slot) bool {
	return s.open && s.kind == room.Video && s.currentLayer.Load() == none
}

// mayRetransmit reports whether seq was not retransmitted within minInterval.
func (s *slot) mayRetransmit(seq uint16, minInterval time.Duration, now time.Time) bool {
	if s.rtxStream == nil || s.rtxStream.history == nil {
		return true
	}
	e := s.rtxStream.history.record(seq, s.hasRareKeyframes())
	return e.seq != seq || e.at.age(now) >= minInterval
}

func (s *slot) recordRetransmit(seq uint16, now time.Time) {
	*s.openRTX().history.record(seq, s.hasRareKeyframes()) = rtxRecord{instantOf(now), seq}
}

// rtxLimit returns the retransmission budget in bytes per second and its burst size in bytes.
func (d *downlink) rtxLimit() (rate, burst int) {
	estimate := d.estimator.Estimate()
	if estimate == 0 {
		return downlinkRTXRate, downlinkRTXBurst
	}
	perSecond := int(estimate.Bytes(time.Second))
	return min(perSecond/2, downlinkRTXRate), min(max(perSecond/4, minRTXBurst), downlinkRTXBurst)
}
