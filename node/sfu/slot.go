package sfu

import (
	"sync/atomic"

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
	rtxStream    *rtxStream // nil until something is sent on the RTX SSRC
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
	lastTarget      int8         // target layer at the last tick; down.mu guards this and the next twelve
	sharpRequest    sharpRequest
	maxTemporal     uint8 // highest temporal layer being forwarded
	droppedTemporal uint8 // temporal layers dropped for lack of bandwidth
	rtxSeq          uint16
	kind            room.Kind
	entryLevel      uint8 // audio below this level is withheld for lack of bandwidth
	open            bool  // packets are forwarded
	blocked         bool  // its SSRC has reached its ceiling
	rtxBlocked      bool  // its RTX SSRC has
	needsKeyframe   bool  // packets arrive that cannot be forwarded without a keyframe
	needsReplay     bool  // packets arrived during the hand-over
	mayReplay       bool  // it has opened, and may start at a recent keyframe
	enabled         bool  // selected for forwarding; this and the rest are control side only
	opening         bool  // waits for Open
	forwardMask     layerMask
}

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
