package sfu

import (
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/bwe"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
	"github.com/atoll-mesh/atoll/node/sfu/rewrite"
)

// downlink is what one participant is sent.
type downlink struct {
	// What every packet needs stands together: it is in no cache when one comes.
	p           *Participant
	mu          sync.Mutex
	connected   bool
	frozen      bool   // moved to another node: nothing is sent any more
	limited     bool   // the line has a limit, by which pictures are chosen and wait
	jumped      bool   // see Participant.Jumped
	nextTWCCSeq uint16 // next transport-wide sequence number
	packets     uint64 // that were forwarded
	octets      uint64 // of them
	estimator   bwe.Estimator

	slots           []*slot
	bySSRC          map[uint32]*slot
	assumedBitrate  int // bits a second that the receiver takes at most, 0 for no limit
	allocatedAt     time.Time
	minPacingRate   int     // bits a second of sound and the most important picture, which go on while a queue drains
	paddingBytesDue int     // bytes that are due to probe with
	bytesSinceProbe int     // bytes that were sent since that was looked at
	layersChangedAt instant // when pictures got other rungs for the line's sake, last
	upgradedAt      instant // when they got higher ones, unless that did not fit
	failedUpgrades  uint8   // how often that was so
	pacerQueue      []pacedPacket
	pacerTokens     float64 // bytes that may go just now
	pacedAt         time.Time
	rtxBudget       rtxBudget
	redundancy      redundancy
	audioCache      *audioCache // nil while the receiver asks for none again
	counters        Counters

	ntpBase time.Time // by the clock of the day; sender reports count on from it by the monotonic one
	rtcp    []byte
	single  [1][]byte // a packet that is sent alone
}

// connect opens the downlink when the transport is up.
func (d *downlink) connect(now time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.connected {
		return
	}
	d.connected = true
	for _, s := range d.slots {
		s.waitingSince = instantOf(now)
	}
	if d.jumped {
		d.sendJumpPadding()
	}
}

// forward sends packets of the source in s, of the encodings that go there. The list, which it may grow, is for its own use.
func (d *downlink) forward(s *slot, mask layerMask, packets []inbound, out [][]byte) [][]byte {
	d.mu.Lock()
	defer d.mu.Unlock()
	for i := range packets {
		if mask&packets[i].layers == 0 {
			continue
		}
		b := d.rewritePacket(s, &packets[i])
		switch {
		case b == nil:
		case d.enqueue(s, b, &packets[i].header, packets[i].at):
		default:
			d.stampExtensions(b, packets[i].header.TransportSeq, packets[i].header.SendTime, packets[i].absSendTime)
			if s.kind != room.Audio || !d.sendRedundantAudio(b, &packets[i].header, packets[i].at) {
				out = append(out, b)
			}
		}
	}
	d.send(out...)
	clear(out)
	return out
}

// rewritePacket returns a packet of the source in s as it is to be sent, nil when it is not.
func (d *downlink) rewritePacket(s *slot, in *inbound) []byte {
	if !d.connected || d.frozen || !s.open || s.source != in.origin.encoding.source {
		return nil
	}
	from, startsSegment, needed := s.classify(in)
	if needed && s.dropsTemporalLayer(in) {
		s.stream.SkipFrame(from, &in.rtp)
		return nil
	}
	if in.layers&svcPacket != 0 && !in.late {
		skipped := in.mark.Skipped() // those that a node before this one left out
		if !needed {
			skipped++
		}
		s.skip(in, skipped, needed)
	}
	if !needed {
		return nil
	}
	in.rtp.Start = startsSegment
	m, verdict := s.stream.Map(from, &in.rtp, in.header.End-in.header.Payload, in.at)
	switch verdict {
	case rewrite.Drop:
		return nil
	case rewrite.Wait:
		d.awaitKeyframe(s, in)
		return nil
	case rewrite.Forward:
		if in.rtp.Start {
			running, _ := s.stream.Running()
			if s.currentLayer.Store(running.layer); d.limited && s.kind == room.Video && !in.late {
				d.discardBefore(s, m.Seq)
			}
		}
		s.needsKeyframe = s.needsKeyframe && in.late
	}
	b := append(d.p.out.Buffer(), in.bytes...)
	packet.Patch(b, m.Seq, m.TS, s.ssrc)
	in.video.patch(b, &m)
	in.fixMarker(b, from)
	d.packets++
	d.octets += uint64(len(b))
	if in.marked {
		packet.DropRelayExtension(b)
	}
	return b
}

// fixMarker sets the marker in b, the packet in as a receiver at the rung of from gets it, when it is the last of a picture there.
func (in *inbound) fixMarker(b []byte, from origin) {
	if in.layers&svcPacket != 0 && in.video.End && int32(in.video.SID) == from.layer {
		packet.SetMarker(b)
	}
}

// awaitKeyframe takes note that in needs a key frame before it.
func (d *downlink) awaitKeyframe(s *slot, in *inbound) {
	if current := int(s.currentLayer.Load()); !in.late && !s.needsKeyframe && (current == none || current == int(in.origin.layer) || in.layers&svcPacket != 0) {
		s.needsKeyframe = true
		d.p.downlinkIdle.wake()
	}
}

// stampExtensions writes the leg's own extensions into b, where they are, and takes note that it is sent, at sent, an abs-send-time.
func (d *downlink) stampExtensions(b []byte, twccOffset, sendTimeOffset int, absSendTime uint32) {
	if twccOffset != 0 {
		packet.PatchTransportSeq(b, twccOffset, d.nextTWCCSeq)
		d.estimator.OnPacketSent(d.nextTWCCSeq, len(b)+packetOverheadBytes, absSendTime)
		d.nextTWCCSeq++
	}
	d.chargePacer(len(b))
	if sendTimeOffset != 0 {
		packet.PatchSendTime(b, sendTimeOffset, absSendTime)
	}
}

// send sends packets that are finished.
func (d *downlink) send(packets ...[]byte) {
	if len(packets) == 0 {
		return
	}
	if err := d.p.out.SendRTP(packets...); err != nil {
		d.counters.SendErrors++
	}
}

// sendOne is send of one packet.
func (d *downlink) sendOne(b []byte) {
	d.single[0] = b
	d.send(d.single[:]...)
	d.single[0] = nil
}

// tick sends sender reports and asks for the key frames that slots wait for. It reports whether any do. Of who sends nothing none is
// waited for: the first packet stirs.
func (d *downlink) tick(now time.Time) (waiting bool) {
	var buf [maxSlots]keyframeNeed
	requests, waiting := d.tickLocked(buf[:0], now)
	for _, n := range requests {
		if n.encoding != nil {
			n.encoding.requestKeyframe(n.since, now, false)
		}
	}
	return waiting || len(requests) > 0
}

// tickLocked is the part of tick under the lock. It appends to needs, and reports whether the downlink has a limit.
func (d *downlink) tickLocked(requests []keyframeNeed, now time.Time) (_ []keyframeNeed, limited bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.frozen {
		return nil, false
	}
	elapsed := min(now.Sub(d.pacedAt), 2*pacerBurstInterval)
	d.drainPacer(now)
	d.allocate(now)
	d.probe(now, elapsed)
	for _, s := range d.slots {
		if !s.open {
			continue
		}
		if s.kind == room.Video {
			if n, ok := s.neededKeyframe(now); ok {
				requests = append(requests, n)
			}
		}
		if s.reportedAt.age(now) >= time.Second { // first: the stream is in no cache
			if _, running := s.stream.Running(); running {
				d.sendSenderReport(s, now)
			}
		}
	}
	return requests, d.limited
}

// resyncVideo has all pictures begin anew at once, rather than when the receiver has found out that what an outage took does not come any more.
func (d *downlink) resyncVideo(now time.Time) {
	for _, s := range d.slots {
		if s.open && s.kind == room.Video && s.currentLayer.Load() != none {
			d.dropQueued(s)
			s.resync()
			s.waitingSince = instantOf(now)
		}
	}
	d.p.downlinkIdle.wake()
}

// sendSenderReport sends a sender report of s: our time now, and the timestamp that a packet taken now would have.
func (d *downlink) sendSenderReport(s *slot, now time.Time) {
	from, _ := s.stream.Running()
	offset, last := s.stream.TimestampOffset()
	enc := from.encoding
	var r senderReport
	withLock(&enc.mu, func() { r = enc.report })
	if !r.valid || now.Sub(last) > 2*time.Second {
		return
	}
	s.reportedAt = instantOf(now)
	rtp := r.rtp + offset + rtpTicks(now.Sub(r.at), clockRate(s.kind))
	packets, octets := s.stream.Counts()
	d.rtcp = packet.AppendSR(d.rtcp[:0], s.ssrc, d.ntp(now), rtp, packets, octets, string(s.source.name.Endpoint()))
	if err := d.p.out.SendRTCP(d.rtcp); err != nil {
		d.counters.SendErrors++
	}
}

// ntp returns the time in sender reports. When somebody sets the machine's clock, sound and picture stay together.
func (d *downlink) ntp(now time.Time) uint64 {
	if d.ntpBase.IsZero() {
		d.ntpBase = now
	}
	return packet.NTP(d.ntpBase.Add(now.Sub(d.ntpBase)))
}

// rtpTicks returns d in ticks of an RTP clock.
func rtpTicks(d time.Duration, rate uint32) uint32 {
	return uint32(int64(d/time.Microsecond) * int64(rate) / 1e6)
}

// addSlot makes s known to the packet side.
func (d *downlink) addSlot(s *slot) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.slots = append(d.slots, s)
	d.bySSRC[s.ssrc] = s
}

// setSlotSource makes source, which may be nil, what s holds. s is closed and its next packet begins a segment.
func (d *downlink) setSlotSource(s *slot, src *source) {
	d.mu.Lock()
	defer d.mu.Unlock()
	s.source, s.open, s.needsKeyframe = src, false, false
	s.resync()
}

// closeSlot lets no more packets through s; its next packet begins a segment.
func (d *downlink) closeSlot(s *slot) {
	d.mu.Lock()
	defer d.mu.Unlock()
	s.open, s.needsKeyframe = false, false
	s.resync()
}

// openSlot lets packets through s, which is in its source's table, and reports whether it goes on within the stream that it was in.
func (d *downlink) openSlot(s *slot, now time.Time) (continues bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	s.open, s.waitingSince = true, instantOf(now)
	if s.needsReplay {
		s.needsReplay = false
		d.replayCache(s, now)
	}
	d.p.downlinkIdle.wake()
	_, continues = s.stream.Running()
	return continues
}

// removeSlot takes s, which is closed, away from the packet side.
func (d *downlink) removeSlot(s *slot) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.slots = slices.DeleteFunc(d.slots, func(o *slot) bool { return o == s })
	delete(d.bySSRC, s.ssrc)
}

// canSend reports whether the participant can be sent to.
func (d *downlink) canSend() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.connected && !d.frozen
}
