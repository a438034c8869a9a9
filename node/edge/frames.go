package edge

import (
	"slices"
	"time"
)

// maxFrameWait bounds how long the first packets of a frame wait for the rest. Senders write a frame in one burst, and
// it is useful only when complete, so waiting here adds no latency.
const maxFrameWait = 2 * time.Millisecond

// frameTracker lists the transports that have an incomplete frame in a reader's current batch.
type frameTracker struct{ incomplete []*Transport }

// pending reports whether any frame is incomplete.
func (f *frameTracker) pending() bool { return len(f.incomplete) > 0 }

// record notes whether a transport's receiver expects more packets of a frame. It reports whether the tracker will
// flush the frame if they do not arrive, which a nil tracker does not.
func (f *frameTracker) record(t *Transport, more bool) bool {
	if f == nil {
		return false
	}
	switch i := slices.Index(f.incomplete, t); {
	case more && i < 0:
		f.incomplete = append(f.incomplete, t)
	case !more && i >= 0:
		f.incomplete = slices.Delete(f.incomplete, i, i+1)
	}
	return true
}

// flush ends every incomplete frame.
func (f *frameTracker) flush() {
	for _, t := range f.incomplete {
		t.flush()
	}
	clear(f.incomplete)
	f.incomplete = f.incomplete[:0]
}
