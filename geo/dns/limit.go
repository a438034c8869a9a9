package dns

import (
	"net/netip"
	"sync"
	"time"
)

const (
	perSecond   = 100
	burst       = 200
	maxNetworks = 16384
	refill      = time.Second / perSecond
	whole       = burst * refill // after which a network owes nothing
)

// verdict is what becomes of a question.
type verdict uint8

const (
	pass verdict = iota
	slip         // an empty answer with TC
	drop
)

// limiter bounds the answers by UDP to each network. Owe is kept as the time at which everything is paid: one word a network.
type limiter struct {
	mu        sync.Mutex
	networks  map[netip.Prefix]time.Time
	overflow  time.Time // of all that found no place
	slipped   bool
	lastSweep time.Time
}

func newLimiter() *limiter { return &limiter{networks: make(map[netip.Prefix]time.Time)} }

// network is what is limited as one.
func network(ip netip.Addr) netip.Prefix {
	ip = ip.Unmap()
	bits := 24
	if ip.Is6() {
		bits = 56
	}
	p, _ := ip.WithZone("").Prefix(bits) // an address has so many
	return p
}

func (l *limiter) check(now time.Time, from netip.Addr) verdict {
	l.mu.Lock()
	defer l.mu.Unlock()
	key := network(from)
	paid, known := l.networks[key]
	if !known && len(l.networks) >= maxNetworks {
		l.sweep(now)
	}
	room := known || len(l.networks) < maxNetworks
	if !room {
		paid = l.overflow
	}
	if paid.Before(now) {
		paid = now
	}
	if paid.Sub(now) > whole-refill {
		if l.slipped = !l.slipped; l.slipped {
			return slip
		}
		return drop
	}
	paid = paid.Add(refill)
	if room {
		l.networks[key] = paid
	} else {
		l.overflow = paid
	}
	return pass
}

// sweep forgets who owes nothing, at most once a second: a flood of forged networks must not make each question cost a walk.
func (l *limiter) sweep(now time.Time) {
	if now.Sub(l.lastSweep) < time.Second {
		return
	}
	l.lastSweep = now
	for key, paid := range l.networks {
		if !paid.After(now) {
			delete(l.networks, key)
		}
	}
}
