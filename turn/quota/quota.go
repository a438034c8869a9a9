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
	"errors"
	"net/netip"
	"time"
)

// Limits bound what is held at once. A bound of 0 is none.
type Limits struct {
	User, Address, Total int // allocations
	Addresses            int // of one user
	// UserRate and AddressRate are bytes a second, each way. Up to Burst of that goes at once.
	UserRate, AddressRate int64
	Burst                 time.Duration
	Requests              int // that are remembered
}

// Why an allocation is refused.
var (
	ErrUser      = errors.New("the user has too many allocations")
	ErrAddress   = errors.New("the address has too many allocations")
	ErrAddresses = errors.New("the user has allocations from too many addresses")
	ErrTotal     = errors.New("the server has too many allocations")
	ErrReplay    = errors.New("replay of another client's request")
)

// remembered is how long a request is known: as long as a nonce is taken, and the minute that it is rounded by.
const remembered = 61 * time.Minute

// Table holds who has what. Not for several goroutines at once.
type Table struct {
	limits    Limits
	total     int
	users     map[string]*user
	addresses map[address]*holder

	requests map[[12]byte]request
	order    [][12]byte // of requests, the oldest first
}

type holder struct {
	open     int
	up, down Bucket
}

type user struct {
	holder

	at map[address]int // allocations by address
}

type request struct {
	client netip.AddrPort
	until  time.Duration
}

// address is an address as it is counted.
type address = netip.Addr

// NewTable returns an empty book.
func NewTable(l Limits) *Table {
	return &Table{limits: l, users: make(map[string]*user), addresses: make(map[address]*holder), requests: make(map[[12]byte]request)}
}

// AddressKey is the address that a client's is counted as.
func AddressKey(ip netip.Addr) netip.Addr {
	if ip = ip.Unmap().WithZone(""); ip.Is6() {
		p, _ := ip.Prefix(64) // never fails for an IPv6 address
		return p.Addr()
	}
	return ip
}

// Check returns why one more allocation does not fit, or nil.
func (b *Table) Check(name string, client netip.Addr) error {
	over := func(n, most int) bool { return most > 0 && n >= most }
	at, u, h := AddressKey(client), b.users[name], b.addresses[AddressKey(client)]
	switch {
	case over(b.total, b.limits.Total):
		return ErrTotal
	case u != nil && over(u.open, b.limits.User):
		return ErrUser
	case u != nil && u.at[at] == 0 && over(len(u.at), b.limits.Addresses):
		return ErrAddresses
	case h != nil && over(h.open, b.limits.Address):
		return ErrAddress
	}
	return nil
}

// Acquire takes an allocation, or returns why it does not fit.
func (b *Table) Acquire(name string, client netip.Addr) (*Allocation, error) {
	if err := b.Check(name, client); err != nil {
		return nil, err
	}
	at := AddressKey(client)
	u, h := b.users[name], b.addresses[at]
	if u == nil {
		u = &user{at: make(map[address]int)}
		u.up.set(b.limits.UserRate, b.limits.Burst)
		u.down.set(b.limits.UserRate, b.limits.Burst)
		b.users[name] = u
	}
	if h == nil {
		h = &holder{}
		h.up.set(b.limits.AddressRate, b.limits.Burst)
		h.down.set(b.limits.AddressRate, b.limits.Burst)
		b.addresses[at] = h
	}
	b.total++
	u.open++
	u.at[at]++
	h.open++
	return &Allocation{client: at, user: name, of: u, at: h}, nil
}

// Release gives an allocation back, once.
func (b *Table) Release(s *Allocation) {
	b.total--
	if s.of.at[s.client]--; s.of.at[s.client] == 0 {
		delete(s.of.at, s.client)
	}
	if s.of.open--; s.of.open == 0 {
		delete(b.users, s.user)
	}
	if s.at.open--; s.at.open == 0 {
		delete(b.addresses, s.client)
	}
}

// Total is how many allocations there are.
func (b *Table) Total() int { return b.total }

// CheckReplay takes note of an authentic request by its transaction. It returns ErrReplay when another client sent it before.
func (b *Table) CheckReplay(now time.Duration, id [12]byte, client netip.AddrPort) error {
	for len(b.order) > 0 && (b.requests[b.order[0]].until <= now || b.limits.Requests > 0 && len(b.order) >= b.limits.Requests) {
		delete(b.requests, b.order[0])
		b.order = b.order[1:]
	}
	if r, known := b.requests[id]; known {
		if r.client != client {
			return ErrReplay
		}
		return nil
	}
	b.requests[id] = request{client, now + remembered}
	b.order = append(b.order, id)
	return nil
}
