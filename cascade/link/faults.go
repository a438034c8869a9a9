package link

import (
	"errors"
	"fmt"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

const (
	faultWindow = time.Minute
	maxFaults   = 100 // per faultWindow
	banDuration = time.Minute
)

// faults counts a peer's rejected frames.
type faults struct {
	windowStart time.Time
	count       int
	bannedUntil time.Time
}

// add counts a fault, and reports whether it exceeds the limit.
func (f *faults) add(now time.Time) bool {
	if now.Sub(f.windowStart) >= faultWindow {
		f.windowStart = now
		f.count = 0
	}
	f.count++
	if f.count <= maxFaults {
		return false
	}
	f.windowStart = now
	f.count = 0
	f.bannedUntil = now.Add(banDuration)
	return true
}

func (f *faults) banRemaining(now time.Time) time.Duration { return max(f.bannedUntil.Sub(now), 0) }

// Misbehaved counts a rejected frame or datagram of a peer. More than 100 in a minute close the link for a minute.
func (e *Endpoint) Misbehaved(peer identity.Name, reason error) {
	p := e.peer(peer)
	if p == nil {
		return
	}
	p.stats.refused.Add(1)
	e.errorLog.warn("refused a frame", peer, nil, reason)
	now := time.Now()
	p.mu.Lock()
	exceeded := p.faults.add(now)
	l := p.current
	p.mu.Unlock()
	if exceeded {
		err := fmt.Errorf("more than %d refused frames in a minute, most recently: %w", maxFaults, reason)
		e.errorLog.warn("closed a link", peer, nil, err)
		if l != nil {
			l.fail(codeRefused, errors.New("too many refused frames"))
		}
	}
}
