package phone

import "time"

// PINCounts count the PINs that the callers of a trunk have entered.
type PINCounts struct {
	Right uint64
	Wrong uint64 // it led to no meeting before the caller entered another or left
	// Postponed counts how often the limit on guesses has made a caller wait.
	Postponed uint64
}

// PINs returns the counts of a trunk.
func (s *Service) PINs(trunk string) PINCounts {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.pins[trunk]
}

// takeGuess reports whether a call may try a PIN. If so, settleGuess must follow.
func (s *Service) takeGuess(now time.Time, c Call) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.guesses.Take(now, c.Trunk, c.Number) {
		return true
	}
	counts := s.pins[c.Trunk]
	counts.Postponed++
	s.pins[c.Trunk] = counts
	if now.Sub(s.warnedAt) >= time.Minute {
		s.warnedAt = now
		s.cfg.Log.Warn("too many wrong PINs; callers have to wait", "trunk", c.Trunk)
	}
	return false
}

func (s *Service) settleGuess(c Call, isRight bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	counts := s.pins[c.Trunk]
	if isRight {
		counts.Right++
		s.guesses.Return(c.Trunk, c.Number)
	} else {
		counts.Wrong++
	}
	s.pins[c.Trunk] = counts
}
