package discovery

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/address"
)

const (
	// maxProbedRecords bounds how many addresses from DNS records are probed until the machine's own addresses change.
	maxProbedRecords = 64
	// unreachableBackoff is the pause after a peer saw this node at an address and could not reach it there. The operator may open the ports later.
	unreachableBackoff = 10 * time.Minute
	maxQueriedPeers    = 3
)

// publicSearch finds the public addresses of a machine that has none of its own in an address family.
type publicSearch struct {
	// hadPeers is set once a peer was known. The domain may then point to that peer, or to a load balancer in front of all nodes.
	hadPeers  bool
	servesDNS bool
	confirmed []netip.Addr // a peer has reached this node there
	retryAt   time.Time    // when a peer may next probe an address

	local  []netip.Addr        // the machine's addresses for which probed is valid
	probed map[netip.Addr]bool // addresses from DNS, which may be anybody's, and whether this node answered there
}

// observer supplies what a machine cannot know about itself.
type observer interface {
	// peers returns the other members, including those that died or left.
	peers() []member.Member
	// usedByPeer reports whether a peer has its gossip port where this node would have it at an address.
	usedByPeer(ip netip.Addr) bool
	// seenBy returns the address at which a peer sees this node.
	seenBy(ctx context.Context, peer member.Member) netip.Addr
	// ReachedBy asks a peer to probe whether this node is at an address.
	ReachedBy(ctx context.Context, peer member.Member, at netip.Addr) bool
	// domainAddresses returns what the domain resolves to.
	domainAddresses(ctx context.Context) []netip.Addr
	// hostAddresses returns what the node's own name resolves to.
	hostAddresses(ctx context.Context) []netip.Addr
	// AnswersAt returns the candidates at which this node answers.
	AnswersAt(ctx context.Context, candidates []netip.Addr) []netip.Addr
}

// find returns the public addresses of a machine with the given local ones. The previous result stays valid until there is better evidence.
func (s *publicSearch) find(ctx context.Context, now time.Time, local, previous []netip.Addr, o observer) []netip.Addr {
	s.hadPeers = s.hadPeers || len(o.peers()) > 0
	found := s.fromPeers(ctx, now, local, o)
	if all := slices.Concat(local, found); address.Private(all) {
		found = append(found, address.Translated(all, s.verify(ctx, local, o.hostAddresses(ctx), o))...)
	}
	if all := slices.Concat(local, found); address.Private(all) {
		records := o.domainAddresses(ctx)
		if s.hadPeers || s.servesDNS {
			records = s.verify(ctx, local, records, o)
		}
		found = append(found, address.Translated(all, records)...)
	}
	return append(found, address.Translated(slices.Concat(local, found), previous)...)
}

// fromPeers returns the public address at which a peer both sees and reaches this node. A NAT that forwards no ports does not qualify.
func (s *publicSearch) fromPeers(ctx context.Context, now time.Time, local []netip.Addr, o observer) []netip.Addr {
	peers := slices.DeleteFunc(o.peers(), func(m member.Member) bool { return m.State != member.Alive })
	slices.SortStableFunc(peers, func(a, b member.Member) int { return scopeRank(a) - scopeRank(b) })
	mayProbe := !now.Before(s.retryAt)
	for _, m := range peers[:min(len(peers), maxQueriedPeers)] {
		found := address.Translated(local, []netip.Addr{o.seenBy(ctx, m)})
		switch {
		case len(found) == 0 || o.usedByPeer(found[0]):
		case slices.Contains(s.confirmed, found[0]):
			return found
		case mayProbe && o.ReachedBy(ctx, m, found[0]):
			s.confirmed = append(s.confirmed, found[0])
			s.retryAt = time.Time{}
			return found
		case mayProbe:
			s.retryAt = now.Add(unreachableBackoff)
		}
	}
	return nil
}

// verify returns those of the records at which this node answers. It probes each address once.
func (s *publicSearch) verify(ctx context.Context, local, records []netip.Addr, o observer) []netip.Addr {
	if !slices.Equal(local, s.local) {
		s.local = local
		s.probed = make(map[netip.Addr]bool)
	}
	candidates := unprobed(records, s.probed)
	for _, ip := range candidates {
		s.probed[ip] = false
	}
	if len(candidates) > 0 {
		for _, ip := range o.AnswersAt(ctx, candidates) {
			s.probed[ip] = true
		}
	}
	return slices.DeleteFunc(records, func(ip netip.Addr) bool { return !s.probed[ip.Unmap()] })
}

// unprobed returns the public addresses among the records that have not been probed yet, without duplicates.
func unprobed(records []netip.Addr, probed map[netip.Addr]bool) (all []netip.Addr) {
	for _, record := range records {
		ip := record.Unmap()
		_, done := probed[ip]
		if !done && address.Public(ip) && !slices.Contains(all, ip) && len(probed)+len(all) < maxProbedRecords {
			all = append(all, ip)
		}
	}
	return all
}

// scopeRank sorts peers at public addresses before those on the local network, which see only a private address of this node.
func scopeRank(m member.Member) int {
	if address.Public(m.Addr.Addr()) {
		return 0
	}
	return 1
}
