package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// hop is what was sent of one encoding.
type hop struct {
	began    time.Time // the last beginning of a key frame
	ntp      uint32    // middle 32 bits of the last sender report, and when it was sent
	reported time.Time
	recent   *[recentSize]sentAgain

	next uint16 // after the newest packet of a scalable stream
	left int    // how many directly before that were left out

	newest uint16 // sequence number
	span   int    // how many numbers up to newest the link was given without a break
}

// track notes whether a packet was given to the link.
func (h *hop) track(in *inbound, sent bool) {
	step := int(in.header.Seq - h.newest)
	switch {
	case in.late:
		return
	case !sent:
		h.span = 0
	case h.span == 0 || step >= outageLeast:
		h.span = 1
	default:
		h.span = min(h.span+step, recentSize)
	}
	h.newest = in.header.Seq
}

// forwarded reports whether the link was given a packet lately, or will be when the packet arrives.
func (h *hop) forwarded(seq uint16) bool { return int(h.newest-seq) < h.span }

// thin decides whether the packet in of a scalable stream goes to a node that takes some rungs, and returns its mark: numbers stay what they
// are, and the mark says how many packets directly before it are left out.
func (h *hop) thin(in *inbound, takes encodingSet) (packet.RelayExtension, bool) {
	needed := in.rungs&takes&^numbered != 0
	if in.late {
		return in.mark.WithSkipped(0), needed
	}
	left := in.mark.Skipped() // by the node before this one
	if in.header.Seq-uint16(left) == h.next {
		left += h.left
	}
	h.next, h.left = in.header.Seq+1, 0
	if !needed && left < packet.MaxSkipped {
		h.left = left + 1
		return 0, false
	}
	return in.mark.WithSkipped(min(left, packet.MaxSkipped)), true
}
