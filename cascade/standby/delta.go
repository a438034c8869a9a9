package standby

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
)

// A delta is a sequence of steps. Each has three unsigned varints (encoding/binary): the bytes to copy from the old value, the bytes to
// delete after those, and the bytes to insert, which follow. Successive values of a participant differ in stream counters of a few bytes
// each, and in single list items.

const (
	minMatch        = 8  // equal bytes that resynchronise two values
	searchWindow    = 80 // range of the bytewise search; exceeds a counter's replay window
	maxLengthDrift  = 2  // usual bound on the change in length of a run of counters
	minDistantMatch = 16 // minMatch for the search beyond searchWindow
)

// maxDeltaCost bounds the work for one delta, in roughly nanoseconds, so that a client cannot load its node with crafted state.
const maxDeltaCost = 4 << 20

// appendDelta appends the delta from prev to next. The delta may be longer than next.
func appendDelta(dst, prev, next []byte) []byte {
	dst, _ = appendDeltaWithin(dst, prev, next, maxDeltaCost)
	return dst
}

// appendDeltaWithin is appendDelta with a work budget, and returns the remaining budget.
func appendDeltaWithin(dst, prev, next []byte, budget int) (delta []byte, rest int) {
	var deleted, inserted int
	for len(prev) > 0 || len(next) > 0 {
		copied := commonPrefix(prev, next)
		prev, next = prev[copied:], next[copied:]
		deleted = len(prev)
		inserted = len(next)
		if deleted > 0 && inserted > 0 {
			deleted, inserted, budget = findMatch(prev, next, budget)
		}
		dst = appendStep(dst, copied, deleted, next[:inserted])
		prev, next = prev[deleted:], next[inserted:]
	}
	return dst, budget
}

func appendStep(dst []byte, copied, deleted int, inserted []byte) []byte {
	dst = binary.AppendUvarint(dst, uint64(copied))
	dst = binary.AppendUvarint(dst, uint64(deleted))
	dst = binary.AppendUvarint(dst, uint64(len(inserted)))
	return append(dst, inserted...)
}

func commonPrefix(a, b []byte) int {
	n := min(len(a), len(b))
	i := 0
	for i+8 <= n && binary.LittleEndian.Uint64(a[i:]) == binary.LittleEndian.Uint64(b[i:]) {
		i += 8
	}
	for i < n && a[i] == b[i] {
		i++
	}
	return i
}

// findMatch returns the bytes to delete and to insert until both values match again, and the remaining budget. It tries the cheap searches
// first.
func findMatch(prev, next []byte, budget int) (deleted, inserted, rest int) {
	for l := 0; l <= searchWindow && budget > 0; l++ { // counters, whose lengths hardly change
		for p := max(0, l-maxLengthDrift); p <= l+maxLengthDrift; p++ {
			budget--
			if matchesAt(prev, next, l, p) {
				return l, p, budget
			}
		}
	}
	for skip := 0; skip <= searchWindow && budget > 0; skip += minDistantMatch / 4 { // a long item was added or removed
		budget -= (len(prev) + len(next)) / 8
		if skip+minDistantMatch <= len(prev) {
			if at := bytes.Index(next, prev[skip:skip+minDistantMatch]); at >= 0 {
				return skip, at, budget
			}
		}
		if skip+minDistantMatch <= len(next) {
			if at := bytes.Index(prev, next[skip:skip+minDistantMatch]); at >= 0 {
				return at, skip, budget
			}
		}
	}
	for sum := 1; sum <= 2*searchWindow && budget > 0; sum++ { // a short item among counters
		for l := max(0, sum-searchWindow); l <= min(sum, searchWindow); l++ {
			budget--
			if matchesAt(prev, next, l, sum-l) {
				return l, sum - l, budget
			}
		}
	}
	return len(prev), len(next), budget
}

func matchesAt(prev, next []byte, l, p int) bool {
	if l+minMatch > len(prev) || p+minMatch > len(next) {
		return l == len(prev) && p == len(next)
	}
	return binary.BigEndian.Uint64(prev[l:]) == binary.BigEndian.Uint64(next[p:])
}

var errDelta = errors.New("amend record: the delta does not match the stored value")

// applyDelta applies a delta to prev. The result, of at most limit bytes, is the first kept bytes of prev followed by tail. The tail
// is built in buffer if that is large enough.
func applyDelta(prev, delta []byte, limit int, buffer []byte) (kept int, tail []byte, err error) {
	started := false
	for len(delta) > 0 {
		var step [3]uint64
		for i := range step {
			v, n := binary.Uvarint(delta)
			if n <= 0 {
				return 0, nil, errDelta
			}
			step[i], delta = v, delta[n:]
		}
		copied, deleted, inserted := step[0], step[1], step[2]
		if copied > uint64(len(prev)) || deleted > uint64(len(prev))-copied || inserted > uint64(len(delta)) {
			return 0, nil, errDelta
		}
		if uint64(kept+len(tail))+copied+inserted > uint64(limit) {
			return 0, nil, fmt.Errorf("amend record: more than %d bytes", limit)
		}
		if !started {
			kept = int(copied)
			tail = slices.Grow(buffer[:0], min(len(prev)+len(delta), limit)-kept)
			started = true
		} else {
			tail = append(tail, prev[:copied]...)
		}
		tail = append(tail, delta[:inserted]...)
		prev, delta = prev[copied+deleted:], delta[inserted:]
	}
	if len(prev) > 0 {
		return 0, nil, errDelta
	}
	return kept, tail, nil
}
