package member

import (
	"sync"
	"time"
)

// clockTolerance is how far two readings of a clock may be apart that say the same.
const clockTolerance = 5 * time.Second

// doubts are alarms that a single message can raise wrongly: it waited while this machine was suspended, or a probe by UDP was lost in a cut that
// healed before the one by TCP. What is really wrong is seen again.
type doubts struct {
	mu        sync.Mutex
	clocks    map[string]time.Duration // of peers whose last message showed another time
	udpFailed map[string]bool          // to UDP, when they were asked last
}

// clock takes how far the clock of a peer is ahead, and reports whether that is wrong for the second time in a row.
func (d *doubts) clock(peer string, offset time.Duration) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	before, seen := d.clocks[peer]
	if offset.Abs() <= maxClockSkew {
		delete(d.clocks, peer)
		return false
	}
	if d.clocks == nil || len(d.clocks) >= maxMembers {
		d.clocks = make(map[string]time.Duration)
	}
	d.clocks[peer] = offset
	return seen && (offset-before).Abs() < clockTolerance
}

// noUDP reports whether a peer was reached by TCP alone for the second time in a row.
func (d *doubts) noUDP(peer string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	seen := d.udpFailed[peer]
	if d.udpFailed == nil || len(d.udpFailed) >= maxMembers {
		d.udpFailed = make(map[string]bool)
	}
	d.udpFailed[peer] = true
	return seen
}

// answered says that a peer answered by UDP.
func (d *doubts) answered(peer string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.udpFailed, peer)
}
