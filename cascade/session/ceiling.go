package session

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"time"
)

// ErrCeiling means that a packet was not protected, because its index is reserved for a standby.
var ErrCeiling = errors.New("packet index is reserved for a standby")

// NoCeiling is the ceiling of an SSRC that a record does not name. A node that revives the record draws new SSRCs for such streams.
const NoCeiling uint64 = math.MaxUint64

// Ceilings are the lowest SRTP and SRTCP indices that a node may use after it has revived a record ([Participant.Jump]). The record's holder
// has the same keys, so it must stay below them. The zero value limits nothing.
type Ceilings struct{ rtp, rtcp ceilingList }

// Protector is the transport that protects packets with a record's keys at its holder.
type Protector interface {
	// AddCeilings keeps the transport below c too. It fails if the transport has reached c or has ended.
	AddCeilings(c Ceilings) bool
	// SetCeilings replaces all ceilings with some of those that were added, and takes ownership of the list.
	SetCeilings(all []Ceilings)
	// LastUplink returns when the client's last SRTP or SRTCP packet arrived.
	LastUplink() time.Time
	Connected() bool
}

// RecordFunc takes a standby record, and the transport that has its keys. That is nil if the participant has none.
type RecordFunc func(*Participant, Protector)

// Ceilings returns the ceilings of a record that has not jumped.
func (p *Participant) Ceilings() Ceilings {
	m, slots := &p.Media, p.Forwarding.Slots
	if len(m.LocalKey) == 0 {
		return Ceilings{}
	}
	rtp := make(ceilingList, 0, len(m.Sent)+len(slots))
	for _, s := range m.Sent {
		rtp.add(s.SSRC, s.Index+JumpRTP+1)
	}
	rtcp := make(ceilingList, 0, len(m.SentRTCP)+len(slots))
	for _, s := range m.SentRTCP {
		rtcp.add(s.SSRC, uint64(s.Next)+JumpRTCP)
	}
	// A stream that has sent nothing begins at its jumped sequence number, with a rollover counter of 0.
	for i := range slots {
		s := &slots[i]
		_, hasSent := rtp.search(s.SSRC)
		if !s.survivesJump(hasSent) {
			continue
		}
		rtp.add(s.SSRC, uint64(s.Rewrite.LastSeq+JumpRTP+1))
		rtcp.add(s.SSRC, JumpRTCP)
		if s.RTX != 0 {
			rtp.add(s.RTX, uint64(s.RTXSeq+JumpRTP))
		}
	}
	return Ceilings{rtp, rtcp}
}

// RTP returns the ceiling of an SSRC's SRTP indices.
func (c Ceilings) RTP(ssrc uint32) uint64 { return c.rtp.lookup(ssrc) }

// RTCP returns the ceiling of a sender SSRC's SRTCP indices.
func (c Ceilings) RTCP(ssrc uint32) uint64 { return c.rtcp.lookup(ssrc) }

// IsZero reports whether c limits nothing.
func (c Ceilings) IsZero() bool { return len(c.rtp)+len(c.rtcp) == 0 }

type ceiling struct {
	ssrc  uint32
	index uint64
}

// ceilingList is sorted by SSRC.
type ceilingList []ceiling

func (l ceilingList) search(ssrc uint32) (i int, found bool) {
	return slices.BinarySearchFunc(l, ssrc, func(c ceiling, ssrc uint32) int { return cmp.Compare(c.ssrc, ssrc) })
}

// add does nothing if the SSRC has a ceiling.
func (l *ceilingList) add(ssrc uint32, index uint64) {
	if i, found := l.search(ssrc); !found {
		*l = slices.Insert(*l, i, ceiling{ssrc, index})
	}
}

func (l ceilingList) lookup(ssrc uint32) uint64 {
	if i, found := l.search(ssrc); found {
		return l[i].index
	}
	return NoCeiling
}
