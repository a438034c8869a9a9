package sfu

import (
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/sfu/rewrite"
)

// slot is one outgoing SSRC of a participant. Each participant has up to a hundred, so rarely used state is behind
// pointers.
type slot struct {
	down *downlink

	// Guarded by down.mu. Only the control side writes source, so it may read it without the lock.
	source       *source
	stream       rewrite.Stream[origin]
	rtxHistory   *[rtxHistorySize]rtxRecord
	waitingSince instant
	reportedAt   instant
	lastPLI      instant // when the receiver's last keyframe request was honored

	// Control side only.
	restored      *session.Rewrite
	assignedRound uint64 // the last assignment round that selected its source

	ssrc, rtx       uint32
	height          atomic.Int32 // wanted height
	maxLayer        atomic.Int32 // cap set by the bandwidth allocation
	rank            atomic.Int32 // lower is more important
	maxFrameRate    atomic.Int32 // 0 for no limit
	currentLayer    atomic.Int32 // layer being forwarded, or none
	lastTarget      int8         // target layer at the last tick; down.mu guards this and the next six
	maxTemporal     uint8        // highest temporal layer being forwarded
	droppedTemporal uint8        // temporal layers dropped for lack of bandwidth
	rtxSeq          uint16
	kind            room.Kind
	open            bool // packets are forwarded
	needsKeyframe   bool // packets arrive that cannot be forwarded without a keyframe
	needsReplay     bool // packets arrived during the hand-over
	enabled         bool // selected for forwarding; this and the rest are control side only
	opening         bool // waits for Open
	forwardMask     layerMask
}

// targetLayer returns the layer that s should get.
func (s *slot) targetLayer() int { return s.layerUnderCap(int(s.maxLayer.Load())) }

// resync makes the next forwarded packet start a new segment. For video that is a keyframe.
func (s *slot) resync() {
	s.stream.Stop()
	s.currentLayer.Store(none)
}

// skip removes n sequence numbers from the outgoing stream: those directly before in, or those that end with in.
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

// classify returns the stream that in belongs to for this slot, whether it may start a segment, and whether the slot
// needs it. Any audio packet that is not late starts a segment. For video it takes a keyframe of the target or current
// layer.
func (s *slot) classify(in *inbound) (from origin, startsSegment, needed bool) {
	from = in.origin
	if s.kind == room.Audio {
		return from, !in.late, true
	}
	current := s.currentLayer.Load()
	if in.layers&svcPacket == 0 {
		return from, in.keyframe && (from.layer == current || int(from.layer) == s.targetLayer()), true
	}
	from.layer = current
	if in.keyframe {
		from.layer = int32(s.targetLayer())
		return from, from.layer != none, true
	}
	return from, false, in.layers.has(int(current))
}

// fullFrameRate is the frame rate assumed for a camera. Each temporal layer doubles the rate of the layers below it.
const fullFrameRate = 30

// dropsTemporalLayer reports whether in belongs to a temporal layer above the wanted frame rate or the allocated
// bandwidth. The limit changes only at a base-layer frame, because higher layers reference the frames since then.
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

// allTemporalLayers is a limit that lets every temporal layer pass.
const allTemporalLayers = 7

// switchKeyframeDelay is how long a receiver that has video waits before it requests the keyframe for a layer switch,
// since one may already be in flight.
const switchKeyframeDelay = 40 * time.Millisecond

// neededKeyframe reports whether s needs a keyframe, and of which encoding. The encoding is nil during
// switchKeyframeDelay.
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

// keyframeNeed names the encoding that a slot needs a keyframe of, and since when.
type keyframeNeed struct {
	encoding *encodingState
	since    time.Time
}

// currentEncoding returns the encoding that s forwards or is about to forward, or nil if its source is inactive.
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
