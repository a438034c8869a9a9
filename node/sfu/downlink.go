package sfu

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/allocate"
	"github.com/atoll-mesh/atoll/node/sfu/bwe"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
	"github.com/atoll-mesh/atoll/node/sfu/rewrite"
)

// downlink holds the state of everything that is sent to one participant.
type downlink struct {
	// The fields that every packet needs come first, so that they share CPU cache lines: they are cold when a packet
	// arrives.
	hints       downlinkHints
	p           *Participant
	mu          sync.Mutex
	connected   bool
	frozen      bool // the participant left or moved to another node; nothing more is sent
	limited     bool // a bandwidth limit applies, so video is allocated
	state       bwe.State
	jumped      bool // see Participant.MarkJumped
	nextTWCCSeq uint16
	packets     uint64 // forwarded packets
	octets      uint64 // forwarded bytes
	redundancy  redundancy
	audioCache  *audioCache // nil unless the receiver sends NACKs for audio
	pacer       pacer
	estimator   bwe.Estimator // BWE

	slots          []*slot
	bySSRC         map[uint32]*slot
	assumedBitrate bwe.Bitrate // limit set by the receiver, 0 for none
	allocator      allocate.Allocator
	allocatedAt    instant
	floor          pacingFloor
	nackedAt       instant
	keptAliveAt    instant
	haltedAt       instant // when video last stopped for lack of feedback
	outages        atomic.Uint32
	catchUp        catchUp
	rtxBudget      rtxBudget
	counters       Counters
	twccAt         instant               // of the last TWCC feedback
	reportMarks    map[uint32]reportMark // by SSRC; nil while TWCC feedback arrives

	ntpBase time.Time // wall-clock base of sender reports, which advance by the monotonic clock
	rtcp    []byte
	single  [1][]byte // scratch space for sendOne
}

// connect starts the downlink once the transport is up.
func (d *downlink) connect(now time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.connected {
		return
	}
	d.connected = true
	if d.p.settings.slowStart {
		d.estimator.SlowStart()
	}
	d.updatePacer(now)
	for _, s := range d.slots {
		s.waitingSince = instantOf(now)
	}
	if d.jumped {
		d.sendJumpPadding()
	}
}

// forward sends the packets that match mask through s. out is scratch space, which is returned for reuse. The caller holds d.mu.
func (d *downlink) forward(s *slot, mask layerMask, packets []inbound, out [][]byte) [][]byte {
	last := &packets[len(packets)-1] // the batch leaves when its last packet has arrived
	if d.videoHalted() && (s.kind == room.Video || d.state == bwe.NoRTCP && !d.keepAliveDue(last.at)) {
		return out
	}
	d.pacer.refill(last.at)
	if s.mayReplay && s.open {
		d.replayKeyframe(s, &packets[0])
	}
	for i := range packets {
		if mask&packets[i].layers == 0 {
			continue
		}
		b, h := d.rewritePacket(s, &packets[i]), &packets[i].header
		switch {
		case b == nil:
		case packets[i].late && s.hasRareKeyframes() && !d.p.inProcess:
			d.enqueueLate(s, b, h, last.at)
		case d.mustWait(s, h):
			d.enqueue(s, b, h, last.at)
		default:
			d.stampExtensions(b, h.TransportSeq, h.SendTime, last.absSendTime, last.at)
			if s.kind != room.Audio || !d.sendRedundantAudio(b, &packets[i], last.at) {
				out = append(out, b)
			}
		}
	}
	d.send(out...)
	clear(out)
	return out
}

// rewritePacket returns a copy of in with the slot's SSRC and numbering, or nil if the packet is not forwarded.
func (d *downlink) rewritePacket(s *slot, in *inbound) []byte {
	if !d.connected || d.frozen || !s.open || s.source != in.origin.encoding.source {
		return nil
	}
	if s.blocked {
		return nil
	}
	from, startsSegment, needed := s.classify(in)
	if needed && s.dropsTemporalLayer(in) {
		s.skipTemporalLayer(from, in)
		return nil
	}
	if in.layers&svcPacket != 0 && !in.late {
		skipped := in.relayExt.Skipped() // by an upstream node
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
			s.currentLayer.Store(running.layer)
			if d.limited && s.kind == room.Video && !in.late {
				d.discardBefore(s, m.Seq, in.at)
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
	if in.hasRelayExt {
		packet.DropRelayExtension(b)
	}
	return b
}

// fixMarker sets the marker bit in b, the rewritten copy of in, if it ends the frame at the receiver's spatial layer.
func (in *inbound) fixMarker(b []byte, from origin) {
	if in.layers&svcPacket != 0 && in.video.End && int32(in.video.SID) == from.layer {
		packet.SetMarker(b)
	}
}

// send hands finished packets to the transport.
func (d *downlink) send(packets ...[]byte) {
	if len(packets) == 0 {
		return
	}
	if err := d.p.out.SendRTP(packets...); err != nil {
		d.handleSendError(err)
	}
}

func (d *downlink) sendOne(b []byte) {
	d.single[0] = b
	d.send(d.single[:]...)
	d.single[0] = nil
}

// tick runs the allocation and the pacer, sends sender reports and requests the keyframes that slots wait for. It
// reports whether the next tick has work to do. No keyframe is requested from an idle source; its first packet wakes
// the tick.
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

// tickLocked is the part of tick that takes d.mu. It appends to requests and reports whether the next tick has work to do.
func (d *downlink) tickLocked(requests []keyframeNeed, now time.Time) (_ []keyframeNeed, busy bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.frozen {
		return nil, false
	}
	d.allocate(now)
	d.updatePacer(now)
	d.drainPacer(now)
	d.pacer.trim(now)
	for _, s := range d.slots {
		d.unblock(s, now)
		if !s.open || s.blocked {
			continue
		}
		if s.kind == room.Video && !d.videoHalted() {
			if n, ok := s.neededKeyframe(now); ok {
				requests = append(requests, n)
			}
		}
		if s.reportedAt.age(now) >= time.Second { // checked first because the stream is not in the CPU cache
			if _, running := s.stream.Running(); running {
				d.sendSenderReport(s, now)
			}
		}
	}
	return requests, d.limited && !d.p.settings.quiet.Load() || len(d.pacer.queue) > 0
}

// resyncVideo restarts all video at a keyframe after an outage, instead of waiting for the receiver to give up on the
// lost packets. Video with rare keyframes continues if the outage is repairable: its receiver NACKs what it has missed.
func (d *downlink) resyncVideo(repairable bool, now time.Time) {
	for _, s := range d.slots {
		if s.open && s.kind == room.Video && (!repairable || !s.hasRareKeyframes()) {
			d.restartAtKeyframe(s, now)
		}
	}
}

// addSlot registers s with the packet side.
func (d *downlink) addSlot(s *slot) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.slots = append(d.slots, s)
	d.bySSRC[s.ssrc] = s
}

// setSlotSource puts src, which may be nil, into s. The slot is closed and its next packet starts a new segment.
func (d *downlink) setSlotSource(s *slot, src *source) {
	d.mu.Lock()
	defer d.mu.Unlock()
	s.source, s.open, s.needsKeyframe = src, false, false
	d.pacer.drop(s)
	s.resync()
}

// closeSlot stops forwarding through s. Its next packet starts a new segment.
func (d *downlink) closeSlot(s *slot) {
	d.mu.Lock()
	defer d.mu.Unlock()
	s.open, s.needsKeyframe = false, false
	s.resync()
}

// openSlot starts forwarding through s, which must be in its source's forwarding table. It reports whether the slot
// continues its current segment.
func (d *downlink) openSlot(s *slot, now time.Time) (continues bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	s.open, s.waitingSince, s.mayReplay = true, instantOf(now), s.source.replaysKeyframes()
	if s.needsReplay {
		s.needsReplay = false
		d.replayCache(s, now)
	} else if s.kind == room.Audio {
		d.replayAudio(s, now)
	}
	d.p.downlinkIdle.wake()
	_, continues = s.stream.Running()
	return continues
}

// removeSlot unregisters a closed slot from the packet side.
func (d *downlink) removeSlot(s *slot) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.slots = slices.DeleteFunc(d.slots, func(o *slot) bool { return o == s })
	delete(d.bySSRC, s.ssrc)
	delete(d.reportMarks, s.ssrc)
	d.pacer.drop(s)
}

func (d *downlink) canSend() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.connected && !d.frozen
}
