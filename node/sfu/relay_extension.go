package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// advanceExtendedSeq keeps the extended sequence number of a local encoding in step with stats. It adds step if the
// stream continues, and otherwise starts a new cycle.
func (enc *encodingState) advanceExtendedSeq(continues bool, step uint16, now time.Time) {
	if continues {
		enc.extendedSeq += uint64(step)
		return
	}
	// The cycle comes from the clock, so that a sender's numbers never go backwards even if all its state is lost. No
	// stream uses up a cycle within a second.
	cycle := uint32(now.Unix())
	if minCycle := uint32(enc.extendedSeq>>16) + 2; enc.extendedSeq != 0 && cycleAfter(minCycle, cycle) {
		cycle = minCycle
	}
	enc.extendedSeq = uint64(cycle&0xffffff)<<16 | uint64(enc.stats.Highest())
}

// cycleAfter reports whether cycle a is later than cycle b.
func cycleAfter(a, b uint32) bool { return int32((a-b)<<8) > 0 }

// relayExtension returns the relay header extension for packet seq of enc.
func (enc *encodingState) relayExtension(seq uint16, key bool, d *packet.Descriptor) packet.RelayExtension {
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

// cycleOf returns the cycle of seq, which must be close to the extended sequence number e.
func cycleOf(e uint64, seq uint16) uint32 {
	return uint32((e + uint64(int64(int16(seq-uint16(e))))) >> 16)
}
