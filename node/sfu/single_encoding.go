package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// singleEncoding is the state of a video subscription from a node that receives one encoding at a time (wire version 3
// and below). Such a node treats the encoding with the latest sequence number cycle as the chosen one. The
// subscription's lock guards all fields.
type singleEncoding struct {
	target       int // encoding that the node should get; set by the control side
	current      int // encoding that it gets, or none before the first keyframe
	cycle        uint32
	cycleOffsets [maxEncodings]uint32 // added to each encoding's cycle
}

// filter reports whether a packet of enc is forwarded, and returns its relay header extension.
func (f *singleEncoding) filter(enc *encodingState, m packet.RelayExtension) (packet.RelayExtension, bool) {
	if enc.index != f.current {
		if !m.Keyframe() || enc.index != f.target {
			return m, false
		}
		if f.current != none && !cycleAfter(m.Cycle()+f.cycleOffsets[enc.index], f.cycle) {
			f.cycleOffsets[enc.index] = f.cycle + 1 - m.Cycle()
		}
		f.current = enc.index
	}
	m = f.offsetCycle(enc, m)
	if cycleAfter(m.Cycle(), f.cycle) {
		f.cycle = m.Cycle()
	}
	return m, true
}

// offsetCycle returns m with the cycle that the other node sees for enc. A nil f leaves m unchanged.
func (f *singleEncoding) offsetCycle(enc *encodingState, m packet.RelayExtension) packet.RelayExtension {
	if f == nil || f.cycleOffsets[enc.index] == 0 {
		return m
	}
	return m.WithCycle(m.Cycle() + f.cycleOffsets[enc.index])
}

// trackChosenEncoding follows which encoding the upstream node sends of a remote source. A node of wire version 3 or
// below sends one at a time, and numbers each encoding it switches to above all the others. Its latest choice is
// therefore known regardless of packet order.
func (s *source) trackChosenEncoding(enc *encodingState, m packet.RelayExtension, now time.Time) {
	switch {
	case !m.Present():
		return
	case m.PerEncoding():
		s.singleEncoding = false
		return
	case s.singleEncoding && s.chosenEncoding != none && enc.index != s.chosenEncoding:
		if last := s.encodings[s.chosenEncoding]; !cycleAfter(m.Cycle(), last.stats.Cycle()) && now.Sub(last.lastPacket) <= upperLayerTimeout {
			return
		}
	}
	s.singleEncoding, s.chosenEncoding = true, enc.index
}
