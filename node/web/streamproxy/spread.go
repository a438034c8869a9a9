package streamproxy

import (
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

const (
	keptClients     = 20
	burstGap        = 15 * time.Second
	maxBurstClients = 16384 // that are remembered
)

// burst divides the clients of a dead node among its neighbours. The zero value is ready to use.
//
// Those clients have the same list of other nodes, so they all try the same one. That node keeps the first 20, which
// spares a small meeting the detour, and then assigns each client to the neighbour that has been assigned the fewest,
// itself included. A client that comes again gets the same node. A burst ends 15 s after its last client.
type burst struct {
	lastAt    time.Time
	assigned  map[string]identity.Name
	counts    map[identity.Name]int
	reachable map[identity.Name]bool // the nodes that have been tried
}

// Assign returns the node for a client, or "" if no candidate is reachable. Of equals, the first candidate wins.
func (b *burst) Assign(now time.Time, client string, self identity.Name, candidates []identity.Name) identity.Name {
	if b.assigned == nil || now.Sub(b.lastAt) >= burstGap || len(b.assigned) >= maxBurstClients {
		*b = burst{assigned: make(map[string]identity.Name), counts: make(map[identity.Name]int), reachable: make(map[identity.Name]bool)}
	}
	b.lastAt = now
	candidates = slices.Clone(candidates)
	for _, n := range slices.Sorted(maps.Keys(b.reachable)) {
		candidates = slices.DeleteFunc(candidates, func(other identity.Name) bool { return other == n })
		if b.reachable[n] {
			candidates = append(candidates, n)
		}
	}
	if len(candidates) == 0 {
		return ""
	}
	to := b.assigned[client]
	if slices.Contains(candidates, to) {
		return to
	}
	to = slices.MinFunc(candidates, func(x, y identity.Name) int { return b.counts[x] - b.counts[y] })
	if b.counts[self] < keptClients && slices.Contains(candidates, self) {
		to = self
	}
	b.assigned[client] = to
	b.counts[to]++
	return to
}

// Dialled takes the result of an attempt to reach an assigned node. A node that has been reached stays a candidate for the rest of the
// burst unless it refuses, because this node may be too busy to hear its heartbeats or its answer in time.
func (b *burst) Dialled(node identity.Name, reached, timedOut bool) {
	if b.reachable != nil {
		b.reachable[node] = reached || timedOut && b.reachable[node]
	}
}

// Forget makes a node count as untried, so that it gets clients only while it is a candidate.
func (b *burst) Forget(node identity.Name) { delete(b.reachable, node) }
