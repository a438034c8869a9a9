// Package expiry provides the time by which a node deletes things for their age. It advances with the time that the
// node has run, so a wall clock that jumps ahead deletes nothing.
package expiry

import "time"

// Guard keeps the trusted time. Its methods are safe for concurrent use.
type Guard struct{ opened time.Time }

// Open returns a node's guard.
func Open() *Guard { return &Guard{opened: time.Now()} }

// Now returns the time by which things may be deleted. It is never ahead of the wall clock, and may be far behind.
func (g *Guard) Now() time.Time {
	now := time.Now()
	if trusted := g.opened.Round(0).Add(now.Sub(g.opened)); trusted.Before(now) {
		return trusted
	}
	return now.Round(0)
}
