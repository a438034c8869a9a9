package config

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/node/policy/rights"
)

// requiredClaims reads the key require. Commas do not separate values here, because a part of a value could match
// another organisation's users.
func (s *section) requiredClaims() rights.Required {
	claims, _ := s.take("require").(map[string]any)
	if !s.has("require") {
		return nil
	}
	if len(claims) == 0 {
		s.fail("require", invalid("it names no claim", "claims with their values below it, such as hd: example.org"))
	}
	required := rights.Required{}
	for _, name := range slices.Sorted(maps.Keys(claims)) {
		values, ok := claims[name].([]any)
		if !ok {
			values = []any{claims[name]}
		}
		var accepted []string
		for _, value := range values {
			switch value.(type) {
			case string, json.Number, bool:
				accepted = append(accepted, strings.TrimSpace(fmt.Sprint(value)))
			default:
				accepted = append(accepted, "")
			}
		}
		if name == "" || len(accepted) == 0 || slices.Contains(accepted, "") {
			s.fail("require: "+name, invalid("a value is empty or not text", `a value, a list of values, or "*" for any; text that begins with # needs quotes`))
		}
		required[name] = accepted
	}
	return required
}

// warnIfPublic warns of Google as an issuer unless a required claim restricts it to the organisation's accounts.
func (s *section) warnIfPublic(issuer string, required rights.Required) {
	if strings.Trim(strings.TrimPrefix(strings.ToLower(issuer), "https://"), "/") != "accounts.google.com" {
		return
	}
	for _, claim := range []string{"hd", "email", "sub"} {
		if len(required[claim]) > 0 && !slices.Contains(required[claim], rights.AnyValue) {
			return
		}
	}
	s.warn("issuer", "EVERY GOOGLE ACCOUNT IN THE WORLD can log in and has the rights of users, unless the app is Internal at Google; add require: {hd: your-domain.example}")
}
