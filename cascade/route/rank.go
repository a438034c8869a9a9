package route

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// promotionDuration is how long a node subscribes directly for a peer that it had to refuse as a relay. It covers the peer's next attempt.
const promotionDuration = maxBackoff + time.Second

// permitted returns the routes of a source on which this node can keep serving it, or all routes if there is none.
func (p *Subscriptions) permitted(now time.Time, u *remoteSource) []Route {
	limit := p.serving.maxRank(u.source)
	if now.Before(u.promotedUntil) {
		limit = rankDirect
	}
	all := slices.DeleteFunc(slices.Clone(p.routes(u.origin)), func(r Route) bool { return p.disconnected[r.upstream(u.origin)] })
	for ; limit < rankLeaf; limit++ {
		if low := slices.DeleteFunc(slices.Clone(all), func(r Route) bool { return r.rank() > limit }); len(low) > 0 {
			return low
		}
	}
	return all
}

// maxRank returns the highest rank that this node's own subscription of a source may have.
func (s *Serving) maxRank(source room.SourceName) routeRank {
	limit := rankLeaf
	for _, peer := range s.peers {
		for _, d := range peer.sources[source] {
			limit = min(limit, max(d.route.rank()-1, rankDirect))
		}
	}
	return limit
}

// ranksBelow reports whether all subscriptions of a source have a lower rank.
func (p *Subscriptions) ranksBelow(source room.SourceName, rank routeRank) bool {
	u := p.sources[source]
	return u == nil || (u.current == nil || u.current.route.rank() < rank) && (u.old == nil || u.old.route.rank() < rank)
}

func (p *Subscriptions) hasRouteBelow(origin identity.Name, rank routeRank) bool {
	return slices.ContainsFunc(p.routes(origin), func(r Route) bool { return r.rank() < rank })
}

// Admit reports whether this node can be the relay or ingress that a Subscribe asks for. If only its current route prevents that, the next
// Reroute changes the route.
func (p *Subscriptions) Admit(now time.Time, f wire.Subscribe) bool {
	rank := FromSubscribe(f).rank()
	throughSubscriber := slices.Contains(p.routes(f.Path[0]), Route{Via: f.Path[len(f.Path)-1]})
	if !p.hasRouteBelow(f.Path[0], rank) || rank == rankLeaf && throughSubscriber {
		return false
	}
	if p.ranksBelow(f.Source, rank) {
		return true
	}
	switch u := p.sources[f.Source]; {
	case !u.idleSince.IsZero():
		u.idleSince = now.Add(-unsubscribeDelay)
	case rank == rankDetour:
		u.promotedUntil = now.Add(promotionDuration)
	}
	return false
}

// Recheck revokes the subscriptions that this node can no longer serve, and notifies leaves of changed paths. The caller runs it after the
// node's own subscriptions have changed.
func (p *Subscriptions) Recheck() ([]Send, []Demand) {
	var sends []Send
	var changes []Demand
	for _, node := range slices.Sorted(maps.Keys(p.serving.peers)) {
		subs := p.serving.peers[node].subs
		for _, id := range slices.Sorted(maps.Keys(subs)) {
			d := subs[id]
			// A direct subscription from before the source moved away makes this node a relay.
			u, rank := p.sources[d.source], max(d.route.rank(), rankDetour)
			if u == nil || u.origin == p.self {
				continue
			}
			if !p.ranksBelow(d.source, rank) || rank == rankLeaf && !p.hasRouteBelow(u.origin, rank) {
				end, change := p.serving.revoke(node, d)
				sends, changes = append(sends, end), append(changes, change...)
				continue
			}
			s := u.upstream()
			if u.old != nil && s.route.Via == "" {
				s = u.old // a detour counts while packets may still arrive on it
			}
			if rank != rankLeaf || s == nil || s.route.Via == d.detour || slices.Contains(s.path, node) {
				continue
			}
			d.detour = s.route.Via
			sends = append(sends, Send{node, wire.Routed{Room: p.room, Sub: id, Path: append(slices.Clone(s.path), node)}})
		}
	}
	return sends, changes
}

// HandleRouted records the full path of a subscription. It returns an error if the sender is not the subscription's ingress.
func (p *Subscriptions) HandleRouted(from identity.Name, f wire.Routed) error {
	s := p.subs[f.Sub]
	if s == nil {
		return nil // the subscription has ended
	}
	n := len(f.Path)
	if s.route != (Route{from, wire.RoleIngress}) || n < 3 || f.Path[n-1] != p.self || f.Path[n-2] != from {
		return fmt.Errorf("accept path %q for subscription %d: %s is not its ingress", f.Path, f.Sub, from)
	}
	s.path = f.Path
	return nil
}
