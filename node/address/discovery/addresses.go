// Package discovery finds the addresses at which clients and peers reach this node, and follows them while the node runs. It is the driver of
// node/address, which makes the decisions.
//
// [Addresses] holds what is known: the addresses of the network interfaces, the public addresses of a NAT in front of the machine, the DNS
// records of the domain and the preferred gossip address. [Addresses.Bootstrap] fills it in before the listeners open. A [Watcher] then polls the
// interfaces, repeats the search for public addresses and moves gossip to an address that the peers reach.
package discovery

import (
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/address"
	"github.com/atoll-mesh/atoll/node/address/netif"
	"github.com/atoll-mesh/atoll/node/config"
)

// Addresses holds what the node knows about its own addresses. It is safe for concurrent use.
type Addresses struct {
	config         address.Config
	readInterfaces func() (address.Machine, error)

	mu       sync.Mutex
	tracker  address.Tracker
	machine  address.Machine
	observed address.Observed
	plan     *address.Plan // nil when an input has changed
}

// NewAddresses returns the addresses of a node on a machine.
func NewAddresses(cfg address.Config, machine address.Machine) *Addresses {
	a := &Addresses{config: cfg, readInterfaces: netif.Read}
	a.setMachine(time.Now(), machine)
	return a
}

// virtualNetwork has other interfaces than the machine.
type virtualNetwork interface {
	Interfaces() (address.Machine, error)
}

// ReadAddresses reads the network interfaces. It fails only if they are unreadable and the settings name no media address. The result is usable
// even then, so that the caller can go on and collect other startup errors.
func ReadAddresses(cfg address.Config, network member.Network) (*Addresses, error) {
	read := netif.Read
	if virtual, ok := network.(virtualNetwork); ok {
		read = virtual.Interfaces
	}
	machine, err := read()
	a := NewAddresses(cfg, machine)
	a.readInterfaces = read
	if err != nil && len(a.Plan().Media) == 0 {
		return a, fmt.Errorf("%w; give --advertise", err)
	}
	return a, nil
}

// BindAddress returns the address to which a listener binds, or the zero value for the wildcard. It resolves a host name as net.Listen does, and
// leaves it to net.Listen to report an error.
func BindAddress(listener config.Addr) netip.Addr {
	if listener.Off {
		return netip.Addr{}
	}
	at, err := net.ResolveTCPAddr("tcp", listener.String())
	if err != nil || at.IP.IsUnspecified() {
		return netip.Addr{}
	}
	return at.AddrPort().Addr().Unmap().WithZone("")
}

// Config returns the addresses that the operator has set.
func (a *Addresses) Config() address.Config { return a.config }

// Machine returns the addresses of the network interfaces.
func (a *Addresses) Machine() address.Machine {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.machine
}

// Public returns the addresses that a NAT translates to the machine.
func (a *Addresses) Public() []netip.Addr {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.observed.Public)
}

// Plan returns the addresses that the node advertises now.
func (a *Addresses) Plan() address.Plan {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.plan == nil {
		plan := address.Decide(a.config, a.machine, a.observed)
		a.plan = &plan
	}
	return *a.plan
}

// Advertised returns the media addresses of the plan in the form that the edge accepts.
func (a *Addresses) Advertised() (all []string) {
	for _, media := range a.Plan().Media {
		if media.Port() == 0 {
			all = append(all, media.Addr().String())
		} else {
			all = append(all, media.String())
		}
	}
	return all
}

// Dialed returns the IP address in the URL that a client connected to, if a listener that is bound to an address (the zero value: to all) should
// be advertised there in addition to the known ones. Such an address is translated by a cloud, a router or a container runtime, or is a local
// one that is not advertised. Only that client may be given it, because a client can put any address into its request. With --advertise there
// is none.
func (a *Addresses) Dialed(socketURL string, known []netip.Addr, bound netip.Addr) (netip.Addr, bool) {
	if len(a.config.Advertise) > 0 {
		return netip.Addr{}, false
	}
	u, err := url.Parse(socketURL)
	if err != nil {
		return netip.Addr{}, false
	}
	ip, err := netip.ParseAddr(u.Hostname())
	ip = ip.Unmap()
	if err != nil || ip.Zone() != "" || !ip.IsGlobalUnicast() || slices.Contains(known, ip) {
		return netip.Addr{}, false
	}
	if bound.IsValid() && slices.Contains(a.Machine().Assigned(), ip) { // the listener is not on this local address
		return netip.Addr{}, false
	}
	return ip, true
}

// SetDomainAddresses records what the domain resolves to.
func (a *Addresses) SetDomainAddresses(ips []netip.Addr) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !slices.Equal(ips, a.observed.Domain) {
		a.observed.Domain = ips
		a.plan = nil
	}
}

// setMachine records the current interface addresses, and reports whether the node is waiting for a lost address to return.
func (a *Addresses) setMachine(now time.Time, machine address.Machine) (waiting bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	machine, waiting = a.tracker.Update(now, machine)
	if !slices.Equal(machine, a.machine) {
		a.machine = machine
		a.plan = nil
	}
	return waiting
}

func (a *Addresses) setPublic(ips []netip.Addr) (changed bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if slices.Equal(ips, a.observed.Public) {
		return false
	}
	a.observed.Public = ips
	a.plan = nil
	return true
}

func (a *Addresses) setGossip(ip netip.Addr) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.observed.Gossip = ip
	a.plan = nil
}

// preferSeenGossip chooses the gossip address by the address at which a seed node sees this one.
func (a *Addresses) preferSeenGossip(seen netip.Addr) {
	if ip := address.Joined(a.Plan().Mesh, seen.Unmap()); ip.IsValid() && len(a.config.Advertise) == 0 {
		a.setGossip(ip)
	}
}

// needsPublic reports whether the node should be reachable from outside, has no --advertise, and may lack a public address of its own.
func (a *Addresses) needsPublic() bool {
	return len(a.config.Advertise) == 0 && !a.config.Media.IsLoopback() && address.Private(a.Machine().Usable())
}
