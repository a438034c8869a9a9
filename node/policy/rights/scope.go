package rights

import (
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/signaling/mapper"
)

// Scope is the set of rooms that a token is valid for, according to its claims room and sub.
type Scope struct {
	Room string `json:"room,omitempty"` // a name, or "*"
	// Pattern makes a single .* in Room a wildcard, as in Jitsi.
	Pattern bool `json:"pattern,omitempty"`
	// Tenant owns the rooms: a tenant's name, "*", or the domain for rooms without a tenant.
	Tenant string `json:"tenant,omitempty"`
	// Domain is set if Tenant is checked for every room. If it is "", Tenant is checked only for the rooms of tenants.
	Domain string `json:"domain,omitempty"`
}

// HasAllRooms reports whether rooms of every name are in the scope, which may be nil.
func (s *Scope) HasAllRooms() bool {
	return s == nil || slices.Contains([]string{"", "*", ".*"}, s.Room)
}

// patternSpecials are the characters that Jitsi forbids in a room pattern, apart from its single .*
const patternSpecials = "^$()%.[]*+-?"

// denial returns why a room is outside the scope, or "" if it is inside.
func (s *Scope) denial(tenant, name string) string {
	const other = "the token is for another room"
	room, sub := strings.ToLower(s.Room), strings.ToLower(s.Tenant)
	if namesTenant(sub) && sub != "*" && mapper.Tenant(sub) == tenant {
		sub = tenant
	}
	owner := tenant
	if tenant == "" {
		owner = s.Domain
	}
	if s.Domain != "" && sub != "*" && sub != owner {
		return "the token is for another tenant or domain (sub)"
	}
	switch {
	case s.Pattern:
		prefix, suffix, wildcard := strings.Cut(room, ".*")
		if strings.ContainsAny(prefix+suffix, patternSpecials) {
			return "the token's room pattern has more than one .* or a forbidden character"
		}
		if !wildcard && name != room {
			return other
		}
		rest, hasPrefix := strings.CutPrefix(name, prefix)
		if !hasPrefix || !strings.HasSuffix(rest, suffix) {
			return other
		}
	case room == "", room == "*":
	case name != room && !slices.Contains(mapper.Spellings(s.Room), mapper.Name(name)):
		return other
	}
	limitsTenant := room != "" && (room != "*" || namesTenant(sub))
	otherTenant := tenant != "" && sub != "*" && sub != tenant
	if limitsTenant && otherTenant {
		return "the token is for a room of another tenant (sub)"
	}
	return ""
}

// namesTenant tells a tenant from the server's host name, which many applications put into sub.
func namesTenant(sub string) bool {
	return sub != "" && sub != "localhost" && !strings.ContainsAny(sub, ".:")
}
