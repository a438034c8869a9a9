package binding

import (
	"hash/crc32"
	"strings"

	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

// Rules are the bindings in one node's settings. The first that matches counts.
type Rules []wire.Binding

// Digest identifies the rules in gossip. It is 0 only for no rules.
func (r Rules) Digest() uint32 {
	if len(r) == 0 {
		return 0
	}
	return max(1, crc32.ChecksumIEEE(wire.Append(nil, wire.Bindings{Rules: r}, wire.BindingsVersion)))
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
