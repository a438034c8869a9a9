package stream

import "sync/atomic"

// reserve is memory that the sessions of a server share beyond what each may have waiting by itself. Whoever joins a large room is sent
// the presence of everybody at once, up to 8 MB, and has acknowledged it a moment later: for one session that is fair, for all at once it is not.
type reserve struct{ free atomic.Int64 }

func newReserve(bytes int) *reserve {
	r := &reserve{}
	r.free.Store(int64(bytes))
	return r
}

// take reports whether n bytes were left.
func (r *reserve) take(n int) bool {
	if r.free.Add(-int64(n)) >= 0 {
		return true
	}
	r.free.Add(int64(n))
	return false
}

func (r *reserve) give(n int) { r.free.Add(int64(n)) }

// weight is the bytes that wait in one place: its own ones, and those borrowed from the reserve.
type weight struct {
	reserve        *reserve
	own, most      int // without the reserve, and with it
	bytes, borrows int
	over           bool // there are more than may be
}

func newWeight(limits Limits, r *reserve) weight {
	return weight{reserve: r, own: limits.QueueBytes, most: max(limits.QueueBytes, limits.BurstBytes)}
}

// add counts n bytes, or fewer when n is negative.
func (w *weight) add(n int) {
	w.bytes += n
	need := max(0, w.bytes-w.own)
	if need < w.borrows {
		w.reserve.give(w.borrows - need)
		w.borrows = need
	}
	w.over = need > w.borrows && (w.bytes > w.most || !w.reserve.take(need-w.borrows))
	if !w.over {
		w.borrows = need
	}
}

// clear gives everything back.
func (w *weight) clear() { w.add(-w.bytes) }
