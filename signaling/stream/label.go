package stream

import "net/http"

func (s *Server) labelOf(r *http.Request) uint64 {
	if s.config.Label == nil {
		return 0
	}
	return s.config.Label(r)
}

// CountLabels returns the number of open streams by the result of [Config].Label, whether they are bound or not.
func (s *Server) CountLabels() map[uint64]int {
	s.mu.Lock()
	defer s.mu.Unlock()
	counts := make(map[uint64]int)
	for k := range s.sockets {
		counts[k.label]++
	}
	for _, t := range s.polled {
		counts[t.label]++
	}
	delete(counts, 0)
	return counts
}
