package repair

import (
	"crypto/subtle"
	"time"
)

const (
	maxBlockPackets  = 10
	maxBlockDuration = 15 * time.Millisecond
)

// parityEncoder builds the parity packet of consecutive data packets.
type parityEncoder struct {
	first    uint32
	count    uint32
	deadline time.Time
	lengths  uint16
	size     int
	sum      [MaxBody]byte
}

func (e *parityEncoder) add(now time.Time, p Packet) {
	if e.count == 0 {
		*e = parityEncoder{first: p.Seq, deadline: now.Add(maxBlockDuration)}
	}
	e.count++
	e.lengths ^= uint16(len(p.Body))
	e.size = max(e.size, subtle.XORBytes(e.sum[:], e.sum[:], p.Body))
}

// flush ends the block.
func (e *parityEncoder) flush() Packet {
	p := Packet{Kind: KindParity, Seq: e.first, Timestamp: e.count<<16 | uint32(e.lengths), Body: e.sum[:e.size]}
	e.count = 0
	return p
}

// parityDecoder keeps the newest data packets, from which a parity packet recovers a missing one.
type parityDecoder struct {
	recent [32]Packet
	sum    []byte
}

func (d *parityDecoder) slot(seq uint32) *Packet { return &d.recent[seq%uint32(len(d.recent))] }

// add keeps a packet, and reports false for a duplicate and for one that is too old.
func (d *parityDecoder) add(p Packet) bool {
	slot := d.slot(p.Seq)
	if slot.Body != nil && distance(p.Seq, slot.Seq) <= 0 {
		return false
	}
	slot.Seq, slot.Body = p.Seq, append(slot.Body[:0], p.Body...)
	return true
}

func blockLen(parity Packet) uint32 { return min(parity.Timestamp>>16, maxBlockPackets) }

// recover returns the packet of the block that is not at hand, and false unless there is exactly one.
func (d *parityDecoder) recover(parity Packet) (Packet, bool) {
	d.sum = append(d.sum[:0], parity.Body...)
	length, absent := uint16(parity.Timestamp), 0
	var lost Packet
	for i := range blockLen(parity) {
		p := d.slot(parity.Seq + i)
		if p.Seq != parity.Seq+i || p.Body == nil {
			lost.Seq = parity.Seq + i
			absent++
			continue
		}
		length ^= uint16(len(p.Body))
		subtle.XORBytes(d.sum, d.sum, p.Body)
	}
	if absent != 1 || length == 0 || int(length) > len(d.sum) {
		return Packet{}, false
	}
	lost.Body = d.sum[:length]
	return lost, true
}
