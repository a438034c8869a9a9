package bwe

import "time"

// The history grows while feedback is outstanding, up to a size that leaves sequence numbers unambiguous.
const (
	minHistory = 1 << 9
	maxHistory = 1 << 14
)

type packetStatus uint8

const (
	unused packetStatus = iota
	inFlight
	missing // reported as not received; it may still arrive
	ignored // the same, of a stream that the receiver may not have set up yet
	received
	resent // NACKed and sent again unchanged, so it was lost whatever the feedback says
)

// sentPacket is the record of a sent packet.
type sentPacket struct {
	sentAt uint32 // microseconds; wraps after 71 minutes
	size   uint16 // bytes, including duplicates
	status packetStatus
	flags  packetFlags
}

// packetFlags holds the low bits of the SSRC above its flags.
type packetFlags uint8

const (
	duplicated packetFlags = 1 << iota // copies were sent with the same number, which hides the packet's loss
	audio
	ssrcShift = iota
)

// stream includes the audio flag, so that audio and video never share an ID.
func (p *sentPacket) stream() streamID { return streamID(p.flags >> 1) }

func (p *sentPacket) is(flag packetFlags) bool { return p.flags&flag != 0 }

// sendTime returns the time at which the packet was sent, which lies shortly before now.
func (p *sentPacket) sendTime(now time.Duration) time.Duration {
	return now - time.Duration(int32(uint32(now.Microseconds())-p.sentAt))*time.Microsecond
}

// history holds the sent packets by transport-wide sequence number. Its cursors are in the order unsettled <= unreported
// <= next.
type history struct {
	ring          []sentPacket
	bytesInFlight int // from unreported on
	next          uint16
	unreported    uint16 // first packet that no feedback has covered
	unsettled     uint16 // first packet that the loss statistics have not counted
}

// add records the next packet. Unless mayGrow is set, a full history forgets its oldest packet.
func (h *history) add(seq uint16, size int, now time.Duration, mayGrow bool) {
	if h.ring == nil {
		*h = history{make([]sentPacket, minHistory), 0, seq, seq, seq}
	}
	if int(seq-h.unsettled) >= len(h.ring) {
		h.makeRoom(mayGrow)
	}
	*h.at(seq) = sentPacket{sentAt: uint32(now.Microseconds()), size: uint16(size), status: inFlight}
	h.next, h.bytesInFlight = seq+1, h.bytesInFlight+size
}

func (h *history) makeRoom(mayGrow bool) {
	if mayGrow && len(h.ring) < maxHistory {
		h.ring = append(h.ring, h.ring...) // a packet's new index is its old one, or that plus the old size
		return
	}
	if h.unreported == h.unsettled {
		h.markReported(h.unreported)
	}
	h.unsettled++
}

func (h *history) at(seq uint16) *sentPacket { return &h.ring[int(seq)&(len(h.ring)-1)] }

// pending returns the packet seq if it was sent and is not settled yet, and otherwise nil.
func (h *history) pending(seq uint16) *sentPacket {
	if seq-h.unsettled >= h.next-h.unsettled {
		return nil
	}
	return h.at(seq)
}

// markReported moves the cursor past seq, which is pending. Packets that it skips were covered by feedback that was lost.
func (h *history) markReported(seq uint16) {
	for ; h.unreported-h.unsettled <= seq-h.unsettled; h.unreported++ {
		h.bytesInFlight -= int(h.at(h.unreported).size)
	}
}

// oldestInFlight returns the first packet that no feedback has covered, or nil.
func (h *history) oldestInFlight() *sentPacket {
	if h.unreported == h.next {
		return nil
	}
	return h.at(h.unreported)
}
