package phone

import "slices"

// maxWaiting limits the calls of one number that no room knows of yet, because each holds a port for minutes. Withheld numbers count as one, and
// so do the employees behind a PBX.
const maxWaiting = 25

type origin struct{ trunk, number string }

// beginWaiting dismisses the oldest call of a number that has too many, so a new call is always answered.
func (s *Service) beginWaiting(x *session) {
	s.mu.Lock()
	defer s.mu.Unlock()
	from := origin{x.Trunk, x.Number}
	calls := s.waiting[from]
	if len(calls) == maxWaiting {
		close(calls[0].displaced)
		calls = slices.Delete(calls, 0, 1)
	}
	s.waiting[from] = append(calls, x)
}

func (s *Service) endWaiting(x *session) {
	s.mu.Lock()
	defer s.mu.Unlock()
	from := origin{x.Trunk, x.Number}
	s.waiting[from] = slices.DeleteFunc(s.waiting[from], func(other *session) bool { return other == x })
	if len(s.waiting[from]) == 0 {
		delete(s.waiting, from)
	}
}
