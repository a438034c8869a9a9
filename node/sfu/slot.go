package sfu

import (
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/sfu/rewrite"
)

// slot is one outgoing SSRC of a participant. There are up to a hundred for each: what is rare in it is a pointer.
type slot struct {
	down *downlink

	// Guarded by down.mu; source is written by the control side only, which may read it without.
	source       *source // what it holds
	stream       rewrite.Stream[origin]
	rtxHistory   *[rtxHistorySize]rtxRecord
	waitingSince instant
	reportedAt   instant
	lastPLI      instant // when a request for a key frame counted, last

	// The control side's.
	restored      *session.Rewrite
	assignedRound uint64 // the last round of placing in which its source was to be forwarded

	ssrc, rtx       uint32
	height          atomic.Int32 // that is wanted of its source
	maxLayer        atomic.Int32 // highest rung that the line has room for
	rank            atomic.Int32 // the lower the more important
	maxFrameRate    atomic.Int32 // most frames a second, 0 no limit
	currentLayer    atomic.Int32 // rung that is forwarded, none when nothing is
	lastTarget      int8         // rung that it should get, when the last tick looked; guarded by down.mu, as the next six
	maxTemporal     uint8        // temporal layer that is forwarded
	droppedTemporal uint8        // so many temporal layers fewer, for want of room
	rtxSeq          uint16
	kind            room.Kind
	open            bool // packets of source go through
	needsKeyframe   bool // packets come that need a key frame first
	needsReplay     bool // packets of its source came since it stood still
	enabled         bool // to be forwarded; the control side's, as what follows
	opening         bool // waits for Open
	forwardMask     layerMask
}

// targetLayer returns the rung that s should get.
func (s *slot) targetLayer() int { return s.layerUnderCap(int(s.maxLayer.Load())) }

// resync has the next packet of s begin a segment.
func (s *slot) resync() {
	s.stream.Stop()
	s.currentLayer.Store(none)
}

// skip leaves numbers out of the stream of s: those of n packets before in, or that end with it.
func (s *slot) skip(in *inbound, n int, before bool) {
	from, running := s.stream.Running()
	if !running || n == 0 || from.encoding != in.origin.encoding || from.generation != in.origin.generation {
		return
	}
	end := in.header.Seq
	if !before {
		end++
	}
	for n := uint16(n); n > 0; n-- {
		s.stream.Skip(from, end-n)
	}
}

// classify finds out what in is for s: the stream that it is of, whether it may begin a segment, and whether s needs it at all. Any packet of
// sound begins one, and of video a key frame of what s should get, or gets.
func (s *slot) classify(in *inbound) (from origin, startsSegment, needed bool) {
	from = in.origin
	if s.kind == room.Audio {
		return from, !in.late, true
	}
	current := s.currentLayer.Load()
	if in.layers&svcPacket == 0 {
		return from, in.keyframe && (from.layer == current || int(from.layer) == s.targetLayer()), true
	}
	if from.layer = current; in.keyframe {
		from.layer = int32(s.targetLayer())
		return from, from.layer != none, true
	}
	return from, false, in.layers.has(int(current))
}

// fullFrameRate is what a camera is taken to make, in frames a second. Each temporal layer doubles what those below it have.
const fullFrameRate = 30

// dropsTemporalLayer reports whether in is of a temporal layer above the frame rate that s wants, or its line has room for. More layers begin with a picture of the lowest: those
// above refer to what came since.
func (s *slot) dropsTemporalLayer(in *inbound) bool {
	if s.kind != room.Video || in.header.PaddingOnly() {
		return false
	}
	tid := in.video.TID
	if tid == 0 && in.video.Start {
		s.maxTemporal = allTemporalLayers
		if rate := s.maxFrameRate.Load(); rate > 0 || s.droppedTemporal > 0 {
			highest := s.source.layerSet.Load().maxTemporal
			s.maxTemporal = highest
			for full := fullFrameRate; rate > 0 && full > int(rate) && s.maxTemporal > 0; full /= 2 {
				s.maxTemporal--
			}
			s.maxTemporal = min(s.maxTemporal, highest-min(highest, s.droppedTemporal))
		}
	}
	return tid > s.maxTemporal
}

// allTemporalLayers is above every temporal layer.
const allTemporalLayers = 7

// switchKeyframeDelay is how long a receiver that has a picture waits for the key frame of another encoding before one is asked for: it may
// be on its way.
const switchKeyframeDelay = 40 * time.Millisecond

// neededKeyframe returns the encoding that s needs a key frame of, if it does.
func (s *slot) neededKeyframe(now time.Time) (keyframeNeed, bool) {
	current, targetLayer := int(s.currentLayer.Load()), s.targetLayer()
	if targetLayer != int(s.lastTarget) {
		s.lastTarget = int8(targetLayer)
		if current != none {
			s.waitingSince = instantOf(now)
		}
	}
	if targetLayer == none && (current == none || s.needsKeyframe) {
		targetLayer = s.staticScreenLayer()
	}
	if targetLayer == none || targetLayer == current && !s.needsKeyframe {
		return keyframeNeed{}, false
	}
	n := keyframeNeed{s.source.encodingOf(targetLayer), s.waitingSince.time()}
	if current != none && !s.needsKeyframe && s.waitingSince.age(now) < switchKeyframeDelay {
		n.encoding = nil
	}
	return n, true
}

// keyframeNeed is an encoding that a slot needs a key frame of.
type keyframeNeed struct {
	encoding *encodingState
	since    time.Time
}

// currentEncoding returns the encoding that s gets, or will in a moment; nil when nothing comes of its source.
func (s *slot) currentEncoding() *encodingState {
	i := int(s.currentLayer.Load())
	if i == none {
		i = s.targetLayer()
	}
	if i == none {
		return nil
	}
	return s.source.encodingOf(i)
}
