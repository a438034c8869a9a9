package rights

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
)

// Claims are the claims of a token or of a provider's userinfo, decoded with numbers as [json.Number].
type Claims map[string]any

// Find returns a claim, or nil. Dots descend into objects (realm_access.roles); keys may contain dots themselves, as
// client IDs do.
func (c Claims) Find(name string) any {
	if value, ok := c[name]; ok {
		return value
	}
	for i := range len(name) {
		if name[i] != '.' {
			continue
		}
		if inner, ok := c[name[:i]].(map[string]any); ok {
			if value := Claims(inner).Find(name[i+1:]); value != nil {
				return value
			}
		}
	}
	return nil
}

// Values returns a claim as text: its value, the elements of a list, or the keys of an object. Empty values are left out.
func (c Claims) Values(name string) []string {
	var values []string
	switch claim := c.Find(name).(type) {
	case map[string]any:
		values = slices.Sorted(maps.Keys(claim))
	case []any:
		for _, element := range claim {
			values = append(values, scalarText(element))
		}
	default:
		values = []string{scalarText(claim)}
	}
	return slices.DeleteFunc(values, func(v string) bool { return v == "" })
}

func scalarText(value any) string {
	switch value := value.(type) {
	case string:
		return value
	case json.Number:
		return value.String()
	case bool:
		return strconv.FormatBool(value)
	}
	return ""
}

// AnyValue accepts a required claim with every value that is not empty.
const AnyValue = "*"

// Required lists the accepted values of each claim that a person must have. A claim without accepted values admits nobody.
type Required map[string][]string

// Match returns the accepted value that each claim has. If a claim has none, ok is false and unmet is its name.
func (r Required) Match(claims Claims) (matched map[string]string, unmet string, ok bool) {
	for _, name := range slices.Sorted(maps.Keys(r)) {
		values := claims.Values(name)
		i := slices.IndexFunc(r[name], func(accepted string) bool {
			return slices.Contains(values, accepted) || accepted == AnyValue && len(values) > 0
		})
		if i < 0 {
			return nil, name, false
		}
		if matched == nil {
			matched = map[string]string{}
		}
		matched[name] = r[name][i]
	}
	return matched, "", true
}

// MetBy reports whether the claims that a user matched at login satisfy r, which may have changed since.
func (r Required) MetBy(p *Person) bool {
	for name, accepted := range r {
		value, ok := p.Matched[name]
		if !ok || !slices.Contains(accepted, value) && !slices.Contains(accepted, AnyValue) {
			return false
		}
	}
	return true
}
