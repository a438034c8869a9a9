package route

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

const (
	minGain       = 25 * time.Millisecond // one-way delay that a route change must save
	gainRatio     = 4                     // it must also save a quarter of the cost
	returnMargin  = 10 * time.Millisecond // extra cost that the direct link may have when routes return to it
	extraCopyCost = 15 * time.Millisecond // for a node that would not otherwise receive the source from the origin
	drainingCost  = time.Second
)

// detour is the choice between the direct link to an origin and a third node.
type detour struct {
	direct       damper
	via          identity.Name // while the direct link is avoided
	outperformed holdTimer     // another third node is much better
	unbeatenAt   time.Time     // of the last search, if that found no alternative
}

type candidate struct {
	Route
	quality
}

// cheaper returns the better candidate; a may be the zero value. Names break ties.
func cheaper(a, b candidate) candidate {
	if a.Via == "" || b.cost() < a.cost() || b.cost() == a.cost() && b.Via < a.Via {
		return b
	}
	return a
}

func muchBetter(a, b quality) bool { return b.cost()-a.cost() > max(minGain, b.cost()/gainRatio) }

// detour returns the route that replaces the direct link to an origin, or the direct route.
func (p *Planner) detour(now time.Time, n Network, origin identity.Name) Route {
	d := p.detours[origin]
	if d == nil {
		d = &detour{}
		p.detours[origin] = d
	}
	up, direct := n.usable(origin), n.Table.quality(p.self, origin)
	if !up && n.Table.Up(origin) && !d.direct.avoided {
		return Route{} // the link is being dialed
	}
	if up && direct.loss <= repairedLoss && now.Before(n.nextSearch(d.unbeatenAt)) {
		return Route{}
	}
	var best, chosen candidate
	elected := make(ingresses)
	for via := range n.Table.remote {
		if up && !d.direct.avoided && !muchBetter(n.Table.through(via, origin), direct) {
			continue
		}
		c, ok := p.candidate(n, origin, via, elected)
		if !ok {
			continue
		}
		if via == d.via {
			chosen = c
		}
		best = cheaper(best, c)
	}
	d.unbeatenAt = time.Time{}
	if best.Via == "" {
		d.unbeatenAt = now
	}
	if chosen.Via == "" || d.outperformed.lasted(now, muchBetter(best.quality, chosen.quality), minQualityHold) {
		chosen = best
		d.outperformed = holdTimer{}
	}
	switch {
	case chosen.Via == "" || up && muchBetter(direct, chosen.quality) && chosen.loss > max(direct.loss, repairedLoss):
		d.direct.restore(now)
	case !up:
		d.direct.fail(now)
	default:
		recovered := direct.cost() <= chosen.cost()+returnMargin && direct.loss <= max(cleanLoss, chosen.loss)
		d.direct.update(now, muchBetter(chosen.quality, direct), recovered)
	}
	if !d.direct.avoided {
		chosen = candidate{}
	}
	d.via = chosen.Via
	return chosen.Route
}

// candidate returns the detour through one node: a holder relays, any other node forwards datagrams.
func (p *Planner) candidate(n Network, origin, via identity.Name, elected ingresses) (candidate, bool) {
	if !n.Table.link(via, origin).Up || !n.usable(via) {
		return candidate{}, false
	}
	c := candidate{Route{via, wire.RoleRelay}, n.Table.through(via, origin)}
	holds := slices.Contains(n.Holders, via)
	if !holds {
		c.Role = wire.RoleTransit
	}
	if !holds || p.isLeaf(n, origin, via, elected) {
		c.delay += extraCopyCost
	}
	if n.Node(via).Draining {
		c.delay += drainingCost
	}
	return c, holds || n.forwards(via, origin)
}
