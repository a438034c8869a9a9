package edge

import (
	"encoding/binary"
	"errors"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/session"
)

// The numbers of nominations, above [Transport.Nomination] at the time when a standby's session was offered.
const (
	rankRestart = 1 + iota
	rankClaim
	rankFence
)

const (
	// contestSettled is how long after a fence the uplink may still come here although the standby has won.
	contestSettled = 2 * time.Second
	// contestTimeout exceeds the longest interval between a browser's receiver reports, 7.5 s.
	contestTimeout = 10 * time.Second
	// contestDuration covers the 20 s for which a standby lends a record with its keys, and one more timeout.
	contestDuration = 30 * time.Second
)

var errSuperseded = errors.New("the standby has taken the client over")

// Signalled is a [Receiver] that knows whether its client's signalling is connected to this node.
type Signalled interface{ IsClientOffline() bool }

// IsClientOffline reports whether the receiver knows that its client's signalling is not connected to this node.
func (t *Transport) IsClientOffline() bool {
	signalled, ok := t.receiver.(Signalled)
	return ok && signalled.IsClientOffline()
}

// contest is the time in which a standby that this node cannot reach may take the client over.
type contest struct {
	since time.Time // of the period in which an uplink is expected
	sent  uint64    // by then; see sentPackets
	until time.Time
	lost  atomic.Bool
}

// Contest makes the transport give way to a standby that it cannot reach.
func (t *Transport) Contest() {
	now := time.Now()
	t.contest.Store(&contest{since: now, sent: t.sentPackets(), until: now.Add(contestDuration)})
}

// Nomination returns the highest number that a nomination has carried, or 0 if the client was never contested.
func (t *Transport) Nomination() uint32 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.nomination
}

// Claim asks the client of a standby's session to send its uplink here. nomination is the holder's [Transport.Nomination]
// from before the session was offered.
func (s *ICESession) Claim(nomination uint32) { s.renominate(ClaimNumber(nomination)) }

// ClaimNumber returns the number that [ICESession.Claim] nominates with.
func ClaimNumber(nomination uint32) uint32 { return nomination + rankClaim }

// Fence makes the client ignore its standby's claim, past or future, and begins a contest. Firefox also needs an ICE
// restart.
func (t *Transport) Fence() {
	t.mu.Lock()
	t.nomination += rankFence
	n := t.nomination
	t.mu.Unlock()
	t.Contest()
	if s := t.session.Load(); s != nil {
		s.renominate(n)
	}
}

// outrank moves a client that was once contested to the transport's new session.
func (t *Transport) outrank(s *ICESession) {
	t.mu.Lock()
	if t.nomination > 0 {
		t.nomination += rankRestart
	}
	n := t.nomination
	t.mu.Unlock()
	if n > 0 {
		s.renominate(n)
	}
}

func (s *ICESession) renominate(n uint32) {
	s.withAgent(time.Now(), func(now time.Time) error {
		s.agent.Renominate(now, n)
		return nil
	})
}

// hasLost reports whether the client has gone to the standby. It holds the downlink of a client that may be resuming
// there, and ends a contest that is won.
func (t *Transport) hasLost(c *contest, now time.Time) bool {
	held := t.IsClientOffline()
	defer func() { t.held.Store(held && t.contest.Load() != nil) }()
	if c.lost.Load() || now.Sub(c.since) < contestTimeout {
		return c.lost.Load()
	}
	next := &contest{since: now, sent: t.sentPackets(), until: c.until}
	switch {
	case !t.LastUplink().After(c.since.Add(contestSettled)):
		if next.sent-c.sent >= unansweredPackets {
			return true
		}
		next.sent = c.sent // the client has had little to report on
	case !now.Before(c.until):
		next = nil
	}
	t.contest.CompareAndSwap(c, next)
	return false
}

// unansweredPackets is a downlink that every client has reported on: 10 s of audio.
const unansweredPackets = 450

// sentPackets returns how many RTP packets the transport has sent at this node.
func (t *Transport) sentPackets() uint64 {
	t.out.Lock()
	defer t.out.Unlock()
	if p := t.out.protector; p != nil {
		return p.reserved
	}
	return 0
}

// checkReports looks through a compound packet for a report block (RFC 3550 6.4) on packets that only a standby can have sent.
func (t *Transport) checkReports(c *contest, compound []byte) {
	const senderReport, receiverReport, blockSize = 200, 201, 24
	t.out.Lock()
	defer t.out.Unlock()
	for len(compound) >= 4 && t.out.protector != nil {
		size := min(4+4*int(binary.BigEndian.Uint16(compound[2:])), len(compound))
		offset := size
		switch compound[1] {
		case senderReport:
			offset = 28
		case receiverReport:
			offset = 8
		}
		for blocks := compound[0] & 0x1f; blocks > 0 && offset+blockSize <= size; blocks, offset = blocks-1, offset+blockSize {
			sent, known := t.out.protector.rtp.Highest(binary.BigEndian.Uint32(compound[offset:]))
			ahead := binary.BigEndian.Uint16(compound[offset+10:]) - uint16(sent)
			if known && ahead > session.JumpRTP/4 && ahead < session.JumpRTP*3/2 {
				c.lost.Store(true)
			}
		}
		compound = compound[size:]
	}
}
