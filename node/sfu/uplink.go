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
	maxLevels             = 64                     // audio levels buffered between two ticks of the room
	relayedReportInterval = 900 * time.Millisecond // minimum between relayed sender reports of one encoding
)

// incomingStream is what one of a sender's SSRCs carries.
type incomingStream struct {
	encoding *encodingState
	rtx      bool
}

// levelSample is one audio level and its arrival time.
type levelSample struct {
	at    time.Time
	level uint8
}

// uplink holds the state of everything that one participant sends.
type uplink struct {
	p  *Participant
	mu sync.Mutex

	streams     map[uint32]incomingStream
	byName      map[room.SourceName]*source // used for a Remote
	sources     []*source
	ingest      ingest
	offset      clockOffset
	levels      []levelSample // grows once, up to maxLevels
	lastLevel   uint8         // the last that the room has taken from levels
	voiceSource *source
	measuredAt  time.Time
	counters    Counters

	rtcp []byte
	lost []uint16
}

// ingest is where a participant's packets come from: its client or an upstream node. Its methods are called under the
// uplink's lock.
type ingest interface {
	// deliversAllLayers reports whether every SVC layer that the sender produces arrives here.
	deliversAllLayers() bool
	// pliIntervals returns the minimum time between two keyframe requests, and the time after which one is repeated
	// while a receiver waits.
	pliIntervals() (minInterval, retryInterval time.Duration)
	// sendFeedback sends a compound RTCP packet about an encoding to where the encoding comes from.
	sendFeedback(enc *encodingState, compound []byte) error
	// scheduleRepair makes sure of a tick within 20 ms.
	scheduleRepair()
	// tick sends periodic feedback. It reports whether the next tick has work to do.
	tick(now time.Time) (waiting bool)
}

// inbound is a received packet on its way to the receivers.
type inbound struct {
	bytes       []byte
	copy        *[2048]byte // backs bytes while the packet is batched
	from        string      // the node that sent it, or "" for a client
	table       *forwardingTable
	header      packet.Header
	video       videoInfo
	relayExt    packet.RelayExtension
	hasRelayExt bool      // bytes may contain the relay header extension, which clients must not get
	keyframe    bool      // the packet starts a keyframe
	late        bool      // later packets arrived before it
	level       uint8     // of audio
	layers      layerMask // layers that need it
	origin      origin
	rtp         rewrite.Packet
	at          time.Time
	absSendTime uint32 // at, in abs-send-time format
}

// barrier returns once every packet that was being received has been cached.
func (u *uplink) barrier() {
	u.mu.Lock()
	defer u.mu.Unlock()
}

// accept processes packet b of enc and reports whether it is to be forwarded. in already holds the header and, for a
// relayed packet, the relay header extension.
func (u *uplink) accept(enc *encodingState, c Codec, b []byte, now time.Time, in *inbound, recovered bool) bool {
	h := &in.header
	if enc.source.kind == room.Audio {
		u.skipUpstreamSilence(enc, in.relayExt, h.Seq, now)
		recovered = u.answersNACK(enc.missing.OnLate(h.Seq), now)
	}
	started, previous := enc.stats.Started(), enc.stats.Highest()
	verdict := u.recordArrival(enc, h, in.relayExt, now, recovered)
	if verdict == reception.Duplicate || verdict == reception.Probation {
		return false
	}
	src := enc.source
	in.late = verdict == reception.Late
	if src.kind == room.Audio {
		forward := u.acceptAudio(enc, b, now, in)
		if started && verdict == reception.Newest {
			u.requestAudio(enc, previous, h.Seq, now)
		}
		return forward
	}
	key := false
	if !h.PaddingOnly() {
		var dependency packet.Dependency
		if c != AV1 {
			if c == VP8 { // browsers that send a dependency descriptor omit the layers from the VP8 descriptor
				h.Dependency(b, &dependency, enc.structure.Load())
			}
			h.DropDependency(b)
		}
		err := in.video.parse(c, b, h, h.Payload, enc.structure.Load())
		in.video.TID = max(in.video.TID, dependency.TID)
		switch {
		case in.relayExt.Present():
			if err != nil {
				in.video = videoInfo{}
			}
			key, in.video.TID = in.relayExt.Keyframe(), in.relayExt.Temporal()
		case err != nil:
			u.counters.Malformed++
			return false
		default:
			key = enc.startsKeyframe(h, &in.video)
		}
		if !enc.acceptFrame(c, h, key, verdict == reception.Late, now) {
			return false
		}
		if key {
			enc.observeKeyframe(&in.video, dependency.Structure, now)
		}
		src.observePacket(enc, &in.video, key, now)
	}
	layerSet := src.layerSet.Load()
	in.layers = layerSet.layersNeeding(enc, h, &in.video)
	if key {
		src.keyframed |= in.layers
	}
	catchingUp := in.late && src.rareKeyframes // an outage does not make the video dearer
	for i := range layerSet.count {
		if in.layers.has(i) && !catchingUp && (!layerSet.scalable || layerSet.encodings[i].Active) { // a stopped layer still needs the lower ones
			src.octets[i] += len(b) + packetOverheadBytes
		}
	}
	kept := src.replaysKeyframes()
	if kept {
		enc.keep(b, key, in, now)
	}
	if !src.forwardsAny(in.layers) {
		return false
	}
	t := src.table.Load()
	in.table = t
	if t.empty() {
		return false
	}
	if len(t.subscriptions) > 0 && !in.hasRelayExt {
		in.relayExt = enc.relayExtension(h.Seq, key, &in.video.Descriptor)
	}
	if !kept && src.caches(enc) {
		enc.cachePacket(h.Seq, b, in.relayExt, in.hasRelayExt, now)
	}
	in.keyframe = key
	in.complete(enc, b, now)
	return true
}

// complete fills in what the fan-out needs of any packet.
func (in *inbound) complete(enc *encodingState, b []byte, now time.Time) {
	in.rtp = in.video.rewriteInput(&in.header)
	in.bytes, in.at = b, now
	in.absSendTime = packet.SendTime(now)
	in.origin = origin{enc, enc.generation, int32(enc.index)}
}

// recordArrival updates the reception statistics and classifies the packet as new, late, duplicate or a restart.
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
		if !started {
			before = h.Seq - 1
		}
		u.countNewest(h.Seq-before, recovered)
		enc.advanceExtendedSeq(started, h.Seq-before, now)
		if started && enc.source.kind == room.Video && enc.source.caches(enc) && !enc.interrupted && !enc.trackGap(before, h.Seq-uint16(skipped), recovered, now) {
			enc.keyframePending = true
		}
	case reception.Late:
		requestedSince := enc.missing.OnLate(h.Seq)
		u.countLate(recovered || u.answersNACK(requestedSince, now))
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

// A gap counts as an outage if it reaches both of these limits.
const (
	outageMinPackets  = 8
	outageMinDuration = 500 * time.Millisecond
)

// trackGap records that seq followed before, and reports whether the packets in between are worth a NACK. After an
// outage they are not. Clients then probe their uplink with old packets, and a receiver that played those frames late
// would play all later ones late too. A sender with rare keyframes is asked for both the packets and a keyframe.
func (enc *encodingState) trackGap(before, seq uint16, recovered bool, now time.Time) bool {
	staleProbe := recovered && enc.hasFrameEnd && enc.frameEndSeq == before // a packet that completes a frame is still useful
	if gap := int16(seq-before) - 1; now.Sub(enc.lastOriginal) >= outageMinDuration && (gap >= outageMinPackets || staleProbe) {
		if !enc.source.rareKeyframes {
			enc.interrupted = true
			return false
		}
		enc.keyframePending = true
	}
	return enc.missing.OnNewest(before, seq, now)
}

// observeKeyframe handles the first packet of a keyframe.
func (enc *encodingState) observeKeyframe(v *videoInfo, structure *packet.Structure, now time.Time) {
	if h := v.Height(); h > 0 {
		enc.height = h
	}
	if s := cmp.Or(v.dependency.Structure, structure); s != nil {
		enc.structure.Store(s)
	}
	enc.keyframePending, enc.repeatPLIAt, enc.lastKeyframe = false, 0, instantOf(now)
}

// recordLevel buffers an audio level for the room's next tick.
func (u *uplink) recordLevel(s *source, v uint8, now time.Time) {
	u.voiceSource = s
	if s.gate.slotless && u.lastLevel == 0 && v > 0 && !u.p.aside.Load() { // it is unmuted, and needs a slot
		u.p.settings.activity.notePacket(now)
	}
	if len(u.levels) == maxLevels {
		copy(u.levels, u.levels[1:])
		u.levels = u.levels[:maxLevels-1]
	}
	u.levels = append(u.levels, levelSample{now, v})
}

// tick sends repair requests and feedback, measures bitrates and frees idle caches. It reports whether the next tick
// has work to do.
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
			s.expireAudioCache(now)
		}
		for _, enc := range s.encodings {
			if measure && !enc.lastPacket.IsZero() && now.Sub(enc.lastPacket) > idleTimeout {
				enc.releaseCache()
			}
			waiting = waiting || enc.keyframePending || enc.repeatPLIAt != 0 || enc.missing.HasMissing()
			u.scheduleRepair(enc, now)
		}
	}
	return waiting
}

// sendFeedback sends the compound packet in u.rtcp, which is about enc.
func (u *uplink) sendFeedback(enc *encodingState) {
	if err := u.ingest.sendFeedback(enc, u.rtcp); err != nil {
		u.counters.SendErrors++
	}
}
