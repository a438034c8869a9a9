package sfu

import (
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
	"github.com/atoll-mesh/atoll/node/sfu/reception"
)

const (
	// hangover is how long audio is still forwarded after its last audible packet. It spans the pauses within speech.
	hangover = 2 * time.Second

	// audioIdleTimeout exceeds the 400 ms between the packets of Opus DTX.
	audioIdleTimeout = 500 * time.Millisecond

	// minDTXPause exceeds the longest packet. Speech may begin with any packet after such a pause.
	minDTXPause = 150 * time.Millisecond

	// unmeasuredLevel is 0 dBov, which no real signal sustains. Senders that leave the extension's byte zero report it.
	unmeasuredLevel = 127

	// maxAudioReorder is how many packets may overtake one that is still forwarded.
	maxAudioReorder = 64

	// longSilence is shorter than the time in which any audio stream uses half of its sequence numbers.
	longSilence = time.Minute
)

// audioGate decides, once per packet, whether a microphone is forwarded. A talkspurt is an unbroken run of forwarded
// packets. The owner's up.mu guards the fields that are not atomic.
type audioGate struct {
	lastAudible instant
	lastPassed  instant
	newestSeq   uint16 // of the packets that passed
	start       uint16 // first sequence number of the current talkspurt or, while paused, of the next
	paused      bool   // packets were omitted since the last one passed
	marking     bool   // the talkspurt is young enough for its packets to say where it started
	unmeasured  bool   // the last packet had no usable level
	slotless    bool   // the room has more microphones than slots
	meter       peakMeter

	prerollSince atomic.Int64 // an instant: the start of the last talkspurt while slotless
	loudness     atomic.Int32 // the meter's last reading
	// entryLevel is the level at which an outranked microphone is forwarded again. It is 0 if it is not outranked.
	entryLevel atomic.Int32
}

// admit reports whether a packet that is newer than all others passes.
func (g *audioGate) admit(seq uint16, level uint8, measured bool, now time.Time) bool {
	g.unmeasured = !measured
	if !measured {
		level = typicalSpeechLevel
	}
	if level >= voiceActivityLevel {
		g.lastAudible = instantOf(now)
		g.meter.observe(level, now)
	}
	if entry := g.entryLevel.Load(); g.lastAudible.age(now) >= hangover || measured && int32(level) < entry {
		g.pause(seq + 1)
		return false
	}
	g.entryLevel.Store(0)
	g.loudness.Store(g.meter.read(now))
	if g.paused {
		g.paused, g.marking = false, true
		if seq-g.start > packet.MaxTalkspurtOffset { // an outage during the silence
			g.start = seq
		}
		if g.slotless {
			g.prerollSince.Store(int64(instantOf(now)))
		}
	}
	g.marking = g.marking && seq-g.start <= packet.MaxTalkspurtOffset
	g.newestSeq, g.lastPassed = seq, instantOf(now)
	return true
}

// admitLate reports whether a packet that was overtaken passes. It does if receivers have a number reserved for it.
func (g *audioGate) admitLate(seq uint16, now time.Time) bool {
	behind := g.newestSeq - seq
	if g.marking && !g.paused && behind > g.newestSeq-g.start {
		return false
	}
	return behind <= maxAudioReorder && g.lastPassed.age(now) < hangover
}

// pause records that the packets before next are omitted.
func (g *audioGate) pause(next uint16) { g.paused, g.start = true, next }

// mark returns m with the position of packet seq in its talkspurt, if that has just started.
func (g *audioGate) mark(m packet.RelayExtension, seq uint16) packet.RelayExtension {
	if offset := seq - g.start; g.marking && offset <= packet.MaxTalkspurtOffset {
		return m.WithTalkspurtOffset(offset)
	}
	return m
}

// flowing reports whether packets are being forwarded.
func (g *audioGate) flowing(now time.Time) bool {
	return !g.paused && g.lastPassed.age(now) < audioIdleTimeout
}

// acceptAudio is the part of accept that is specific to audio.
func (u *uplink) acceptAudio(enc *encodingState, b []byte, now time.Time, in *inbound) bool {
	src, h := enc.source, &in.header
	g := src.gate
	level, hasLevel := in.relayExt.Level()
	if !hasLevel {
		level, hasLevel = h.Level(b)
	}
	if hasLevel && !in.late {
		u.recordLevel(src, level, now)
	}
	if !hasLevel && h.PaddingOnly() {
		level = 0
	}
	in.level = level
	measured := hasLevel && level != unmeasuredLevel || h.PaddingOnly()
	resumes := g.paused || g.lastPassed.age(now) >= minDTXPause
	var admitted bool
	if in.late {
		admitted = g.admitLate(h.Seq, now)
	} else {
		admitted = g.admit(h.Seq, level, measured, now)
	}
	if !admitted {
		return false
	}
	u.p.settings.activity.notePacket(now)
	in.table = src.table.Load()
	in.layers = layerMask(0).with(0)
	src.countAudio(len(b), resumes && !in.late && !h.PaddingOnly(), now)
	prerolling := g.prerolling(now)
	if in.table.empty() && !prerolling {
		return false
	}
	if (len(in.table.subscriptions) > 0 || prerolling) && !in.hasRelayExt {
		in.relayExt = enc.relayExtension(h.Seq, false, &in.video.Descriptor)
		if hasLevel {
			in.relayExt = in.relayExt.WithLevel(level)
		}
	}
	in.complete(enc, b, now)
	in.relayExt = g.mark(in.relayExt, h.Seq)
	if in.hasRelayExt {
		packet.SetRelayExtension(b, in.relayExt)
	}
	if src.caches(enc) || prerolling {
		enc.cachePacket(h.Seq, b, in.relayExt, in.hasRelayExt, now)
	}
	return true
}

// countAudio adds a forwarded packet to the source's bitrate. At the start of a talkspurt the bitrate is extrapolated
// from that packet, so that the allocators need not wait for a measurement.
func (s *source) countAudio(size int, starts bool, now time.Time) {
	size += packetOverheadBytes
	s.octets[0] += size
	if starts {
		unmeasured := min(now.Sub(s.owner.up.measuredAt), 3*time.Second) // a quiet room measures less often
		s.octets[0] = max(s.octets[0], size*int(unmeasured/audioPacketInterval))
		s.bitrates[0].Store(max(s.bitrates[0].Load(), int32(8*size*int(time.Second/audioPacketInterval))))
	}
}

// skipUpstreamSilence advances the stream past the packets that an upstream node omitted before packet seq, so that
// they do not count as lost.
func (u *uplink) skipUpstreamSilence(enc *encodingState, m packet.RelayExtension, seq uint16, now time.Time) {
	offset, marked := m.TalkspurtOffset()
	if !marked {
		if g := enc.source.gate; g.paused && !enc.stats.Started() {
			g.pause(seq)
		}
		return
	}
	if enc.stats.Started() {
		last := m.Extended(seq) - uint64(offset) - 1
		omitted := int64((last-enc.stats.Extended())<<24) >> 24
		if omitted <= 0 {
			return
		}
		if omitted < 1<<16-packet.MaxTalkspurtOffset { // otherwise the sender may have restarted
			enc.stats.Resume(last, now)
			enc.extendedSeq = enc.stats.Extended()
		}
	}
	enc.source.gate.pause(seq - offset)
	u.recordLevel(enc.source, voiceActivityLevel-1, now) // speaker detection needs a noise floor below the speech
}

// skipSilence closes the gap in the outgoing sequence numbers before a talkspurt.
func (s *slot) skipSilence(in *inbound) {
	last, running := s.stream.LastSourceSeq()
	if !running {
		return
	}
	offset, marked := in.relayExt.TalkspurtOffset()
	start := in.header.Seq - offset
	// After a hand-over, the previous node may already have sent more of the talkspurt than has arrived here.
	starts := marked && last+1-start > maxHandoverGap
	if _, sentAt := s.stream.TimestampOffset(); starts || in.at.Sub(sentAt) > longSilence {
		s.stream.SkipTo(in.origin, start)
	}
}

// forgetIdleAudio drops the position of a microphone that moves here while it is silent. The sender's numbers may have
// advanced by any amount since its last packet arrived.
func (s *source) forgetIdleAudio(now time.Time) {
	for _, enc := range s.encodings {
		if s.kind == room.Audio && enc.stats.Started() && now.Sub(enc.lastPacket) >= audioIdleTimeout {
			s.gate.pause(enc.stats.Highest() + 1)
			enc.stats = reception.NewStream(clockRate(s.kind))
		}
	}
}

// resume continues the gate of a microphone from its state at the previous node.
func (g *audioGate) resume(at session.Layer, now time.Time) {
	switch {
	case g.flowing(now):
	case at.Current:
		g.paused, g.newestSeq, g.lastAudible, g.lastPassed = false, uint16(at.Extended), instantOf(now), instantOf(now)
	default:
		g.pause(uint16(at.Extended) + 1)
	}
}
