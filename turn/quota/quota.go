// Package quota limits what one user and one client address may use of a TURN server: concurrent allocations, and bytes
// per second in each direction. It also detects replayed requests.
//
// An address is an IPv4 address or an IPv6 /64, which is what one subscriber gets. A user is the one for whom a
// credential was issued. A credential may be in use from only as many addresses at once as a person with two dual-stack
// networks has, so a leaked credential is of little value.
//
// # Replay protection
//
// MESSAGE-INTEGRITY proves who created a request, but not who sent it: an eavesdropper can replay an unencrypted
// request for as long as its nonce is valid. The transaction IDs of authenticated Allocate requests are therefore
// remembered for that long. A repeated ID is rejected if it comes from another address and port, and is a
// retransmission if it comes from the same.
//
// It is an engine package. The caller must guard a [Table] with its own lock. The token buckets that allocations share
// are used without that lock.
package quota

import (
	"cmp"
	"errors"
	"math"
	"net/netip"
	"time"

	"github.com/atoll-mesh/atoll/geo/ratelimit"
)

// Limits configures a [Table]. Zero means unlimited.
type Limits struct {
	User, Address, Total int // concurrent allocations
	Addresses            int // per user
	// UserRate and AddressRate are in bytes per second and direction. Burst is the bucket size, as time at that rate.
	UserRate, AddressRate int64
	Burst                 time.Duration
	Requests              int // transaction IDs kept for replay detection
}

// Reasons for rejecting an allocation.
var (
	ErrUser      = errors.New("the user has too many allocations")
	ErrAddress   = errors.New("the address has too many allocations")
	ErrAddresses = errors.New("the user has allocations from too many addresses")
	ErrTotal     = errors.New("the server has too many allocations")
	ErrReplay    = errors.New("replay of another client's request")
)

// replayWindow is the nonce lifetime plus its rounding of one minute.
const replayWindow = 61 * time.Minute

// Table tracks allocations per user and address. It is not safe for concurrent use.
type Table struct {
	// Offices have higher limits per address. An allocation keeps the factor with which it began.
	Offices *ratelimit.Offices

	limits    Limits
	total     int
	users     map[string]*user
	addresses map[address]*usage

	requests map[[12]byte]request
	order    [][12]byte // keys of requests, oldest first
}

type usage struct {
	allocations int
	up, down    Bucket
}

type user struct {
	usage

	byAddress map[address]int // allocations
}

type request struct {
	client  netip.AddrPort
	expires time.Duration
}

// address is a result of AddressKey.
type address = netip.Addr

// NewTable returns an empty table.
func NewTable(l Limits) *Table {
	return &Table{limits: l, users: make(map[string]*user), addresses: make(map[address]*usage), requests: make(map[[12]byte]request)}
}

// AddressKey returns the address under which a client is counted: its IPv4 address or its IPv6 /64.
func AddressKey(ip netip.Addr) netip.Addr {
	ip = ip.Unmap().WithZone("")
	if ip.Is6() {
		p, _ := ip.Prefix(64) // never fails for an IPv6 address
		return p.Addr()
	}
	return ip
}

// Check returns the limit that another allocation would exceed, or nil.
func (t *Table) Check(name string, client netip.Addr) error {
	over := func(n, limit int) bool { return limit > 0 && n >= limit }
	key, u, h := AddressKey(client), t.users[name], t.addresses[AddressKey(client)]
	switch {
	case over(t.total, t.limits.Total):
		return ErrTotal
	case u != nil && over(u.allocations, t.limits.User):
		return ErrUser
	case u != nil && u.byAddress[key] == 0 && over(len(u.byAddress), t.limits.Addresses):
		return ErrAddresses
	case h != nil && t.limits.Address > 0 &&
		!t.Offices.Admits("TURN allocations", client, h.allocations, t.limits.Address, cmp.Or(t.limits.Total, math.MaxInt)):
		return ErrAddress
	}
	return nil
}

// Acquire counts an allocation, or returns the limit that it would exceed.
func (t *Table) Acquire(name string, client netip.Addr) (*Allocation, error) {
	if err := t.Check(name, client); err != nil {
		return nil, err
	}
	key := AddressKey(client)
	u, h := t.users[name], t.addresses[key]
	if u == nil {
		u = &user{byAddress: make(map[address]int)}
		u.up.set(t.limits.UserRate, t.limits.Burst)
		u.down.set(t.limits.UserRate, t.limits.Burst)
		t.users[name] = u
	}
	if h == nil {
		h = &usage{}
		h.up.set(t.limits.AddressRate, t.limits.Burst)
		h.down.set(t.limits.AddressRate, t.limits.Burst)
		t.addresses[key] = h
	}
	t.total++
	u.allocations++
	u.byAddress[key]++
	h.allocations++
	return &Allocation{
		client: key, user: name, userUsage: u, addressUsage: h, offices: t.Offices, factor: t.Offices.Factor(client),
	}, nil
}

// Release returns an allocation to the table. It must be called only once.
func (t *Table) Release(s *Allocation) {
	t.total--
	s.userUsage.byAddress[s.client]--
	if s.userUsage.byAddress[s.client] == 0 {
		delete(s.userUsage.byAddress, s.client)
	}
	s.userUsage.allocations--
	if s.userUsage.allocations == 0 {
		delete(t.users, s.user)
	}
	s.addressUsage.allocations--
	if s.addressUsage.allocations == 0 {
		delete(t.addresses, s.client)
	}
}

// Total returns the number of allocations.
func (t *Table) Total() int { return t.total }

// CheckReplay records the transaction ID of an authenticated request. It returns ErrReplay if another client has used it.
func (t *Table) CheckReplay(now time.Duration, id [12]byte, client netip.AddrPort) error {
	for len(t.order) > 0 && (t.requests[t.order[0]].expires <= now || t.limits.Requests > 0 && len(t.order) >= t.limits.Requests) {
		delete(t.requests, t.order[0])
		t.order = t.order[1:]
	}
	if r, known := t.requests[id]; known {
		if r.client != client {
			return ErrReplay
		}
		return nil
	}
	t.requests[id] = request{client, now + replayWindow}
	t.order = append(t.order, id)
	return nil
}
