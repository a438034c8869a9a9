package rewrite

import "github.com/atoll-mesh/atoll/node/prefetch"

// Hint describes the memory that Map visits for a packet of the newest segment.
func (s *Stream[O]) Hint() prefetch.Hint {
	if s.history == nil {
		return 0
	}
	return prefetch.Between(&s.running, &s.segments[s.newest])
}
