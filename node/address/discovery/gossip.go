package discovery

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/address"
	"github.com/atoll-mesh/atoll/node/address/reach"
)

const (
	// surveyPollInterval is how often the node checks for a change of the members or of its own addresses, which triggers a survey.
	surveyPollInterval = time.Second
	// surveyInterval is the longest time between two surveys, because firewalls and routes change too.
	surveyInterval = time.Minute
)

// RunGossipSurvey keeps gossip at an address at which the peers reach this node, until ctx ends.
func (w *Watcher) RunGossipSurvey(ctx context.Context) {
	ticker := time.NewTicker(surveyPollInterval)
	defer ticker.Stop()
	var surveyedState string
	var surveyedAt time.Time
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		peers := slices.DeleteFunc(w.peers(), func(m member.Member) bool { return m.State == member.Left })
		if len(peers) == 0 || !w.choosesGossipAddress() {
			continue
		}
		state := fmt.Append(nil, w.cfg.Addresses.Plan().Mesh)
		for _, m := range peers {
			state = fmt.Append(state, m.Addr, m.State)
		}
		if string(state) != surveyedState || time.Since(surveyedAt) >= surveyInterval {
			w.survey(ctx, peers)
			surveyedState, surveyedAt = string(state), time.Now()
		}
	}
}

// choosesGossipAddress reports whether the node picks its gossip address. With --advertise the first address is the operator's choice, unless
// --mesh names another.
func (w *Watcher) choosesGossipAddress() bool {
	set := w.cfg.Addresses.Config()
	return len(w.cfg.Addresses.Plan().Mesh) > 1 && (len(set.Advertise) == 0 || set.Mesh.IsValid() && !set.Mesh.IsLoopback())
}

// survey queries a few peers at public addresses and a few at private ones, live ones first, and elects the gossip address from their answers.
func (w *Watcher) survey(ctx context.Context, peers []member.Member) {
	slices.SortStableFunc(peers, func(a, b member.Member) int { return int(a.State) - int(b.State) })
	var queried [2]int // by scopeRank
	peers = slices.DeleteFunc(peers, func(m member.Member) bool {
		queried[scopeRank(m)]++
		return queried[scopeRank(m)] > maxQueriedPeers
	})
	candidates := w.cfg.Addresses.Plan().Mesh
	witnesses := make([]address.Witness, len(peers))
	inParallel(len(peers), func(i int) { peers[i].Addr, witnesses[i].Sees = w.contact(ctx, peers[i]) })
	if !slices.ContainsFunc(witnesses, func(w address.Witness) bool { return w.Sees.IsValid() }) {
		if answer, err := w.cfg.Cluster.QuerySeeds(ctx); err == nil && answer.From != w.cfg.Name {
			w.cfg.Addresses.preferSeenGossip(answer.ClientAddr)
		}
		return
	}
	if !slices.ContainsFunc(witnesses, func(w address.Witness) bool { return w.Sees.IsValid() && w.Sees != candidates[0] }) {
		return
	}
	inParallel(len(peers), func(i int) {
		if witnesses[i].Sees.IsValid() {
			witnesses[i].Reaches = w.gossipReachedBy(ctx, peers[i], candidates, witnesses[i].Sees)
		}
	})
	witnesses = slices.DeleteFunc(witnesses, func(w address.Witness) bool { return !w.Sees.IsValid() })
	if ip := address.Elect(candidates, candidates[0], witnesses); ip.IsValid() {
		w.cfg.Log.Info("gossip moves to the address at which the other nodes reach this one", "from", candidates[0].String(), "to", ip.String())
		w.cfg.Addresses.setGossip(ip)
	}
}

func inParallel(count int, do func(i int)) {
	var all sync.WaitGroup
	for i := range count {
		all.Go(func() { do(i) })
	}
	all.Wait()
}

// contact returns where a peer answers and the address at which it sees this node, or zero values if it does not answer. Its gossip address may
// be as wrong as this node's, so its link addresses are tried next.
func (w *Watcher) contact(ctx context.Context, peer member.Member) (netip.AddrPort, netip.Addr) {
	seenAt := func(at netip.AddrPort) netip.Addr {
		ctx, cancel := context.WithTimeout(ctx, queryTimeout)
		defer cancel()
		answer, err := w.cfg.Cluster.Query(ctx, at)
		if err != nil || answer.From != peer.Name {
			return netip.Addr{}
		}
		return answer.ClientAddr.Unmap()
	}
	if seen := seenAt(peer.Addr); seen.IsValid() {
		return peer.Addr, seen
	}
	links := slices.DeleteFunc(address.IPs(peer.Link), func(ip netip.Addr) bool { return ip == peer.Addr.Addr() })
	seen := make([]netip.Addr, len(links))
	inParallel(len(links), func(i int) { seen[i] = seenAt(netip.AddrPortFrom(links[i], peer.Addr.Port())) })
	if i := slices.IndexFunc(seen, netip.Addr.IsValid); i >= 0 {
		return netip.AddrPortFrom(links[i], peer.Addr.Port()), seen[i]
	}
	return netip.AddrPort{}, netip.Addr{}
}

// gossipReachedBy returns the candidates at which a peer reaches this node's gossip port.
func (w *Watcher) gossipReachedBy(ctx context.Context, peer member.Member, candidates []netip.Addr, seen netip.Addr) []netip.Addr {
	var gossiped []netip.Addr
	for _, m := range w.cfg.Cluster.Alive() {
		if m.Self {
			gossiped = address.IPs(m.Link)
		}
	}
	var probes []reach.Probe
	for _, ip := range candidates {
		if ip == seen || slices.Contains(gossiped, ip) { // a peer refuses to probe any other address
			probes = append(probes, reach.Probe{Kind: reach.TCP, Owner: reach.OwnerGossip, Addr: w.gossipAt(ip)})
		}
	}
	reached, err := w.cfg.Prober.Reached(ctx, peer, probes)
	if err != nil {
		w.cfg.Log.Debug("cannot ask a peer where it reaches the gossip port", "error", err)
	}
	return address.IPs(reached)
}
