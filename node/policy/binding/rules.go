package binding

import (
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

// Rules are the bindings of the cluster, or of one node. The first that matches counts.
type Rules []wire.Binding

// Digest identifies the rules in gossip. It is 0 only for no rules.
func (r Rules) Digest() uint32 {
	if len(r) == 0 {
		return 0
	}
	return max(1, wire.BindingsSum(r))
}

// Match returns the first rule that covers a name or a pattern in canonical spelling.
func (r Rules) Match(name string) (wire.Binding, bool) {
	for _, rule := range r {
		if mapper.Matches(rule.Pattern, name) {
			return rule, true
		}
	}
	return wire.Binding{}, false
}

// flatten merges both lists into the one whose digest a node gossips. It binds as they do, except where two patterns
// overlap and neither covers the other, or where it would be too long.
func flatten(cluster, own Rules) Rules {
	var all Rules
	for _, o := range own {
		within := func(c wire.Binding) []string {
			return slices.DeleteFunc(slices.Clone(o.Regions), func(region string) bool { return !slices.Contains(c.Regions, region) })
		}
		for _, c := range cluster {
			if mapper.Matches(c.Pattern, o.Pattern) {
				o.Regions = within(c)
				break
			}
			if mapper.Matches(o.Pattern, c.Pattern) {
				all = append(all, wire.Binding{Pattern: c.Pattern, Regions: within(c)})
			}
		}
		all = append(all, o)
		if len(all)+len(cluster) > wire.MaxBindings {
			return own
		}
	}
	return append(all, cluster...)
}

// Pattern returns the canonical spelling of a pattern that an operator typed. The tenant is "" for none.
func Pattern(tenant, name string) string { return mapper.UnpunctuatedPattern(tenant + "/" + name) }

// Room returns a local part that is bound like the room at a link, from the two parts of the link's path.
func Room(tenant, name string) string {
	if tenant == "" {
		return mapper.Unpunctuated(name)
	}
	return "[" + mapper.Unpunctuated(tenant) + "]" + mapper.Unpunctuated(name)
}

// canonical returns the name that patterns are matched with, for a room's JID or its local part.
func canonical(room string) string {
	local, _, _ := strings.Cut(room, "@")
	tenant, name := mapper.Split(local)
	return mapper.Path(mapper.Unpunctuated(tenant), mapper.Unpunctuated(name))
}
