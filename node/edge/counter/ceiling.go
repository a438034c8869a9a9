package counter

import "github.com/atoll-mesh/atoll/cascade/session"

// Ceiling returns the lowest index that an SSRC must not use. Nil limits nothing.
type Ceiling func(ssrc uint32) uint64

func (c Ceiling) of(ssrc uint32) uint64 {
	if c == nil {
		return session.NoCeiling
	}
	return c(ssrc)
}

// SetCeiling sets the ceiling of all streams, present and future.
func (t *RTP) SetCeiling(c Ceiling) {
	t.ceiling = c
	for ssrc, s := range t.streams {
		s.ceiling = c.of(ssrc)
	}
}

// IsBelow reports whether all used indices are below c.
func (t *RTP) IsBelow(c Ceiling) bool {
	for ssrc, s := range t.streams {
		if s.Highest >= c.of(ssrc) {
			return false
		}
	}
	return true
}

// IsBlocked reports whether a stream's highest index has reached its ceiling.
func (t *RTP) IsBlocked(ssrc uint32) bool {
	s := t.find(ssrc)
	return s != nil && s.Highest >= s.ceiling
}

// SetCeiling sets the ceiling of all sender SSRCs, present and future.
func (t *SentRTCP) SetCeiling(c Ceiling) {
	t.ceiling = c
	for ssrc, s := range t.senders {
		t.senders[ssrc] = t.newSender(ssrc, s.next)
	}
}

// IsBelow reports whether all used indices are below c.
func (t *SentRTCP) IsBelow(c Ceiling) bool {
	for ssrc, s := range t.senders {
		if uint64(s.next) > c.of(ssrc) {
			return false
		}
	}
	return true
}
