package record

import (
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/node/record/compose"
)

const (
	// maxQueuedPackets is several seconds of a screen and all microphones.
	maxQueuedPackets = 4096
	maxSpareBuffers  = 256
	bufferSize       = 1500
)

// entry is a packet or a call for the composer. Both share one queue because a slot's source must precede its packets.
type entry struct {
	at     time.Time
	packet []byte
	isRTCP bool
	call   func(c *compose.Composer, at time.Time)
}

// queue buffers the SFU's packets for a recorder, and implements sfu.Egress. It never blocks.
type queue struct {
	mu      sync.Mutex
	entries []entry
	spare   [][]byte
	closed  bool
}

// Buffer implements sfu.Egress.
func (q *queue) Buffer() []byte {
	q.mu.Lock()
	defer q.mu.Unlock()
	if n := len(q.spare); n > 0 {
		b := q.spare[n-1]
		q.spare = q.spare[:n-1]
		return b
	}
	return make([]byte, 0, bufferSize)
}

// SendRTP implements sfu.Egress.
func (q *queue) SendRTP(packets ...[]byte) error {
	now := time.Now()
	for _, p := range packets {
		q.put(entry{at: now, packet: p})
	}
	return nil
}

// SendRTCP implements sfu.Egress.
func (q *queue) SendRTCP(compound []byte) error {
	q.put(entry{at: time.Now(), packet: append(q.Buffer(), compound...), isRTCP: true})
	return nil
}

// Repeat implements sfu.Egress. Nothing is lost on the way, so one copy is enough.
func (q *queue) Repeat(now time.Time, packet []byte, _ []time.Duration, _ *[]byte) error {
	q.put(entry{at: now, packet: packet})
	return nil
}

// Resend implements sfu.Egress. A recorder sends no NACKs.
func (q *queue) Resend([]byte) error { return nil }

// WakeAt implements sfu.Egress. A recorder is not paced.
func (q *queue) WakeAt(time.Time) {}

// put drops a packet that does not fit. Calls are bounded by the room's own queue of events.
func (q *queue) put(e entry) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed || e.call == nil && len(q.entries) >= maxQueuedPackets {
		q.recycle(e.packet)
		return
	}
	q.entries = append(q.entries, e)
}

// swap returns the queued entries, and takes back those that it returned before.
func (q *queue) swap(done []entry) []entry {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, e := range done {
		q.recycle(e.packet)
	}
	clear(done)
	queued := q.entries
	q.entries = done[:0]
	return queued
}

func (q *queue) recycle(b []byte) {
	if cap(b) >= bufferSize && len(q.spare) < maxSpareBuffers {
		q.spare = append(q.spare, b[:0])
	}
}

func (q *queue) close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.closed = true
}
