package binding

import (
	"hash/crc32"
	"net/url"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

// maxDecodings bounds the layers of percent-encoding that are removed from a name.
const maxDecodings = 4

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
func Pattern(tenant, name string) string {
	return join(tenant, name, func(typed string) string {
		pieces := strings.Split(strings.TrimSpace(typed), "*")
		for i, piece := range pieces {
			pieces[i] = encode(decode(piece))
		}
		return strings.Join(pieces, "*")
	})
}

// Room returns the local part of the room at a link, from the two parts of the link's path.
func Room(tenant, name string) string {
	if tenant == "" {
		return spell(name)
	}
	return "[" + spell(tenant) + "]" + spell(name)
}

// canonical returns the name that patterns are matched with, for a room's JID or its local part.
func canonical(room string) string {
	local, _, _ := strings.Cut(room, "@")
	tenant, name := mapper.Split(local)
	return join(tenant, name, spell)
}

func join(tenant, name string, spelling func(string) string) string {
	if tenant == "" {
		return spelling(name)
	}
	return strings.ReplaceAll(spelling(tenant), ".", "_") + "/" + spelling(name)
}

func spell(part string) string { return encode(strings.TrimSpace(decode(part))) }

func encode(text string) string { return mapper.Name(url.PathEscape(text)) }

func decode(part string) string {
	for range maxDecodings {
		text, err := url.PathUnescape(part)
		if err != nil || text == part {
			break
		}
		part = text
	}
	return strings.Map(func(r rune) rune {
		if strings.ContainsRune(mapper.Reserved, r) {
			return -1
		}
		return r
	}, norm.NFKC.String(part))
}
