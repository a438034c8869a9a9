package edge

import (
	"sync"
	"time"
)

// maxFrameWait bounds how long the first packets of a frame wait for the rest. Senders write a frame in one burst, and
// it is useful only when complete, so waiting here adds no latency.
const maxFrameWait = 2 * time.Millisecond

// frameTracker tracks the transports that have an incomplete frame in the current receive batch.
type frameTracker struct {
	mu         sync.Mutex
	inBatch    bool
	transports []*Transport
	incomplete int // transports whose frame is still incomplete
}

// beginBatch starts tracking frames.
func (f *frameTracker) beginBatch() {
	f.mu.Lock()
	f.inBatch = true
	f.mu.Unlock()
}

// pending reports whether any frame is incomplete.
func (f *frameTracker) pending() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.incomplete > 0
}

// record notes whether a transport's receiver expects more packets of a frame. It reports whether the tracker will
// flush the frame if they do not arrive, which it does only within a batch.
func (f *frameTracker) record(t *Transport, more bool) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.inBatch {
		return false
	}
	if more == t.frameIncomplete {
		return true
	}
	t.frameIncomplete = more
	if more {
		f.transports = append(f.transports, t)
		f.incomplete++
	} else {
		f.incomplete--
	}
	return true
}

// endBatch stops tracking and flushes every incomplete frame.
func (f *frameTracker) endBatch() {
	f.mu.Lock()
	f.inBatch = false
	n := 0
	for _, t := range f.transports {
		if t.frameIncomplete { // flush once, even if the transport began several frames
			t.frameIncomplete = false
			f.transports[n] = t
			n++
		}
	}
	f.incomplete = 0
	transports := f.transports[:n]
	f.mu.Unlock()
	for _, t := range transports {
		t.flush()
	}
	clear(f.transports)
	f.transports = f.transports[:0]
}
