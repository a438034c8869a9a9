package binding

import (
	"maps"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// Policy says which nodes may carry which rooms. The nil policy binds nothing.
type Policy struct {
	lists   map[uint32]Rules         // by digest
	regions map[identity.Name]string // of the members
}

// Area is where one room may be. The zero value is everywhere.
type Area struct {
	Regions []string // sorted; empty for a bound room when the nodes' rules contradict each other
	policy  *Policy
}

// Area returns where a room may be, by its JID or the local part of it.
func (p *Policy) Area(room string) Area {
	if p == nil {
		return Area{}
	}
	return p.AreaOfPattern(canonical(room))
}

// AreaOfPattern is Area for the pattern of one of [Policy.Rules].
func (p *Policy) AreaOfPattern(pattern string) Area {
	var area Area
	for _, rules := range p.lists {
		rule, ok := rules.Match(pattern)
		switch {
		case !ok:
		case area.Bound():
			area.Regions = slices.DeleteFunc(slices.Clone(area.Regions), func(r string) bool { return !slices.Contains(rule.Regions, r) })
		default:
			area = Area{Regions: rule.Regions, policy: p}
		}
	}
	return area
}

// Bound reports whether a rule binds the room.
func (a Area) Bound() bool { return a.policy != nil }

// Has reports whether a node may carry the room.
func (a Area) Has(node identity.Name) bool { return !a.Bound() || a.policy.in(a.Regions, node) }

// Filter returns those of the nodes that may carry the room, and leaves its argument unchanged.
func (a Area) Filter(nodes []identity.Name) []identity.Name {
	if !a.Bound() {
		return nodes
	}
	return slices.DeleteFunc(slices.Clone(nodes), func(n identity.Name) bool { return !a.Has(n) })
}

// Equal reports whether two rooms may be in the same places.
func (a Area) Equal(b Area) bool { return a.Bound() == b.Bound() && slices.Equal(a.Regions, b.Regions) }

// Refusal tells a client why a node outside the area does not admit it.
func (a Area) Refusal() string {
	if len(a.Regions) == 0 {
		return "the servers disagree about the regions of this room"
	}
	return "this room is held only on servers in " + strings.Join(a.Regions, ", ")
}

func (p *Policy) in(regions []string, node identity.Name) bool {
	region, isMember := p.regions[node]
	return isMember && slices.Contains(regions, region)
}

// MayRelay reports whether a relay may carry every room that all the ends may carry. It decides for traffic whose room is not known.
func (p *Policy) MayRelay(relay identity.Name, ends ...identity.Name) bool {
	if p == nil {
		return true
	}
	for _, rules := range p.lists {
		for _, rule := range rules {
			outside := func(n identity.Name) bool { return !p.in(rule.Regions, n) }
			if outside(relay) && !slices.ContainsFunc(ends, outside) {
				return false
			}
		}
	}
	return true
}

// Rules returns the rules of all nodes.
func (p *Policy) Rules() Rules {
	if p == nil {
		return nil
	}
	var all Rules
	for _, digest := range slices.Sorted(maps.Keys(p.lists)) {
		all = append(all, p.lists[digest]...)
	}
	return all
}

// Equal reports whether two policies have the same rules and nodes.
func (p *Policy) Equal(o *Policy) bool {
	if p == nil || o == nil {
		return p == o
	}
	return maps.Equal(p.regions, o.regions) && maps.EqualFunc(p.lists, o.lists, func(Rules, Rules) bool { return true })
}
