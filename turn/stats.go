package turn

import (
	"sync/atomic"
	"time"
)

// Stats holds the server's gauges and cumulative counters.
type Stats struct {
	Allocations, Streams int // current
	Created              uint64

	UpPackets, UpBytes     uint64 // from clients to peers
	DownPackets, DownBytes uint64 // from peers to clients

	// Requests rejected for their credential.
	Malformed, Expired, Forged, Replayed uint64
	// Allocations rejected by the user's quota, and by the address's or the total quota.
	OverUser, OverAddress uint64
	OverPermissions       uint64 // permissions and channels above the limit
	Unpermitted           uint64 // permissions requested for denied addresses
	Forbidden             uint64 // packets to denied peers
	ForbiddenInbound      uint64 // packets from denied peers
	OverRate              uint64 // packets above a user's or an address's rate
	Failed                uint64 // send errors
	Invalid               uint64 // datagrams and streams that are not TURN
	Limited               uint64 // rate-limited requests
	HalfOpen              uint64 // streams closed for lack of an allocation
	OverStreams           uint64 // streams above the limit
}

type counters struct {
	created, upPackets, upBytes, downPackets, downBytes, malformed, expired, forged, replayed, overUser, overAddress, overPermissions, unpermitted, forbidden,
	forbiddenInbound, overRate, failed, invalid, limited, halfOpen, overStreams atomic.Uint64
}

// Stats returns the current values.
func (s *Server) Stats() Stats {
	s.mu.Lock()
	allocations, streams := s.quotas.Total(), len(s.conns)
	s.mu.Unlock()
	c := &s.stats
	return Stats{
		Allocations: allocations, Streams: streams, Created: c.created.Load(),
		UpPackets: c.upPackets.Load(), UpBytes: c.upBytes.Load(), DownPackets: c.downPackets.Load(), DownBytes: c.downBytes.Load(),
		Malformed: c.malformed.Load(), Expired: c.expired.Load(), Forged: c.forged.Load(), Replayed: c.replayed.Load(),
		OverUser: c.overUser.Load(), OverAddress: c.overAddress.Load(), OverPermissions: c.overPermissions.Load(), Unpermitted: c.unpermitted.Load(), Forbidden: c.forbidden.Load(),
		ForbiddenInbound: c.forbiddenInbound.Load(), OverRate: c.overRate.Load(), Failed: c.failed.Load(), Invalid: c.invalid.Load(),
		Limited: c.limited.Load(), HalfOpen: c.halfOpen.Load(), OverStreams: c.overStreams.Load(),
	}
}

// wallClock is the clock for credential expiry.
func wallClock() time.Time { return time.Now() }
