package reception

import "time"

const (
	maxMissing      = 256
	maxNACKs        = 10
	nackTimeout     = time.Second
	minNACKInterval = 20 * time.Millisecond // between two NACKs for one packet
)

type missingPacket struct {
	since, next time.Time
	seq         uint16
	tries       uint8
}

// NACKTracker tracks the missing packets of one stream. The zero value is ready to use. It allocates at the first gap.
type NACKTracker struct {
	list []missingPacket // in sequence number order
}

// OnNewest records that seq arrived when previous was the highest sequence number. If too many packets are missing for
// retransmission to make sense, it forgets them all and returns false.
func (m *NACKTracker) OnNewest(previous, seq uint16, now time.Time) bool {
	gap := int(seq-previous) - 1
	if gap <= 0 {
		return true
	}
	if gap+len(m.list) > maxMissing {
		m.list = m.list[:0]
		return false
	}
	for n := previous + 1; n != seq; n++ {
		m.list = append(m.list, missingPacket{seq: n, since: now, next: now})
	}
	return true
}

// OnLate records that the missing packet seq arrived.
func (m *NACKTracker) OnLate(seq uint16) {
	for i := range m.list {
		if m.list[i].seq == seq {
			m.list = append(m.list[:i], m.list[i+1:]...)
			return
		}
	}
}

// Reset forgets all missing packets.
func (m *NACKTracker) Reset() { m.list = m.list[:0] }

// Due appends to dst the sequence numbers to NACK now. gaveUp is true if packets were given up, so that a keyframe is
// needed. rtt is the round-trip time to the sender.
func (m *NACKTracker) Due(now time.Time, rtt time.Duration, dst []uint16) (due []uint16, gaveUp bool) {
	kept := m.list[:0]
	for _, p := range m.list {
		if p.tries >= maxNACKs && !p.next.After(now) || now.Sub(p.since) >= nackTimeout {
			gaveUp = true
			continue
		}
		if !p.next.After(now) {
			dst = append(dst, p.seq)
			p.tries++
			p.next = now.Add(max(rtt+rtt/4, minNACKInterval))
		}
		kept = append(kept, p)
	}
	m.list = kept
	return dst, gaveUp
}

// HasMissing reports whether any packet is missing.
func (m *NACKTracker) HasMissing() bool { return len(m.list) > 0 }
