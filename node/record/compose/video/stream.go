// Package video assembles the RTP packets of a camera or screen into frames of VP8, H.264 or AV1. It is an engine. VP8 goes to players as it
// is, so those frames are checked (package vp8).
//
// A [Stream] hands out a keyframe and then every frame that follows it, until one is incomplete or malformed. Then it
// skips to the next keyframe. It waits 2.5 s for a missing packet, but wants a keyframe much sooner, so that one is
// there if the packet never comes: after 250 ms, or up to 1 s if repairs have lately taken that long. A keyframe costs
// everybody who watches the source.
package video

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/media/jitter"
	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/vp8"
	"github.com/atoll-mesh/atoll/node/record/webm"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const (
	clockRate = 90000

	maxRepair        = 2500 * time.Millisecond
	minRepairTimeout = 250 * time.Millisecond
	maxRepairTimeout = time.Second
	// minCodecInterval is there because every change of the codec costs an export a process.
	minCodecInterval = 2 * time.Second
	idleTimeout      = 1500 * time.Millisecond

	// Packets and frames are each limited to 3 s of about 20 Mbit/s.
	maxBytes   = 8 << 20
	maxPackets = 8192
	maxFrames  = 512
)

// Frame is a frame. Its arrival is that of its first packet.
type Frame struct {
	jitter.Stamp
	Codec    bitstream.Codec
	Data     []byte
	Keyframe bool
}

// Stream is one video source, for as long as it stays in one slot.
type Stream struct {
	packets jitter.Buffer[fragment]
	clock   jitter.Clock
	checker vp8.Checker

	partial       partial
	lastPicture   int
	synced        bool // the packets that are popped continue a keyframe
	playing       bool // and that keyframe was good
	playingCodec  bitstream.Codec
	nextCodecAt   time.Duration
	parameterSets []byte // of the last H.264 keyframe that had any

	frames []Frame
	bytes  int

	receiving     bitstream.Codec // of the last packet; None for one that is not recorded
	closed        bool
	lastPacket    time.Duration
	lastKeyframe  time.Duration // the arrival of its first packet
	brokenAt      time.Duration // when playing ended
	repairTimeout time.Duration
}

// NewStream returns a stream that waits for its first keyframe.
func NewStream() *Stream {
	return &Stream{
		packets:       jitter.Buffer[fragment]{MaxPackets: maxPackets, MaxBytes: maxBytes},
		clock:         jitter.Clock{Rate: clockRate},
		repairTimeout: minRepairTimeout,
	}
}

// Push adds the RTP packet b, whose header is h.
func (s *Stream) Push(now time.Duration, h *packet.Header, b []byte) {
	p := jitter.Packet[fragment]{Stamp: jitter.Stamp{Timestamp: h.TS, Arrival: now}}
	if !h.PaddingOnly() {
		s.receiving = codecOf(h.PayloadType)
		if s.receiving == bitstream.None {
			s.lose(now)
			return
		}
		var err error
		if p.Payload, p.Info, err = parseFragment(s.receiving, s.parameterSets != nil, h, b); err != nil {
			return
		}
	}
	waiting := s.packets.Packets()
	blockedSince, blocked := now, s.synced && len(waiting) > 0
	if blocked {
		blockedSince = waiting[0].Arrival
	}
	if !s.packets.Push(h.Seq, p) {
		return
	}
	s.lastPacket = now
	if p.Info.keyframe {
		s.lastKeyframe = now
	}
	if blocked && !s.packets.GapBefore(0) {
		s.repairTimeout = min(max(minRepairTimeout, s.repairTimeout*15/16, (now-blockedSince)*5/4), maxRepairTimeout)
	}
	if s.synced || p.Info.keyframe {
		s.assemble(now)
	}
}

// Codec returns the codec of the last packet.
func (s *Stream) Codec() bitstream.Codec { return s.receiving }

// Report adds a sender report.
func (s *Stream) Report(at time.Duration, timestamp uint32) { s.clock.Report(at, timestamp) }

// Close says that no more packets come, so that none is waited for.
func (s *Stream) Close(now time.Duration) {
	if !s.closed {
		s.closed = true
		s.Expire(now)
		s.lose(now)
	}
}

// Discard drops the buffered media.
func (s *Stream) Discard() {
	s.frames = nil
	s.bytes = 0
}

// Done reports whether the stream is closed and has played out.
func (s *Stream) Done() bool { return s.closed && len(s.frames) == 0 }

// Expire gives up on packets that have been missing for too long.
func (s *Stream) Expire(now time.Duration) {
	overdue := func(p jitter.Packet[fragment]) bool { return s.closed || now-p.Arrival >= maxRepair }
	for slices.ContainsFunc(s.packets.Packets(), overdue) {
		if !s.synced {
			s.packets.Pop()
		}
		s.lose(now)
		s.assemble(now)
	}
}

func (s *Stream) lose(now time.Duration) {
	if s.playing {
		s.brokenAt = now
	}
	s.synced = false
	s.playing = false
	s.partial = partial{}
}

// assemble takes packets up to the first that is missing.
func (s *Stream) assemble(now time.Duration) {
	for len(s.packets.Packets()) > 0 {
		if !s.synced {
			// Without a keyframe the packets stay: they may belong to one whose start is late.
			i := slices.IndexFunc(s.packets.Packets(), func(p jitter.Packet[fragment]) bool { return p.Info.keyframe })
			if i < 0 {
				return
			}
			for range i {
				s.packets.Pop()
			}
			s.synced = true
		} else if s.packets.GapBefore(0) && !s.onlyPaddingMissing() {
			return
		}
		if p := s.packets.Pop(); len(p.Payload) > 0 && !s.add(now, p) {
			s.lose(now)
		}
	}
}

func (s *Stream) onlyPaddingMissing() bool {
	next := s.packets.Packets()[0].Info
	isNextPicture := s.lastPicture >= 0 && next.picture == (s.lastPicture+1)&0x7fff
	return !s.partial.begun() && next.start && isNextPicture
}

// add appends a packet to the frame that is being assembled. It reports false if a frame is lost.
func (s *Stream) add(now time.Duration, p jitter.Packet[fragment]) bool {
	if s.partial.endsBefore(p) && !s.finish(now) {
		return false
	}
	whole, ok := s.partial.add(p)
	if !whole || !ok {
		return ok
	}
	s.lastPicture = p.Info.picture
	return s.finish(now)
}

// extendsLastFrame reports whether f is another H.264 slice of the last frame, and fits into it.
func (s *Stream) extendsLastFrame(f *Frame) bool {
	if f.Codec != bitstream.H264 || len(s.frames) == 0 {
		return false
	}
	last := &s.frames[len(s.frames)-1]
	return last.Timestamp == f.Timestamp && len(last.Data)+len(f.Data) <= webm.MaxFrameSize
}

// finish takes the frame that has been assembled. It reports false if that is lost.
func (s *Stream) finish(now time.Duration) bool {
	f := s.partial.Frame
	s.partial = partial{}
	follows := s.playing && f.Codec == s.playingCodec
	decodable := f.Keyframe || follows
	full := len(s.frames) >= maxFrames || s.bytes+len(f.Data) > maxBytes
	if !decodable || full || !s.admits(now, &f) {
		return false
	}
	if follows && s.extendsLastFrame(&f) {
		last := &s.frames[len(s.frames)-1]
		last.Data = append(last.Data, f.Data...) // every slice has a marker
	} else {
		s.frames = append(s.frames, f)
	}
	s.bytes += len(f.Data)
	s.playing = true
	s.playingCodec = f.Codec
	return true
}

// admits checks a frame, and gives a keyframe the parameter sets that it lacks.
func (s *Stream) admits(now time.Duration, f *Frame) bool {
	if f.Codec == bitstream.VP8 {
		return s.checker.Check(now, f.Data) == nil
	}
	if f.Codec != s.playingCodec {
		if now < s.nextCodecAt {
			return false
		}
		s.nextCodecAt = now + minCodecInterval
	}
	if f.Codec == bitstream.H264 && f.Keyframe {
		if sets := bitstream.ParameterSets(f.Data); sets != nil {
			s.parameterSets = sets
		} else {
			f.Data = slices.Concat(s.parameterSets, f.Data)
		}
	}
	return len(f.Data) <= webm.MaxFrameSize
}

// Pop returns the next frame and its time of capture, if that is not after until.
func (s *Stream) Pop(until time.Duration) (f Frame, at time.Duration, ok bool) {
	if len(s.frames) == 0 {
		return Frame{}, 0, false
	}
	at = jitter.CaptureTime(&s.clock, s.frames)
	if at > until {
		return Frame{}, 0, false
	}
	f, s.frames[0] = s.frames[0], Frame{}
	s.frames = s.frames[1:]
	s.bytes -= len(f.Data)
	return f, at, true
}

// Stalled returns since when the stream has had nothing to show, if it has no frames left. A screen that is merely
// quiet still shows its last frame.
func (s *Stream) Stalled(screen bool) (since time.Duration, ok bool) {
	switch {
	case len(s.frames) > 0:
		return 0, false
	case !s.playing:
		return s.brokenAt, true
	}
	return s.lastPacket, !screen
}

// WantsKeyframe reports whether the sender should be asked for a keyframe: none has arrived after since, or what follows
// the last is not going to decode. A camera that is idle resumes with a keyframe anyway.
func (s *Stream) WantsKeyframe(now, since time.Duration, screen bool) bool {
	isIdleCamera := !screen && now-s.lastPacket > idleTimeout
	if s.receiving == bitstream.None || s.closed || isIdleCamera {
		return false
	}
	if !s.synced || s.lastKeyframe < since {
		return true
	}
	// Only what is missing after the last keyframe counts, and it has been missed since any later packet arrived.
	waiting := s.packets.Packets()
	oldest, missedSince := now, now
	for i := len(waiting) - 1; i >= 0 && !waiting[i].Info.keyframe; i-- {
		oldest = min(oldest, waiting[i].Arrival)
		if s.packets.GapBefore(i) {
			missedSince = oldest
		}
	}
	if len(waiting) == 0 && s.partial.begun() {
		missedSince = s.lastPacket
	}
	return now-missedSince >= s.repairTimeout
}
