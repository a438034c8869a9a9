package api

import (
	"net/http"
	"net/netip"
	"time"

	"github.com/atoll-mesh/atoll/geo/ratelimit"
	"github.com/atoll-mesh/atoll/node/web/forwarded"
)

// maxTrackedClients bounds the memory. Further addresses share one token bucket.
const maxTrackedClients = 1 << 14

// limits apply to everybody but the operator.
type limits struct {
	requests, changes     limit
	userRooms, guestRooms limit
	// guestRoomsAtNode refills four times as fast as guestRooms, so that no one address but an office can use it up.
	guestRoomsAtNode limit
}

func newLimits(offices *ratelimit.Offices) limits {
	newLimit := func(what string, interval time.Duration, burst int) limit {
		buckets := ratelimit.Every(interval, burst, maxTrackedClients).For(offices, "room API: "+what, ratelimit.Factor)
		return limit{what: what, interval: interval, buckets: buckets}
	}
	l := limits{
		requests:         newLimit("requests", 20*time.Millisecond, 2000), // an office behind one address may open one invitation at once
		changes:          newLimit("changes", 200*time.Millisecond, 200),
		userRooms:        newLimit("new rooms", 20*time.Second, 200),
		guestRooms:       newLimit("new rooms", 2*time.Minute, 30),
		guestRoomsAtNode: newLimit("new rooms", 30*time.Second, 500),
	}
	l.guestRoomsAtNode.isShared = true
	return l
}

// limit is a token bucket for each IPv4 address and IPv6 /64 but loopback, or one that all share.
type limit struct {
	what     string
	interval time.Duration
	isShared bool
	buckets  *ratelimit.Limiter
}

func (l limit) take(now time.Time, r *http.Request) error {
	var network netip.Prefix
	if !l.isShared {
		client, _ := forwarded.ParseAddr(r.RemoteAddr)
		if client.IsLoopback() {
			return nil
		}
		network = ratelimit.Subscriber(client)
	}
	if l.buckets.Allow(now, network) {
		return nil
	}
	return &Error{Code: RateLimited, Message: "too many " + l.what + "; try again later", RetryAfter: l.interval}
}

func (l limits) takeRoom(r *http.Request, c Caller) error {
	switch {
	case c.Operator:
		return nil
	case c.User.Key() != "":
		return l.userRooms.take(c.Now, r)
	}
	if err := l.guestRooms.take(c.Now, r); err != nil {
		return err
	}
	return l.guestRoomsAtNode.take(c.Now, r)
}

// LimitChanges guards a handler that writes to the disk of every node.
func (s *Server) LimitChanges(next Handler) Handler {
	return func(w http.ResponseWriter, r *http.Request, c Caller) error {
		if !c.Operator {
			if err := s.limits.changes.take(c.Now, r); err != nil {
				return err
			}
		}
		return next(w, r, c)
	}
}
