package sfu

import (
	"cmp"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
	"github.com/atoll-mesh/atoll/node/sfu/reception"
	"github.com/atoll-mesh/atoll/node/sfu/rewrite"
)

const (
	maxLevels             = 64                     // audio levels kept between two ticks of the room
	relayedReportInterval = 900 * time.Millisecond // between two sender reports of an encoding that are passed on to other nodes
)

// incomingStream is what an SSRC of a sender means.
type incomingStream struct {
	encoding *encodingState
	rtx      bool
}

// levelSample is one audio level.
type levelSample struct {
	at    time.Time
	level uint8
}

// uplink is what one participant sends.
type uplink struct {
	p  *Participant
	mu sync.Mutex

	streams     map[uint32]incomingStream
	byName      map[room.SourceName]*source // of a Remote
	sources     []*source
	ingest      ingest
	offset      clockOffset
	levels      []levelSample // of who speaks: grows to mostLevels once
	voiceSource *source
	measuredAt  time.Time
	counters    Counters

	rtcp []byte
	lost []uint16
}

// ingest is where the packets of a participant come from: local or remote. Its methods are called under the lock of the uplink.
type ingest interface {
	// observeMark takes note of the mark of a packet of a video encoding.
	observeMark(enc *encodingState, m packet.RelayExtension, now time.Time)
	// deliversAllLayers reports whether every layer of a scalable stream comes that the sender makes.
	deliversAllLayers() bool
	// pliIntervals returns the least time between two requests for key frames, and after which one is sent again while somebody waits.
	pliIntervals() (minInterval, retryInterval time.Duration)
	// sendFeedback sends a compound that is about an encoding to where it comes from.
	sendFeedback(enc *encodingState, compound []byte) error
	// tick tells how the packets came. It reports whether something waits for the next.
	tick(now time.Time) (waiting bool)
}

// inbound is a packet on its way to the receivers.
type inbound struct {
	bytes       []byte
	copy        *[2048]byte // where bytes are, when they are a copy
	from        string      // the node that sent it; "" for a participant
	table       *forwardingTable
	header      packet.Header
	video       videoInfo
	mark        packet.RelayExtension
	marked      bool      // bytes may have the mark in them, which is not for participants
	keyframe    bool      // a key frame begins
	late        bool      // others that were sent after it came before
	layers      layerMask // that need it
	origin      origin
	rtp         rewrite.Packet
	at          time.Time
	absSendTime uint32 // at, as an abs-send-time
}

// barrier returns when every packet that was being taken in has been.
func (u *uplink) barrier() {
	u.mu.Lock()
	defer u.mu.Unlock()
}

// accept takes in the packet b of l, whose header and, from another node, mark are in in, and reports whether it goes anywhere.
func (u *uplink) accept(enc *encodingState, c Codec, b []byte, now time.Time, in *inbound, recovered bool) bool {
	h := &in.header
	verdict := u.recordArrival(enc, h, in.mark, now, recovered)
	if verdict == reception.Duplicate || verdict == reception.Probation {
		return false
	}
	src := enc.source
	key := false
	if src.kind == room.Video && !h.PaddingOnly() {
		var dependency packet.Dependency
		if c != AV1 {
			if c == VP8 { // browsers that send one leave the layers out of VP8's own descriptor
				h.Dependency(b, &dependency, enc.structure.Load())
			}
			h.DropDependency(b)
		}
		err := in.video.parse(c, b, h, h.Payload, enc.structure.Load())
		in.video.TID = max(in.video.TID, dependency.TID)
		switch {
		case in.mark.Present():
			if err != nil {
				in.video = videoInfo{}
			}
			key, in.video.TID = in.mark.Keyframe(), in.mark.Temporal()
		case err != nil:
			u.counters.Malformed++
			return false
		default:
			key = enc.startsKeyframe(h, &in.video)
		}
		if enc.interrupted && verdict == reception.Late { // the packets that overtook a late keyframe are gone
			return false
		}
		if !enc.acceptCodec(c, h.Seq, key) {
			return false
		}
		u.ingest.observeMark(enc, in.mark, now)
		if key {
			enc.observeKeyframe(&in.video, dependency.Structure)
		}
		src.observePacket(enc, &in.video, key, now)
	}
	layerSet := src.layerSet.Load()
	in.layers = layerSet.layersNeeding(enc, h, &in.video)
	for i := range layerSet.count {
		if in.layers.has(i) {
			src.octets[i] += len(b) + packetOverheadBytes
		}
	}
	if src.kind == room.Video && !src.forwardsAny(in.layers) {
		return false
	}
	in.rtp = in.video.rewriteInput(h)
	level, hasLevel := uint8(0), false
	if src.kind == room.Audio {
		if level, hasLevel = in.mark.Level(); !hasLevel {
			level, hasLevel = h.Level(b)
		}
		if hasLevel {
			u.recordLevel(src, level, now)
		}
	}
	t := src.table.Load()
	in.table = t
	if t.empty() {
		return false
	}
	if len(t.subscriptions) > 0 && !in.marked {
		in.mark = enc.relayMark(h.Seq, key, &in.video.Descriptor)
		if hasLevel {
			in.mark = in.mark.WithLevel(level)
		}
	}
	if src.caches(enc) {
		enc.cachePacket(h.Seq, b, in.mark, in.marked, now)
	}
	in.bytes, in.at = b, now
	in.absSendTime = packet.SendTime(now)
	in.origin = origin{enc, enc.generation, int32(enc.index)}
	in.keyframe, in.late = key, verdict == reception.Late
	return true
}

// recordArrival counts the packet and says whether it was seen before.
func (u *uplink) recordArrival(enc *encodingState, h *packet.Header, m packet.RelayExtension, now time.Time, recovered bool) reception.Verdict {
	started, before, skipped := enc.stats.Started(), enc.stats.Highest(), 0
	if enc.source.kind == room.Video {
		skipped = m.Skipped()
	}
	var verdict reception.Verdict
	if m.Present() {
		verdict = enc.stats.ReceiveExtended(m.Extended(h.Seq), h.TS, now)
	} else {
		verdict = enc.stats.Receive(h.Seq, h.TS, now, recovered)
	}
	switch verdict {
	case reception.Newest:
		enc.advanceExtendedSeq(started, h.Seq-before, now)
		if enc.source.kind == room.Audio && m.Resumes() {
			enc.restart() // receivers would take the gap for loss
		}
		if started && enc.source.kind == room.Video && enc.source.caches(enc) && !enc.interrupted && !enc.trackGap(before, h.Seq-uint16(skipped), recovered, now) {
			enc.keyframePending = true
		}
	case reception.Late:
		enc.missing.OnLate(h.Seq)
	case reception.Restarted:
		enc.advanceExtendedSeq(false, 0, now)
		enc.restart()
	case reception.Duplicate, reception.Probation:
		u.counters.Duplicates++
		return verdict
	}
	if recovered {
		u.counters.Recovered++
	} else {
		enc.lastOriginal = now
	}
	enc.lastPacket = now
	return verdict
}

// An outage takes so many packets at least, and lasts so long.
const (
	outageMinPackets  = 8
	outageMinDuration = 500 * time.Millisecond
)

// trackGap takes note that seq came after before, and reports whether asking for what is missing between them makes sense. After an outage it does not,
// and clients begin with old packets, to find out what the line carries. Who saw these pictures so late would see all others late.
func (enc *encodingState) trackGap(before, seq uint16, recovered bool, now time.Time) bool {
	staleProbe := recovered && enc.hasFrameEnd && enc.frameEndSeq == before // what completes a picture is welcome
	if gap := int16(seq-before) - 1; now.Sub(enc.lastOriginal) >= outageMinDuration && (gap >= outageMinPackets || staleProbe) {
		enc.interrupted = true
		return false
	}
	return enc.missing.OnNewest(before, seq, now)
}

// observeKeyframe takes note of the first packet of a key frame of l.
func (enc *encodingState) observeKeyframe(v *videoInfo, structure *packet.Structure) {
	if h := v.Height(); h > 0 {
		enc.height = h
	}
	if s := cmp.Or(v.dependency.Structure, structure); s != nil {
		enc.structure.Store(s)
	}
	enc.keyframePending = false
}

// recordLevel keeps a level for the room's next tick.
func (u *uplink) recordLevel(s *source, v uint8, now time.Time) {
	u.voiceSource = s
	if len(u.levels) == maxLevels {
		copy(u.levels, u.levels[1:])
		u.levels = u.levels[:maxLevels-1]
	}
	u.levels = append(u.levels, levelSample{now, v})
}

// tick asks for what is missing, tells how packets came, and lets go of what is old. It reports whether something is left to do.
func (u *uplink) tick(now time.Time) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.sendRepairRequests(now)
	waiting := u.ingest.tick(now)
	elapsed := now.Sub(u.measuredAt)
	measure := elapsed >= time.Second
	if measure {
		u.measuredAt = now
	}
	for _, s := range u.sources {
		if measure {
			s.measureBitrates(now, elapsed)
		}
		for _, enc := range s.encodings {
			if measure && !enc.lastPacket.IsZero() && now.Sub(enc.lastPacket) > idleTimeout {
				enc.releaseCache()
			}
			waiting = waiting || enc.keyframePending || enc.missing.HasMissing()
		}
	}
	return waiting
}

// sendFeedback sends the compound in u.rtcp, which is about l.
func (u *uplink) sendFeedback(enc *encodingState) {
	if err := u.ingest.sendFeedback(enc, u.rtcp); err != nil {
		u.counters.SendErrors++
	}
}

// recordSenderReport takes the sender's clock from one of its reports. It returns the encoding that the report is about, when
// it is one that other nodes are to get it of.
func (u *uplink) recordSenderReport(ssrc uint32, ntp uint64, rtp uint32, now time.Time) (*encodingState, *forwardingTable) {
	u.mu.Lock()
	defer u.mu.Unlock()
	s, ok := u.streams[ssrc]
	if !ok || s.rtx {
		return nil, nil
	}
	s.encoding.stats.OnSenderReport(packet.ShortNTP(ntp), now)
	at := u.offset.toLocal(packet.FromNTP(ntp), now)
	withLock(&s.encoding.mu, func() { s.encoding.report = senderReport{at: at, rtp: rtp, valid: true} })
	t := s.encoding.source.table.Load()
	if len(t.subscriptions) == 0 || now.Sub(s.encoding.reportRelayedAt) < relayedReportInterval {
		return nil, nil
	}
	s.encoding.reportRelayedAt = now
	return s.encoding, t
}

// clockOffset is what must be added to a sender's clock to get ours. All streams of a sender share it.
type clockOffset struct {
	offset time.Duration
	known  bool
}

// toLocal returns the time that the sender's time theirs was at, of a report that arrived at now. The report that was the
// quickest counts; slower ones pull only slowly, for clocks that drift.
func (c *clockOffset) toLocal(senderTime, now time.Time) time.Time {
	sample := now.Sub(senderTime)
	switch d := sample - c.offset; {
	case !c.known || d < 0 || d > 5*time.Second:
		c.offset, c.known = sample, true
	default:
		c.offset += d / 32
	}
	return senderTime.Add(c.offset)
}
