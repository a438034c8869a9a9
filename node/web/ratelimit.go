package web

import (
	"cmp"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/time/rate"
)

const (
	clientRate  = 2 // requests per second
	clientBurst = 20
	// maxTrackedClients bounds the memory. Further addresses share one token bucket.
	maxTrackedClients = 1 << 14
)

// clientLimiter limits the request rate of each IPv4 address and each IPv6 /64. Loopback is exempt.
type clientLimiter struct {
	rate  rate.Limit // if 0, clientRate
	burst int        // if 0, clientBurst

	mu        sync.Mutex
	clients   map[netip.Prefix]*rate.Limiter
	lastSweep time.Time
}

func (l *clientLimiter) allow(now time.Time, from netip.Addr) bool {
	if from.IsLoopback() {
		return true
	}
	bits := 64
	if from.Is4() {
		bits = 32
	}
	key, _ := from.Prefix(bits)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.clients == nil || now.Sub(l.lastSweep) > time.Minute {
		l.sweep(now)
	}
	if l.clients[key] == nil && len(l.clients) >= maxTrackedClients {
		key = netip.Prefix{}
	}
	if l.clients[key] == nil {
		l.clients[key] = rate.NewLimiter(cmp.Or(l.rate, clientRate), cmp.Or(l.burst, clientBurst))
	}
	return l.clients[key].AllowN(now, 1)
}

// sweep forgets the clients whose bucket is full again.
func (l *clientLimiter) sweep(now time.Time) {
	l.lastSweep = now
	if l.clients == nil {
		l.clients = make(map[netip.Prefix]*rate.Limiter)
	}
	for key, bucket := range l.clients {
		if bucket.TokensAt(now) >= float64(bucket.Burst()) {
			delete(l.clients, key)
		}
	}
}
