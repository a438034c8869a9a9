package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// extend keeps the extended sequence number of l, which is that of a participant of this node, in step with stats: by
// step, or from a new cycle when the stream begins.
func (l *layer) extend(goesOn bool, step uint16, now time.Time) {
	if goesOn {
		l.extended += uint64(step)
		return
	}
	// By the clock, so that a sender's numbers never go back, also when all that was known of it is forgotten: no stream
	// runs through a cycle in a second.
	cycle := uint32(now.Unix())
	if least := uint32(l.extended>>16) + 2; l.extended != 0 && after(least, cycle) {
		cycle = least
	}
	l.extended = uint64(cycle&0xffffff)<<16 | uint64(l.stats.Highest())
}

// after reports whether the cycle a is later than b.
func after(a, b uint32) bool { return int32((a-b)<<8) > 0 }

// mark returns what the nodes behind are told of the packet seq of l.
func (l *layer) mark(seq uint16, key bool, d *packet.Descriptor) packet.RelayExtension {
	if key {
		l.top = 0
	}
	l.top = max(l.top, d.TID)
	d.Discardable = d.Discardable && (l.codec != VP9 || d.TID == l.top)
	m := packet.NewRelayExtension(uint8(l.index)).WithCycle(cycleOf(l.extended, seq)).WithVideo(key, d)
	if l.source.kind == room.Video {
		m = m.WithPerEncoding()
	}
	return m
}

// cycleOf returns the cycle of seq, which is near to the extended sequence number e.
func cycleOf(e uint64, seq uint16) uint32 {
	return uint32((e + uint64(int64(int16(seq-uint16(e))))) >> 16)
}

// follow takes note of a packet of l with the mark m, of a Remote's source. A node of before encodings were forwarded each by itself
// sends one at a time, and has the numbers of each that it goes over to begin above those of all others: so it is known which it chose
// last, in whatever order packets come.
func (s *source) follow(l *layer, m packet.RelayExtension, now time.Time) {
	switch {
	case !m.Present():
		return
	case m.PerEncoding():
		s.single = false
		return
	case s.single && s.chosen != none && l.index != s.chosen:
		if last := s.layers[s.chosen]; !after(m.Cycle(), last.stats.Cycle()) && now.Sub(last.last) <= silent {
			return
		}
	}
	s.single, s.chosen = true, l.index
}
