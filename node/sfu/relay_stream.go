package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// relayStream is what was sent of one encoding.
type relayStream struct {
	keyframeAt time.Time // the last beginning of a key frame
	lastSR     uint32    // middle 32 bits of the last sender report, and when it was sent
	lastSRAt   time.Time
	rtxHistory *[rtxHistorySize]rtxRecord

	nextSeq uint16 // after the newest packet of a scalable stream
	skipped int    // how many directly before that were left out

	newestSeq uint16 // sequence number
	span      int    // how many numbers up to newest the link was given without a break
}

// track notes whether a packet was given to the link.
func (rs *relayStream) track(in *inbound, sent bool) {
	step := int(in.header.Seq - rs.newestSeq)
	switch {
	case in.late:
		return
	case !sent:
		rs.span = 0
	case rs.span == 0 || step >= outageMinPackets:
		rs.span = 1
	default:
		rs.span = min(rs.span+step, rtxHistorySize)
	}
	rs.newestSeq = in.header.Seq
}

// forwarded reports whether the link was given a packet lately, or will be when the packet arrives.
func (rs *relayStream) forwarded(seq uint16) bool { return int(rs.newestSeq-seq) < rs.span }

// filterSVC decides whether the packet in of a scalable stream goes to a node that takes some rungs, and returns its mark: numbers stay what they
// are, and the mark says how many packets directly before it are left out.
func (rs *relayStream) filterSVC(in *inbound, mask layerMask) (packet.RelayExtension, bool) {
	needed := in.layers&mask&^svcPacket != 0
	if in.late {
		return in.mark.WithSkipped(0), needed
	}
	skipped := in.mark.Skipped() // by the node before this one
	if in.header.Seq-uint16(skipped) == rs.nextSeq {
		skipped += rs.skipped
	}
	rs.nextSeq, rs.skipped = in.header.Seq+1, 0
	if !needed && skipped < packet.MaxSkipped {
		rs.skipped = skipped + 1
		return 0, false
	}
	return in.mark.WithSkipped(min(skipped, packet.MaxSkipped)), true
}
