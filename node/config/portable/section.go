package portable

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// Encode returns the canonical text of a value that was decoded from JSON.
func Encode(value any) string {
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(value) // it was decoded from JSON
	return strings.TrimSpace(text.String())
}

// Decode returns the value of a section's key. What is not JSON stays text, which its parser refuses.
func (v Value) Decode() (field any) {
	decoder := json.NewDecoder(strings.NewReader(v.Text))
	decoder.UseNumber()
	if !v.IsDefault() && decoder.Decode(&field) != nil {
		return v.Text
	}
	return field
}

// Sections returns the sections in a list, or value itself if it is a section.
func Sections(value any) []map[string]any {
	var all []map[string]any
	for _, one := range elements(value) {
		if fields, ok := one.(map[string]any); ok {
			all = append(all, fields)
		}
	}
	return all
}

func elements(value any) []any {
	if list, isList := value.([]any); isList {
		return list
	}
	return []any{value}
}

// ShareIssuer reports whether two entries of a login method can apply to the same user, however they spell their
// issuers. A directory has none, and so always does.
func ShareIssuer(a, b map[string]any) bool {
	theirs := issuers(b)
	return slices.Contains(theirs, "*") || slices.ContainsFunc(issuers(a), func(name string) bool { return name == "*" || slices.Contains(theirs, name) })
}

func issuers(entry map[string]any) (names []string) {
	for _, text := range elements(entry["issuer"]) {
		for name := range strings.SplitSeq(fmt.Sprint(text), ",") {
			names = append(names, strings.TrimRight(strings.TrimSpace(name), "/"))
		}
	}
	return names
}
