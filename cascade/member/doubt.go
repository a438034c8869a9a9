package member

import (
	"sync"
	"time"
)

// clockTolerance is the maximum difference between two clock offsets that confirm each other.
const clockTolerance = 5 * time.Second

// unconfirmed holds warnings until they are seen twice, because one message can raise a false alarm: it was queued while this machine was
// suspended, or a UDP probe was lost in an outage that ended before the TCP probe.
type unconfirmed struct {
	mu        sync.Mutex
	clocks    map[string]time.Duration // offsets of the peers whose last message showed clock skew
	udpFailed map[string]bool          // in the last probe
}

// clock records a peer's clock offset, and reports whether it is excessive for the second time in a row.
func (d *unconfirmed) clock(peer string, offset time.Duration) bool {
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

// noUDP reports whether a peer was reachable only over TCP for the second time in a row.
func (d *unconfirmed) noUDP(peer string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	seen := d.udpFailed[peer]
	if d.udpFailed == nil || len(d.udpFailed) >= maxMembers {
		d.udpFailed = make(map[string]bool)
	}
	d.udpFailed[peer] = true
	return seen
}

// answered records that a peer has answered over UDP.
func (d *unconfirmed) answered(peer string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.udpFailed, peer)
}
