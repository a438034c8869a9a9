package audience

import (
	"encoding/binary"
	"sync"

	"github.com/pion/rtcp"

	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const (
	maxRetransmissions = 4
	repairHistory      = 2048 // packets; a layer's cache holds no more
)

// repairs limits how often one packet is retransmitted. Players on pion do not notice a retransmission, and NACK the
// packet for as long as they remember it. On a narrow downlink the answers would displace the video.
type repairs struct {
	mu      sync.Mutex
	counts  [repairHistory]struct{ seq, sent uint16 }
	outages uint32
}

// record counts a retransmission.
func (r *repairs) record(seq uint16) {
	r.mu.Lock()
	defer r.mu.Unlock()
	c := &r.counts[seq%repairHistory]
	if c.seq != seq {
		c.seq = seq
		c.sent = 0
	}
	c.sent++
}

// forget is called for each first transmission, since sequence numbers wrap.
func (r *repairs) forget(seq uint16) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.counts[seq%repairHistory].sent = 0
}

// noteOutages starts the counts anew after an outage of the downlink, which may have swallowed every retransmission.
func (r *repairs) noteOutages(total uint32) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if total != r.outages {
		r.outages = total
		clear(r.counts[:])
	}
}

// filter returns an RTCP packet, less the NACKs for packets of the video that have been retransmitted often enough.
func (r *repairs) filter(b []byte, video uint32) []byte {
	p, _, err := packet.NextRTCP(b)
	if media, ok := p.MediaSSRC(); err != nil || !ok || p.Type != packet.TypeTransport || p.Count != packet.FormatNACK || media != video {
		return b
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	var wanted []uint16
	for i := 0; len(wanted) < repairHistory; i++ {
		first, bitmask, ok := p.NACKPair(i)
		if !ok {
			break
		}
		for seq := range (&rtcp.NackPair{PacketID: first, LostPackets: rtcp.PacketBitmap(bitmask)}).Range {
			if c := r.counts[seq%repairHistory]; c.seq != seq || c.sent < maxRetransmissions {
				wanted = append(wanted, seq)
			}
		}
	}
	if len(wanted) == 0 {
		return nil
	}
	return packet.AppendNACK(nil, binary.BigEndian.Uint32(p.Body), video, wanted)
}
