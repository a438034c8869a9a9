package route

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

const (
	hopCost         = time.Millisecond
	minHysteresis   = 5 * time.Millisecond
	hysteresisRatio = 20 // 5 %
)

// Via returns the next hop to a target: the target itself if its link is up, and otherwise the best allowed relay (see the package
// comment). It returns false if there is no route.
func (t *Table) Via(now time.Time, target identity.Name, allowed func(identity.Name) bool) (next identity.Name, ok bool) {
	t.expire(now)
	if target == t.self {
		return "", false
	}
	if t.Up(target) {
		return target, true
	}
	costs := t.costs(target)
	if len(costs) == 0 {
		delete(t.relayRanks, target)
		return "", false
	}
	order := rankRelays(t.relayRanks[target], costs)
	if len(t.relayRanks) >= maxRelayRanks {
		clear(t.relayRanks)
	}
	t.relayRanks[target] = order
	for _, relay := range order {
		if allowed(relay) {
			return relay, true
		}
	}
	return "", false
}

// PathRevision changes whenever a path to a target opens or closes. It is 0 if there is none.
func (t *Table) PathRevision(target identity.Name) uint64 { return t.paths[target].revision }

// HasRelay reports whether a target can be reached through a peer that matches.
func (t *Table) HasRelay(target identity.Name, matches func(identity.Name) bool) bool {
	for relay, remote := range t.remote {
		if remote.rows[target].Up && t.Up(relay) && matches(relay) {
			return true
		}
	}
	return false
}

// costs returns the cost of reaching a target through each relay.
func (t *Table) costs(target identity.Name) map[identity.Name]time.Duration {
	costs := make(map[identity.Name]time.Duration)
	for relay, remote := range t.remote {
		if l := remote.rows[target]; l.Up && t.Up(relay) {
			costs[relay] = t.own[relay].cost() + l.cost()
		}
	}
	return costs
}

func (l Link) cost() time.Duration {
	return l.RTT/2 + hopCost + 2*l.RTT*time.Duration(l.Loss)/1000
}

// rankRelays updates a ranking of relays. No relay ranks above one that is cheaper by more than the hysteresis.
func rankRelays(order []identity.Name, costs map[identity.Name]time.Duration) []identity.Name {
	var kept []identity.Name
	unranked := maps.Clone(costs)
	for _, n := range order {
		_, isRelay := costs[n]
		if isRelay {
			kept = append(kept, n)
			delete(unranked, n)
		}
	}
	added := slices.SortedFunc(maps.Keys(unranked), func(a, b identity.Name) int {
		return cmp.Or(cmp.Compare(costs[a], costs[b]), cmp.Compare(a, b))
	})
	ranked := make([]identity.Name, 0, len(costs))
	var highest time.Duration
	for _, n := range append(kept, added...) {
		beats := func(cost time.Duration) bool { return cost-costs[n] > max(minHysteresis, cost/hysteresisRatio) }
		at := len(ranked)
		if beats(highest) {
			at = slices.IndexFunc(ranked, func(o identity.Name) bool { return beats(costs[o]) })
		}
		ranked = slices.Insert(ranked, at, n)
		highest = max(highest, costs[n])
	}
	return ranked
}
