package ratelimit

import (
	"net/netip"
	"slices"
	"sync/atomic"
)

// The factors by which an office's limits exceed those of other addresses. They suffice for 5,000 people.
const (
	// Factor applies to all that costs or can be guessed.
	Factor = 25
	// PollFactor applies to cheap requests that each page repeats.
	PollFactor = 250
)

// Offices are the networks in which many people share an address. Every limit per client address asks them for its
// factor, and tells them when it refuses. They are safe for concurrent use, and nil has no networks.
type Offices struct {
	// OnRefusal must be quick, and may be nil.
	OnRefusal func(limit string, client netip.Addr)

	networks atomic.Pointer[[]netip.Prefix]
}

// Set replaces the networks, and keeps the slice.
func (o *Offices) Set(networks []netip.Prefix) { o.networks.Store(&networks) }

// Has reports whether a client's [Subscriber] is in an office.
func (o *Offices) Has(client netip.Addr) bool {
	if o == nil {
		return false
	}
	networks := o.networks.Load()
	return networks != nil && slices.ContainsFunc(*networks, Subscriber(client).Overlaps)
}

// Factor returns [Factor] for a client in an office, and otherwise 1.
func (o *Offices) Factor(client netip.Addr) int {
	if o.Has(client) {
		return Factor
	}
	return 1
}

// Admits reports whether a client may have one more of something, of which other addresses may have at most usual.
// An office leaves a quarter of the total to them.
func (o *Offices) Admits(limit string, client netip.Addr, has, usual, total int) bool {
	if has < max(usual, min(usual*o.Factor(client), total-total/4)) {
		return true
	}
	o.Refused(limit, client)
	return false
}

// Refused reports that a client's address has reached a limit.
func (o *Offices) Refused(limit string, client netip.Addr) {
	if o != nil && o.OnRefusal != nil && client.IsValid() {
		o.OnRefusal(limit, client)
	}
}
