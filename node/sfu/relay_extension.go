package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// advanceExtendedSeq keeps the extended sequence number of l, which is that of a participant of this node, in step with stats: by
// step, or from a new cycle when the stream begins.
func (enc *encodingState) advanceExtendedSeq(continues bool, step uint16, now time.Time) {
	if continues {
		enc.extendedSeq += uint64(step)
		return
	}
	// By the clock, so that a sender's numbers never go back, also when all that was known of it is forgotten: no stream
	// runs through a cycle in a second.
	cycle := uint32(now.Unix())
	if minCycle := uint32(enc.extendedSeq>>16) + 2; enc.extendedSeq != 0 && cycleAfter(minCycle, cycle) {
		cycle = minCycle
	}
	enc.extendedSeq = uint64(cycle&0xffffff)<<16 | uint64(enc.stats.Highest())
}

// cycleAfter reports whether the cycle a is later than b.
func cycleAfter(a, b uint32) bool { return int32((a-b)<<8) > 0 }

// relayMark returns what the nodes behind are told of the packet seq of l.
func (enc *encodingState) relayMark(seq uint16, key bool, d *packet.Descriptor) packet.RelayExtension {
	if key {
		enc.maxTemporal = 0
	}
	enc.maxTemporal = max(enc.maxTemporal, d.TID)
	d.Discardable = d.Discardable && (enc.codec != VP9 || d.TID == enc.maxTemporal)
	m := packet.NewRelayExtension(uint8(enc.index)).WithCycle(cycleOf(enc.extendedSeq, seq)).WithVideo(key, d)
	if enc.source.kind == room.Video {
		m = m.WithPerEncoding()
	}
	return m
}

// cycleOf returns the cycle of seq, which is near to the extended sequence number e.
func cycleOf(e uint64, seq uint16) uint32 {
	return uint32((e + uint64(int64(int16(seq-uint16(e))))) >> 16)
}

// trackChosenEncoding takes note of a packet of l with the mark m, of a Remote's source. A node of before encodings were forwarded each by itself
// sends one at a time, and has the numbers of each that it goes over to begin above those of all others: so it is known which it chose
// last, in whatever order packets come.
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
