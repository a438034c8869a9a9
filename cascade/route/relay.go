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

// Relays returns the peers through which a target can be reached, sorted.
func (t *Table) Relays(target identity.Name) []identity.Name {
	return slices.Sorted(maps.Keys(t.costs(target)))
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
	kept := slices.DeleteFunc(slices.Clone(order), func(n identity.Name) bool { _, ok := costs[n]; return !ok })
	added := slices.DeleteFunc(slices.Collect(maps.Keys(costs)), func(n identity.Name) bool { return slices.Contains(kept, n) })
	slices.SortFunc(added, func(a, b identity.Name) int { return cmp.Or(cmp.Compare(costs[a], costs[b]), cmp.Compare(a, b)) })
	var ranked []identity.Name
	for _, n := range append(kept, added...) {
		at := slices.IndexFunc(ranked, func(o identity.Name) bool {
			return costs[o]-costs[n] > max(minHysteresis, costs[o]/hysteresisRatio)
		})
		if at < 0 {
			at = len(ranked)
		}
		ranked = slices.Insert(ranked, at, n)
	}
	return ranked
}
