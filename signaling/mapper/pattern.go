package mapper

import "strings"

// Pattern converts a room pattern to the form of room names in URLs: lower case and percent-encoded.
func Pattern(typed string) string {
	parts := strings.Split(strings.Trim(strings.TrimSpace(typed), "/"), "/")
	for i, part := range parts {
		encode := Name
		if i == 0 && len(parts) > 1 {
			encode = Tenant
		}
		pieces := strings.Split(part, "*")
		for j, piece := range pieces {
			pieces[j] = encode(piece)
		}
		parts[i] = strings.Join(pieces, "*")
	}
	return strings.Join(parts, "/")
}

// Matches reports whether a name matches a pattern. In the worst case each * costs time linear in the length of both.
func Matches(pattern, name string) bool {
	pieces := strings.Split(pattern, "*")
	if len(pieces) == 1 {
		return pattern == name
	}
	first, last := pieces[0], pieces[len(pieces)-1]
	if len(name) < len(first)+len(last) || !strings.HasPrefix(name, first) || !strings.HasSuffix(name, last) {
		return false
	}
	name = name[len(first) : len(name)-len(last)]
	for _, piece := range pieces[1 : len(pieces)-1] {
		at := strings.Index(name, piece)
		if at < 0 {
			return false
		}
		name = name[at+len(piece):]
	}
	return true
}
