package standby

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
)

// A delta makes one value of another. It is steps of three numbers (unsigned varints, encoding/binary): how many bytes of the old
// value are copied, how many after them are left out, how many new ones come instead; these follow. Values of a participant differ
// in the counters of its streams, each a few bytes long, and by a list item that came or went.

const (
	minMatch        = 8  // equal bytes after which two values go on together
	searchWindow    = 80 // how far the two are searched for them, byte by byte: more than a window of a counter
	maxLengthDrift  = 2  // by how many bytes a run of counters usually grows or shrinks at most
	minDistantMatch = 16 // as many equal bytes when they are searched further away
)

// maxDeltaCost is how much is compared for one delta, in about nanoseconds: a client must not make its node busy by what it lets its value be.
const maxDeltaCost = 4 << 20

// appendDelta appends what makes next of prev. It may be longer than next.
func appendDelta(dst, prev, next []byte) []byte {
	dst, _ = appendDeltaWithin(dst, prev, next, maxDeltaCost)
	return dst
}

// appendDeltaWithin is appendDelta with a budget of work, and returns what is left of it.
func appendDeltaWithin(dst, prev, next []byte, budget int) (delta []byte, rest int) {
	var deleted, inserted int
	for len(prev) > 0 || len(next) > 0 {
		copied := commonPrefix(prev, next)
		prev, next = prev[copied:], next[copied:]
		if deleted, inserted = len(prev), len(next); deleted > 0 && inserted > 0 {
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

// findMatch returns how many bytes of both differ before they go on together, and what is left of the budget. It tries the
// cheap searches first.
func findMatch(prev, next []byte, budget int) (deleted, inserted, rest int) {
	for l := 0; l <= searchWindow && budget > 0; l++ { // counters, whose lengths hardly change
		for p := max(0, l-maxLengthDrift); p <= l+maxLengthDrift; p++ {
			budget--
			if matchesAt(prev, next, l, p) {
				return l, p, budget
			}
		}
	}
	for skip := 0; skip <= searchWindow && budget > 0; skip += minDistantMatch / 4 { // a long item that came or went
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

// applyDelta applies a delta to prev. The result, of at most limit bytes, is the first kept bytes of prev followed by tail.
func applyDelta(prev, delta []byte, limit int) (kept int, tail []byte, err error) {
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
		if tail == nil {
			kept = int(copied)
			tail = make([]byte, 0, min(len(prev)+len(delta), limit)-kept)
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
