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
	anchor = 8  // equal bytes after which two values go on together
	near   = 80 // how far the two are searched for them, byte by byte: more than a window of a counter
	drift  = 2  // by how many bytes a run of counters usually grows or shrinks at most
	far    = 16 // as many equal bytes when they are searched further away
)

// work is how much is compared for one delta, in about nanoseconds: a client must not make its node busy by what it lets its value be.
const work = 4 << 20

// appendDelta appends what makes next of prev. It may be longer than next.
func appendDelta(dst, prev, next []byte) []byte {
	dst, _ = compare(dst, prev, next, work)
	return dst
}

// compare is appendDelta with a budget of work, and returns what is left of it.
func compare(dst, prev, next []byte, budget int) (delta []byte, rest int) {
	var left, put int
	for len(prev) > 0 || len(next) > 0 {
		same := common(prev, next)
		prev, next = prev[same:], next[same:]
		if left, put = len(prev), len(next); left > 0 && put > 0 {
			left, put, budget = apart(prev, next, budget)
		}
		dst = appendStep(dst, same, left, next[:put])
		prev, next = prev[left:], next[put:]
	}
	return dst, budget
}

func appendStep(dst []byte, same, left int, put []byte) []byte {
	dst = binary.AppendUvarint(dst, uint64(same))
	dst = binary.AppendUvarint(dst, uint64(left))
	dst = binary.AppendUvarint(dst, uint64(len(put)))
	return append(dst, put...)
}

func common(a, b []byte) int {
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

// apart returns how many bytes of both differ before they go on together, and what is left of the budget. It tries the
// cheap searches first.
func apart(prev, next []byte, budget int) (left, put, rest int) {
	for l := 0; l <= near && budget > 0; l++ { // counters, whose lengths hardly change
		for p := max(0, l-drift); p <= l+drift; p++ {
			budget--
			if together(prev, next, l, p) {
				return l, p, budget
			}
		}
	}
	for skip := 0; skip <= near && budget > 0; skip += far / 4 { // a long item that came or went
		budget -= (len(prev) + len(next)) / 8
		if skip+far <= len(prev) {
			if at := bytes.Index(next, prev[skip:skip+far]); at >= 0 {
				return skip, at, budget
			}
		}
		if skip+far <= len(next) {
			if at := bytes.Index(prev, next[skip:skip+far]); at >= 0 {
				return at, skip, budget
			}
		}
	}
	for sum := 1; sum <= 2*near && budget > 0; sum++ { // a short item among counters
		for l := max(0, sum-near); l <= min(sum, near); l++ {
			budget--
			if together(prev, next, l, sum-l) {
				return l, sum - l, budget
			}
		}
	}
	return len(prev), len(next), budget
}

func together(prev, next []byte, l, p int) bool {
	if l+anchor > len(prev) || p+anchor > len(next) {
		return l == len(prev) && p == len(next)
	}
	return binary.BigEndian.Uint64(prev[l:]) == binary.BigEndian.Uint64(next[p:])
}

var errDelta = errors.New("amend record: the delta does not match the stored value")

// amend applies a delta to prev. The result, of at most limit bytes, is the first kept bytes of prev followed by tail.
func amend(prev, delta []byte, limit int) (kept int, tail []byte, err error) {
	for len(delta) > 0 {
		var step [3]uint64
		for i := range step {
			v, n := binary.Uvarint(delta)
			if n <= 0 {
				return 0, nil, errDelta
			}
			step[i], delta = v, delta[n:]
		}
		same, left, put := step[0], step[1], step[2]
		if same > uint64(len(prev)) || left > uint64(len(prev))-same || put > uint64(len(delta)) {
			return 0, nil, errDelta
		}
		if uint64(kept+len(tail))+same+put > uint64(limit) {
			return 0, nil, fmt.Errorf("amend record: more than %d bytes", limit)
		}
		if tail == nil {
			kept = int(same)
			tail = make([]byte, 0, min(len(prev)+len(delta), limit)-kept)
		} else {
			tail = append(tail, prev[:same]...)
		}
		tail = append(tail, delta[:put]...)
		prev, delta = prev[same+left:], delta[put:]
	}
	if len(prev) > 0 {
		return 0, nil, errDelta
	}
	return kept, tail, nil
}
