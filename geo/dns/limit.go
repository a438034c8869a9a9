package dns

import (
	"net/netip"
	"sync"
	"time"

	"golang.org/x/time/rate"
)

const (
	perSecond   = 100
	burst       = 200
	maxNetworks = 16384
)

// verdict is the rate limiter's decision about a query.
type verdict uint8

const (
	pass verdict = iota
	slip         // an empty answer with TC
	drop
)

// limiter implements response rate limiting (RRL): it bounds the UDP responses to each network.
type limiter struct {
	mu        sync.Mutex
	networks  map[netip.Prefix]*rate.Limiter
	overflow  *rate.Limiter // shared by the networks that do not fit into the map
	slipped   bool          // limited queries alternate between slip and drop
	lastSweep time.Time
}

func newLimiter() *limiter {
	return &limiter{networks: make(map[netip.Prefix]*rate.Limiter), overflow: rate.NewLimiter(perSecond, burst)}
}

// network returns the IPv4 /24 or IPv6 /56 whose addresses share one limit.
func network(ip netip.Addr) netip.Prefix {
	ip = ip.Unmap()
	bits := 24
	if ip.Is6() {
		bits = 56
	}
	p, _ := ip.WithZone("").Prefix(bits) // bits is in range for both families
	return p
}

func (l *limiter) check(now time.Time, from netip.Addr) verdict {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.bucket(now, network(from)).AllowN(now, 1) {
		return pass
	}
	l.slipped = !l.slipped
	if l.slipped {
		return slip
	}
	return drop
}

// bucket returns the token bucket of a network, or the shared one if the map is full.
func (l *limiter) bucket(now time.Time, key netip.Prefix) *rate.Limiter {
	if b, ok := l.networks[key]; ok {
		return b
	}
	if len(l.networks) >= maxNetworks {
		l.sweep(now)
	}
	if len(l.networks) >= maxNetworks {
		return l.overflow
	}
	b := rate.NewLimiter(perSecond, burst)
	l.networks[key] = b
	return b
}

// sweep forgets the networks whose bucket is full again. It runs at most once a second, so that a flood from spoofed
// networks does not make every query walk the map.
func (l *limiter) sweep(now time.Time) {
	if now.Sub(l.lastSweep) < time.Second {
		return
	}
	l.lastSweep = now
	for key, b := range l.networks {
		if b.TokensAt(now) >= burst {
			delete(l.networks, key)
		}
	}
}
