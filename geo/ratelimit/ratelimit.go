// Package ratelimit limits how often each client network may do something. It is an engine package.
//
// Each network has a token bucket. The table of buckets is bounded: while it is full of active networks, all further
// ones share one bucket. A flood from many addresses is therefore limited too, and takes nothing from the networks that
// are already in the table.
//
// The operator lists [Offices], whose limits are multiplied. They are never exempt, so guessing stays bounded there.
package ratelimit

import (
	"maps"
	"net/netip"
	"sync"
	"time"
)

// Network returns the IPv4 or IPv6 prefix of the given length that contains addr. An invalid address gives the zero prefix.
func Network(addr netip.Addr, ipv4Bits, ipv6Bits int) netip.Prefix {
	addr, bits := addr.Unmap(), ipv4Bits
	if addr.Is6() {
		bits = ipv6Bits
	}
	network, _ := addr.Prefix(bits)
	return network
}

// Subscriber returns what one subscriber gets from a provider: an IPv4 address or an IPv6 /64.
func Subscriber(addr netip.Addr) netip.Prefix { return Network(addr, 32, 64) }

// Limiter holds the token buckets. It is safe for concurrent use.
type Limiter struct {
	interval    time.Duration // between two tokens
	capacity    time.Duration // in which an empty bucket fills
	maxNetworks int

	offices *Offices
	name    string
	factor  int

	mu        sync.Mutex
	fullAt    map[netip.Prefix]time.Time // when each bucket is full again; the zero prefix is the shared bucket
	lastSweep time.Time
}

// New returns a Limiter with a bucket for each of at most maxNetworks networks. All arguments must be positive.
func New(perSecond, burst, maxNetworks int) *Limiter {
	return Every(time.Second/time.Duration(perSecond), burst, maxNetworks)
}

// Every is [New] for one token in each interval.
func Every(interval time.Duration, burst, maxNetworks int) *Limiter {
	return &Limiter{interval: interval, capacity: time.Duration(burst) * interval, maxNetworks: maxNetworks, fullAt: make(map[netip.Prefix]time.Time)}
}

// For multiplies rate and burst for offices, and reports refusals to them by name. It must precede all use of l.
func (l *Limiter) For(offices *Offices, name string, factor int) *Limiter {
	l.offices = offices
	l.name = name
	l.factor = factor
	return l
}

// Allow takes a token from a network's bucket, and reports whether there was one.
func (l *Limiter) Allow(now time.Time, network netip.Prefix) bool {
	cost := l.interval
	if l.offices.Has(network.Addr()) {
		cost /= time.Duration(l.factor)
	}
	allowed := l.take(now, network, cost)
	if !allowed {
		l.offices.Refused(l.name, network.Addr())
	}
	return allowed
}

func (l *Limiter) take(now time.Time, network netip.Prefix, cost time.Duration) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.sweep(now)
	fullAt, known := l.fullAt[network]
	if !known && len(l.fullAt) >= l.maxNetworks {
		network = netip.Prefix{}
		fullAt = l.fullAt[network]
	}
	debt := max(0, fullAt.Sub(now)) + cost
	if debt > l.capacity {
		return false
	}
	l.fullAt[network] = now.Add(debt)
	return true
}

// sweep forgets the full buckets once a minute, and once a second while the table is full. A flood from spoofed
// addresses thus cannot make every request walk the table.
func (l *Limiter) sweep(now time.Time) {
	if since := now.Sub(l.lastSweep); since >= time.Minute || since >= time.Second && len(l.fullAt) >= l.maxNetworks {
		l.lastSweep = now
		maps.DeleteFunc(l.fullAt, func(_ netip.Prefix, fullAt time.Time) bool { return !fullAt.After(now) })
	}
}
