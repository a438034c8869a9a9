package dns

import (
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/geo/ratelimit"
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
	networks *ratelimit.Limiter
	limited  atomic.Uint64 // limited queries alternate between slip and drop
}

func newLimiter() *limiter { return &limiter{networks: ratelimit.New(perSecond, burst, maxNetworks)} }

// network returns the IPv4 /24 or IPv6 /56 whose addresses share one limit.
func network(ip netip.Addr) netip.Prefix { return ratelimit.Network(ip, 24, 56) }

func (l *limiter) check(now time.Time, from netip.Addr) verdict {
	switch {
	case l.networks.Allow(now, network(from)):
		return pass
	case l.limited.Add(1)%2 == 1:
		return slip
	}
	return drop
}
