package edge

import (
	"sync"
	"time"
)

// maxFrameWait bounds how long the first packets of a frame wait for the rest. Senders write a frame in one burst, and
// it is useful only when complete, so waiting here adds no latency.
const frameTime = 2 * time.Millisecond

// frameTracker tracks the transports that have an incomplete frame in the current receive batch.
type frames struct {
	mu    sync.Mutex
	batch bool
	legs  []*Transport
	left  int // transports whose frame is still incomplete
}

// beginBatch starts tracking frames.
func (f *frames) begin() {
	f.mu.Lock()
	f.batch = true
	f.mu.Unlock()
}

// pending reports whether any frame is incomplete.
func (f *frames) open() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.left > 0
}

// record notes whether a transport's receiver expects more packets of a frame. It reports whether the tracker will
// flush the frame if they do not arrive, which it does only within a batch.
func (f *frames) note(l *Transport, more bool) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.batch {
		return false
	}
	if more == l.unfinished {
		return true
	}
	if l.unfinished = more; more {
		f.legs = append(f.legs, l)
		f.left++
	} else {
		f.left--
	}
	return true
}

// endBatch stops tracking and flushes every incomplete frame.
func (f *frames) end() {
	f.mu.Lock()
	f.batch = false
	n := 0
	for _, l := range f.legs {
		if l.unfinished { // flush once, even if the transport began several frames
			l.unfinished = false
			f.legs[n] = l
			n++
		}
	}
	f.left = 0
	legs := f.legs[:n]
	f.mu.Unlock()
	for _, l := range legs {
		l.flush()
	}
	clear(f.legs)
	f.legs = f.legs[:0]
}
