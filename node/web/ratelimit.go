package web

import (
	"net/netip"
	"time"

	"github.com/atoll-mesh/atoll/geo/ratelimit"
)

const (
	clientRate  = 2 // requests per second
	clientBurst = 20
	// maxTrackedClients bounds the memory. Further addresses share one token bucket.
	maxTrackedClients = 1 << 14
)

// clientLimiter limits the request rate of each IPv4 address and each IPv6 /64. Loopback is exempt.
type clientLimiter struct{ clients *ratelimit.Limiter }

// newLimiter returns a limiter that allows offices more.
func (cfg Config) newLimiter(name string, perSecond, burst, factor int) clientLimiter {
	return clientLimiter{ratelimit.New(perSecond, burst, maxTrackedClients).For(cfg.Offices, name, factor)}
}

func (l clientLimiter) allow(now time.Time, from netip.Addr) bool {
	return from.IsLoopback() || l.clients.Allow(now, ratelimit.Subscriber(from))
}
