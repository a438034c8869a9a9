package sfu

import (
	"cmp"
	"slices"
	"time"
)

// reorderDelay is how long encodings must be out of order before they are sorted. When a camera's resolution changes,
// their keyframes arrive one after another.
const reorderDelay = 200 * time.Millisecond

// checkOrder adds a [Reorder] when the keyframes of a local source show that its encodings are not listed smallest first.
func (s *source) checkOrder(fx []Effect, now time.Time) []Effect {
	if s.ordered || len(s.encodings) < 2 || s.owner.isRemote() {
		return fx
	}
	l := s.layerSet.Load()
	if l.scalable {
		return fx
	}
	known := make([]int, 0, maxEncodings)
	for i, e := range l.encodings[:l.count] {
		if e.Active && e.Height > 0 {
			known = append(known, i)
		}
	}
	byHeight := func(a, b int) int { return cmp.Compare(l.encodings[a].Height, l.encodings[b].Height) }
	if slices.IsSortedFunc(known, byHeight) {
		s.ordered, s.misorderedSince = len(known) == l.count, 0
		return fx
	}
	if s.misorderedSince == 0 {
		s.misorderedSince = instantOf(now)
	}
	if s.misorderedSince.age(now) < reorderDelay {
		return fx
	}
	s.ordered = true
	encodings := slices.Clone(s.desc.Encodings)
	if slices.IsSortedFunc(known, func(a, b int) int { return byHeight(b, a) }) {
		slices.Reverse(encodings) // this also places the inactive encodings
	} else {
		sorted := slices.Clone(known)
		slices.SortStableFunc(sorted, byHeight)
		for k, i := range known {
			encodings[i] = s.desc.Encodings[sorted[k]]
		}
	}
	return append(fx, Reorder{s.name, encodings})
}
