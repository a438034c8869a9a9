package node

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/doctor/reach"
	"github.com/atoll-mesh/atoll/node/internal/address"
)

const (
	// surveyPoll is how often a node looks whether the members or its own addresses have changed, which is when it surveys them.
	surveyPoll = time.Second
	// surveyInterval is how often it does so anyway: firewalls and routes change too.
	surveyInterval = time.Minute
)

// choosesGossip reports whether the node picks its gossip address. With --advertise the first address is the operator's choice, unless --mesh
// names another.
func (n *Node) choosesGossip() bool {
	bound := n.addressing.config.Mesh
	return len(n.plan().Mesh) > 1 && (len(n.cfg.Advertise) == 0 || bound.IsValid() && !bound.IsLoopback())
}

// joinedAs takes the address at which the node that was joined sees this one.
func (n *Node) joinedAs(seen netip.Addr) {
	if ip := address.Joined(n.plan().Mesh, seen.Unmap()); ip.IsValid() && len(n.cfg.Advertise) == 0 {
		n.addressing.setGossip(ip)
	}
}

// keepGossipReachable moves gossip to the address at which the other nodes reach this one, until the node stops.
func (n *Node) keepGossipReachable() {
	ctx, cancel := n.whileRunning()
	defer cancel()
	ticker := time.NewTicker(surveyPoll)
	defer ticker.Stop()
	var surveyed string
	var at time.Time
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		others := slices.DeleteFunc(n.members(), func(m member.Member) bool { return m.State == member.Left })
		if len(others) == 0 || !n.choosesGossip() {
			continue
		}
		state := fmt.Sprint(n.plan().Mesh)
		for _, m := range others {
			state += fmt.Sprint(m.Addr, m.State)
		}
		if state != surveyed || time.Since(at) >= surveyInterval {
			n.survey(ctx, others)
			surveyed, at = state, time.Now()
		}
	}
}

// survey asks a few nodes at public addresses and a few at private ones, living ones first, and has gossip follow what they say.
func (n *Node) survey(ctx context.Context, others []member.Member) {
	slices.SortStableFunc(others, func(a, b member.Member) int { return int(a.State) - int(b.State) })
	var asked [2]int // by distance
	others = slices.DeleteFunc(others, func(m member.Member) bool {
		asked[distance(m)]++
		return asked[distance(m)] > mostAsked
	})
	mesh := n.plan().Mesh
	witnesses := make([]address.Witness, len(others))
	inParallel(len(others), func(i int) { others[i].Addr, witnesses[i].Sees = n.contact(ctx, others[i]) })
	if !slices.ContainsFunc(witnesses, func(w address.Witness) bool { return w.Sees.IsValid() }) {
		if answer, err := n.askSeed(ctx); err == nil && answer.From != n.name {
			n.joinedAs(answer.You)
		}
		return
	}
	if !slices.ContainsFunc(witnesses, func(w address.Witness) bool { return w.Sees.IsValid() && w.Sees != mesh[0] }) {
		return
	}
	inParallel(len(others), func(i int) {
		if witnesses[i].Sees.IsValid() {
			witnesses[i].Reaches = n.gossipReachedBy(ctx, others[i], mesh, witnesses[i].Sees)
		}
	})
	witnesses = slices.DeleteFunc(witnesses, func(w address.Witness) bool { return !w.Sees.IsValid() })
	if ip := address.Elect(mesh, mesh[0], witnesses); ip.IsValid() {
		n.log.Info("gossip moves to the address at which the other nodes reach this one", "from", mesh[0].String(), "to", ip.String())
		n.addressing.setGossip(ip)
	}
}

func inParallel(count int, do func(i int)) {
	var all sync.WaitGroup
	for i := range count {
		all.Go(func() { do(i) })
	}
	all.Wait()
}

// contact returns where a member answers and the address at which it sees this node, zero values if it does not. Its gossip address may be as
// wrong as this node's, so those of its links are tried next.
func (n *Node) contact(ctx context.Context, m member.Member) (netip.AddrPort, netip.Addr) {
	seenAt := func(at netip.AddrPort) netip.Addr {
		ctx, cancel := context.WithTimeout(ctx, meetTime)
		defer cancel()
		answer, err := member.Ask(ctx, n.network, n.cfg.Secret, at, member.Question{From: n.name})
		if err != nil || answer.From != m.Name {
			return netip.Addr{}
		}
		return answer.You.Unmap()
	}
	if seen := seenAt(m.Addr); seen.IsValid() {
		return m.Addr, seen
	}
	others := slices.DeleteFunc(address.IPs(m.Link), func(ip netip.Addr) bool { return ip == m.Addr.Addr() })
	seen := make([]netip.Addr, len(others))
	inParallel(len(others), func(i int) { seen[i] = seenAt(netip.AddrPortFrom(others[i], m.Addr.Port())) })
	if i := slices.IndexFunc(seen, netip.Addr.IsValid); i >= 0 {
		return netip.AddrPortFrom(others[i], m.Addr.Port()), seen[i]
	}
	return netip.AddrPort{}, netip.Addr{}
}

// gossipReachedBy returns those of the mesh addresses at which a member finds this node's gossip port.
func (n *Node) gossipReachedBy(ctx context.Context, m member.Member, mesh []netip.Addr, seen netip.Addr) (all []netip.Addr) {
	var ports []port
	gossiped := address.IPs(n.self().Link)
	for _, ip := range mesh {
		if ip == seen || slices.Contains(gossiped, ip) { // a member tries no others
			ports = append(ports, port{probe: reach.Probe{Kind: reach.TCP, Owner: reach.OwnerGossip, Addr: netip.AddrPortFrom(ip, n.mesh.Addr().Port())}})
		}
	}
	found, err := n.askReachOf(ctx, m, ports)
	if err != nil {
		n.log.Debug("ask where another node reaches gossip", "error", err)
	}
	for _, r := range found.ports {
		if r.err == "" {
			all = append(all, r.probe.Addr.Addr())
		}
	}
	return all
}

// self returns this node as the others know it.
func (n *Node) self() member.Member {
	for _, m := range n.living() {
		if m.Self {
			return m
		}
	}
	return member.Member{Name: n.name, Self: true}
}
