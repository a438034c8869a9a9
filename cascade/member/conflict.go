package member

import (
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// resolveConflicts determines the owner of each address that several members claim.
func (l *List) resolveConflicts() {
	for {
		conflicts := l.table.conflicts()
		owners := make(map[netip.AddrPort]identity.Name)
		for _, addr := range sortedAddrs(conflicts) {
			for _, name := range conflicts[addr] {
				if l.ctx.Err() == nil && l.ping(name, addr) {
					owners[addr] = name
					break
				}
			}
		}
		l.table.setOwners(owners)
		var retry <-chan time.Time
		if len(conflicts) > 0 {
			retry = time.After(roundInterval)
		}
		select {
		case <-l.conflictCheck:
		case <-retry:
		case <-l.ctx.Done():
			return
		}
	}
}

// Ping reports whether the named node answers a UDP ping at the address.
func (l *List) Ping(name identity.Name, addr netip.AddrPort) bool { return l.ping(name, addr) }

func (l *List) ping(name identity.Name, addr netip.AddrPort) bool {
	for range 3 {
		if _, err := l.gossip.Load().Ping(string(name), net.UDPAddrFromAddrPort(addr)); err == nil {
			return true
		}
		if l.ctx.Err() != nil {
			return false
		}
	}
	return false
}

func sortedAddrs(conflicts map[netip.AddrPort][]identity.Name) []netip.AddrPort {
	var all []netip.AddrPort
	for addr := range conflicts {
		all = append(all, addr)
	}
	slices.SortFunc(all, netip.AddrPort.Compare)
	return all
}
