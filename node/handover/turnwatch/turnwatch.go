// Package turnwatch restarts ICE for the clients whose TURN server has died with another node, while their own node lives. A browser
// would take 5 s to give that relay up.
//
// A client is relayed by a member if its media goes to one of that member's media addresses. Such members are asked for fast heartbeats.
// When one has been dead for longer than a pause, its clients get one ICE restart, unless their packets still arrive: then only the
// heartbeats have failed. A client in a pause of DTX may then get a restart that it does not need.
package turnwatch

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/cascade/standby"
	"github.com/atoll-mesh/atoll/node/address"
)

const (
	// scanInterval is well within the 5 s for which a request for fast heartbeats holds.
	scanInterval = time.Second
	// deathDelay outlasts a pause, and lets the fence restart ICE first if the relay is at the client's standby.
	deathDelay = 300 * time.Millisecond
)

// Mesh tells which members are alive.
type Mesh interface {
	Members() []member.Member
	StandbyMembers() (all []standby.Member, changed <-chan struct{})
	// Suspect requests fast heartbeats for some seconds.
	Suspect(peer identity.Name)
}

// Watcher watches the relays of a node's clients.
type Watcher struct {
	Mesh Mesh
	// Remotes returns the addresses to which this node sends its clients' media.
	Remotes func() []netip.Addr
	// Restart restarts ICE for the clients at some addresses that have been silent for a time.
	Restart func(ctx context.Context, relay []netip.Addr, silence time.Duration)
}

// Run watches until ctx ends.
func (w Watcher) Run(ctx context.Context) {
	restarted := make(map[identity.Name]bool)
	for {
		relays, wait := w.relays(), scanInterval
		members, changed := w.Mesh.StandbyMembers()
		dead := make(map[identity.Name]bool)
		for _, m := range members {
			switch {
			case relays[m.Name] == nil:
			case m.Alive:
				w.Mesh.Suspect(m.Name)
			case m.Since < deathDelay:
				wait = min(wait, deathDelay-m.Since)
			default:
				dead[m.Name] = true
				if !restarted[m.Name] {
					w.Restart(ctx, relays[m.Name], deathDelay)
				}
			}
		}
		restarted = dead
		select {
		case <-time.After(wait):
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// relays returns the addresses of the other members that relay a client.
func (w Watcher) relays() map[identity.Name][]netip.Addr {
	remotes := make(map[netip.Addr]bool)
	for _, ip := range w.Remotes() {
		remotes[ip] = true
	}
	if len(remotes) == 0 {
		return nil
	}
	members := w.Mesh.Members()
	if self := slices.IndexFunc(members, func(m member.Member) bool { return m.Self }); self >= 0 {
		for _, ip := range address.IPs(members[self].Media) { // nodes on one machine share it
			delete(remotes, ip)
		}
	}
	relays := make(map[identity.Name][]netip.Addr)
	for _, m := range members {
		ips := address.IPs(m.Media)
		if (m.TURN != 0 || m.TURNS != 0) && slices.ContainsFunc(ips, func(ip netip.Addr) bool { return remotes[ip] }) {
			relays[m.Name] = ips
		}
	}
	return relays
}
