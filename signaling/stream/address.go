package stream

import (
	"net/netip"
	"sync"
	"time"

	"golang.org/x/time/rate"
)

// addresses limits how often one address connects: one IPv4 address, or one IPv6 network of 64 bits.
type addresses struct {
	rate  rate.Limit
	burst int

	mu      sync.Mutex
	buckets map[netip.Prefix]*rate.Limiter
	swept   time.Time
}

// maxAddresses bounds the memory for addresses. Beyond it new ones are not counted: the bound on sockets stays.
const maxAddresses = 1 << 16

func (a *addresses) allow(now time.Time, from netip.Addr) bool {
	key := networkOf(from)
	if !key.IsValid() {
		return true
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if now.Sub(a.swept) >= time.Minute {
		a.sweep(now)
	}
	b := a.buckets[key]
	if b == nil {
		if len(a.buckets) >= maxAddresses {
			return true
		}
		b = rate.NewLimiter(a.rate, a.burst)
		a.buckets[key] = b
	}
	return b.AllowN(now, 1)
}

// networkOf returns what counts as one address; of loopback, where a proxy may hide everybody, none.
func networkOf(from netip.Addr) netip.Prefix {
	from = from.Unmap()
	if !from.IsValid() || from.IsLoopback() {
		return netip.Prefix{}
	}
	bits := 32
	if from.Is6() {
		bits = 64
	}
	all, _ := from.WithZone("").Prefix(bits)
	return all
}

// sweep forgets the addresses that have their whole burst again.
func (a *addresses) sweep(now time.Time) {
	a.swept = now
	if a.buckets == nil {
		a.buckets = make(map[netip.Prefix]*rate.Limiter)
	}
	for key, b := range a.buckets {
		if b.TokensAt(now) >= float64(a.burst) {
			delete(a.buckets, key)
		}
	}
}
