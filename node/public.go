package node

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/doctor/reach"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/node/internal/address"
)

// mostRecorded is how many addresses that the domain has are asked for who is there, until the machine has others.
const mostRecorded = 64

// vainPause is how long nobody tries an address again at which another node sees this one and does not reach it: somebody may open a port.
const vainPause = 10 * time.Minute

// search finds the addresses by which the Internet reaches a machine that has none of its own in a family.
type search struct {
	met     bool         // another node was known: the domain's record may be its address, or that of a balancer before all of them
	reached []netip.Addr // by other nodes
	again   time.Time    // when others may try an address

	mine     []netip.Addr        // of the machine, when it asked the following
	recorded map[netip.Addr]bool // addresses that the domain had, which may be anybody's, and whether this node is there
}

// surroundings are those who know of a machine what it does not.
type surroundings interface {
	// members returns the other nodes of the cluster, also those that are gone. Those apart are none.
	members() []member.Member
	// taken reports whether another node has its gossip where this one would have it at an address.
	taken(ip netip.Addr) bool
	// seenBy returns the address by which another node sees this one.
	seenBy(ctx context.Context, other member.Member) netip.Addr
	// reachedBy has another node try whether this one is at an address.
	reachedBy(ctx context.Context, other member.Member, at netip.Addr) bool
	// record returns the addresses that the domain has in DNS.
	record(ctx context.Context) []netip.Addr
	// answersAt returns those of some addresses at which this node is.
	answersAt(ctx context.Context, told []netip.Addr) []netip.Addr
}

// find returns the public addresses of a machine that has some of its own, and had other public ones before: while nobody knows better they
// stay what they were.
func (s *search) find(ctx context.Context, now time.Time, mine, before []netip.Addr, around surroundings) []netip.Addr {
	s.met = s.met || len(around.members()) > 0
	found := s.seen(ctx, now, mine, around)
	if all := slices.Concat(mine, found); address.Private(all) {
		told := around.record(ctx)
		if s.met {
			told = s.proven(ctx, mine, told, around)
		}
		found = append(found, address.Translated(all, told)...)
	}
	return append(found, address.Translated(slices.Concat(mine, found), before)...)
}

// seen returns the public address by which another node sees this one and reaches it. The address of a router that lets nobody in is none.
func (s *search) seen(ctx context.Context, now time.Time, mine []netip.Addr, around surroundings) []netip.Addr {
	others := slices.DeleteFunc(around.members(), func(m member.Member) bool { return m.State != member.Alive })
	slices.SortStableFunc(others, func(a, b member.Member) int { return distance(a) - distance(b) })
	try := !now.Before(s.again)
	for _, m := range others[:min(len(others), mostAsked)] {
		found := address.Translated(mine, []netip.Addr{around.seenBy(ctx, m)})
		switch {
		case len(found) == 0 || around.taken(found[0]):
		case slices.Contains(s.reached, found[0]):
			return found
		case try && around.reachedBy(ctx, m, found[0]):
			s.reached, s.again = append(s.reached, found[0]), time.Time{}
			return found
		case try:
			s.again = now.Add(vainPause)
		}
	}
	return nil
}

// proven returns those of the domain's addresses at which this node is. It asks once at each.
func (s *search) proven(ctx context.Context, mine, told []netip.Addr, around surroundings) []netip.Addr {
	if !slices.Equal(mine, s.mine) {
		s.mine, s.recorded = mine, make(map[netip.Addr]bool)
	}
	ask := askable(told, s.recorded)
	for _, ip := range ask {
		s.recorded[ip] = false
	}
	for _, ip := range around.answersAt(ctx, ask) {
		s.recorded[ip] = true
	}
	return slices.DeleteFunc(told, func(ip netip.Addr) bool { return !s.recorded[ip.Unmap()] })
}

// findPublic returns the public addresses of a machine that has none of its own in a family.
func (n *Node) findPublic(ctx context.Context) []netip.Addr {
	if !n.hidden() {
		return nil
	}
	return n.search.find(ctx, time.Now(), n.own(), n.public.get(), n)
}

// hidden reports whether the node is meant to be reached from outside, was told no address for that and may have none of its own.
func (n *Node) hidden() bool {
	return len(n.cfg.Advertise) == 0 && !n.addressing.config.Media.IsLoopback() && address.Private(n.own())
}

// hasName reports whether the operator gave a domain that others can look up.
func (n *Node) hasName() bool { return n.cfg.Given("domain") && n.cfg.Domain != "localhost" }

// exposed reports whether strangers are to be expected: the node has a name and an address for the whole Internet.
func exposed(named bool, told []edge.Candidate) bool {
	return named && slices.ContainsFunc(told, func(c edge.Candidate) bool { return address.Public(c.Addr.Addr()) })
}

// taken reports whether another node has its gossip where this one would have it at an address.
func (n *Node) taken(ip netip.Addr) bool {
	return slices.ContainsFunc(n.members(), func(m member.Member) bool {
		return m.State == member.Alive && m.Addr == netip.AddrPortFrom(ip, n.mesh.Addr().Port())
	})
}

// seenBy returns the address by which another node sees this one.
func (n *Node) seenBy(ctx context.Context, other member.Member) netip.Addr {
	ctx, cancel := context.WithTimeout(ctx, meetTime)
	defer cancel()
	answer, err := member.Ask(ctx, member.Sockets{}, n.cfg.Secret, other.Addr, member.Question{From: n.name})
	if err != nil {
		n.log.Debug("ask by which address another node sees this one", "error", err)
	}
	return answer.You
}

// reachedBy has another node try whether this one is at an address: by a path that only this one has, and by the port of gossip, which moves there.
func (n *Node) reachedBy(ctx context.Context, other member.Member, at netip.Addr) bool {
	found, err := n.askReachOf(ctx, other, []port{
		{probe: reach.Probe{Kind: reach.ICE, Addr: netip.AddrPortFrom(at, n.edge.Addr().Port())}},
		{probe: reach.Probe{Kind: reach.TCP, Addr: netip.AddrPortFrom(at, n.mesh.Addr().Port())}},
	})
	return err == nil && !slices.ContainsFunc(found.ports, func(r reached) bool { return r.err != "" })
}

// answersAt returns those of some addresses at which this node is. It asks the port of gossip, which firewalls often open to the other nodes alone,
// and that of media, which is open to everybody. HTTP would prove nothing: a balancer in front of all nodes may lead back to this one.
func (n *Node) answersAt(ctx context.Context, told []netip.Addr) (here []netip.Addr) {
	ctx, cancel := context.WithTimeout(ctx, meetTime)
	defer cancel()
	way, err := n.edge.NewICESession(edge.Credentials{}, true)
	if err != nil {
		n.log.Debug("ask for the own media port", "error", err)
		return nil
	}
	defer way.Close()
	gossip, media := make([]bool, len(told)), make([]bool, len(told))
	var asking sync.WaitGroup
	for i, ip := range told {
		asking.Go(func() {
			at := netip.AddrPortFrom(ip.Unmap(), n.mesh.Addr().Port())
			answer, err := member.Ask(ctx, member.Sockets{}, n.cfg.Secret, at, member.Question{From: n.name})
			gossip[i] = err == nil && answer.From == n.name
		})
		asking.Go(func() {
			at := netip.AddrPortFrom(ip.Unmap(), n.edge.Addr().Port())
			media[i] = reach.CheckICE(ctx, at, way.LocalCredentials().Ufrag, way.LocalCredentials().Pwd) == nil
		})
	}
	asking.Wait()
	for i, ip := range told {
		if gossip[i] || media[i] && !n.taken(ip.Unmap()) {
			here = append(here, ip.Unmap())
		}
	}
	return here
}

// askable returns those of the addresses in a record that are asked who is there: public ones, each once.
func askable(told []netip.Addr, asked map[netip.Addr]bool) (all []netip.Addr) {
	for _, ip := range told {
		_, done := asked[ip.Unmap()]
		if ip = ip.Unmap(); !done && address.Public(ip) && !slices.Contains(all, ip) && len(asked)+len(all) < mostRecorded {
			all = append(all, ip)
		}
	}
	return all
}

// distance sorts nodes that are reached over the Internet before those of the own network, who see a private address.
func distance(m member.Member) int {
	if address.Public(m.Addr.Addr()) {
		return 0
	}
	return 1
}

// members returns the other nodes of the cluster, also those that are gone.
func (n *Node) members() []member.Member {
	if n.mesh == nil {
		return nil
	}
	return slices.DeleteFunc(n.mesh.Standing(), func(m member.Member) bool { return m.Self || m.State == member.Apart })
}

// record returns the addresses that the domain has in DNS.
func (n *Node) record(ctx context.Context) []netip.Addr {
	if !n.hasName() || n.dns != nil { // its own answers would prove themselves
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, recordTime)
	defer cancel()
	found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", n.cfg.Domain)
	if err != nil {
		n.log.Debug("look the domain up for the public address", "error", err)
	}
	return found
}
