package quota

import (
	"encoding/binary"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/geo/ratelimit"
)

// Bucket is a lock-free token bucket for bytes. It is safe for concurrent use.
type Bucket struct {
	perByte time.Duration // 0: unlimited
	burst   time.Duration
	due     atomic.Int64 // GCRA's theoretical arrival time, on the caller's clock
}

func (b *Bucket) set(bytesPerSecond int64, burst time.Duration) {
	if bytesPerSecond > 0 {
		b.perByte = max(time.Second/time.Duration(bytesPerSecond), 1)
	}
	b.burst = burst
}

// Take takes n bytes if all are available, and reports whether it did.
func (b *Bucket) Take(now time.Duration, n int) bool {
	if b.perByte == 0 {
		return true
	}
	for {
		due := b.due.Load()
		next := max(time.Duration(due), now) + time.Duration(n)*b.perByte
		if next-now > b.burst {
			return false
		}
		if b.due.CompareAndSwap(due, int64(next)) {
			return true
		}
	}
}

// Allocation is the bandwidth quota of one allocation. It draws from the buckets of its user and of its address.
type Allocation struct {
	client       address
	user         string
	userUsage    *user
	addressUsage *usage
	offices      *ratelimit.Offices
	factor       int
}

// Up takes n bytes for a packet from the client to a peer.
func (a *Allocation) Up(now time.Duration, n int) bool {
	return a.userUsage.up.Take(now, n) && a.takeShared(&a.addressUsage.up, now, n)
}

// Down takes n bytes for a packet from a peer to the client.
func (a *Allocation) Down(now time.Duration, n int) bool {
	return a.userUsage.down.Take(now, n) && a.takeShared(&a.addressUsage.down, now, n)
}

func (a *Allocation) takeShared(b *Bucket, now time.Duration, n int) bool {
	taken := b.Take(now, (n+a.factor-1)/a.factor)
	if !taken {
		a.offices.Refused("TURN bandwidth", a.client)
	}
	return taken
}

// RequestLimiter limits the request rate per address. Addresses are hashed into a fixed number of buckets, so its memory does not
// grow with the number of clients.
type RequestLimiter struct {
	Offices *ratelimit.Offices

	seed    uint64
	buckets [4096]Bucket // a token is one request of an office
}

// NewRequestLimiter returns a limiter with the given rate and burst per address. The seed must be secret, so that nobody can
// choose addresses that share a bucket.
func NewRequestLimiter(seed uint64, perSecond, burst int64) *RequestLimiter {
	l := &RequestLimiter{seed: seed}
	for k := range l.buckets {
		l.buckets[k].set(perSecond*ratelimit.Factor, time.Duration(burst)*time.Second/time.Duration(perSecond))
	}
	return l
}

// Take reports whether a request from an address is within the limit.
func (l *RequestLimiter) Take(now time.Duration, ip netip.Addr) bool {
	b := AddressKey(ip).As16()
	h := l.seed
	for _, half := range [2]uint64{binary.BigEndian.Uint64(b[:8]), binary.BigEndian.Uint64(b[8:])} {
		h = (h ^ half) * 0x9E3779B97F4A7C15
		h ^= h >> 29
	}
	taken := l.buckets[h%uint64(len(l.buckets))].Take(now, ratelimit.Factor/l.Offices.Factor(ip))
	if !taken {
		l.Offices.Refused("TURN requests", ip)
	}
	return taken
}
