package mapper

import (
	"slices"
	"strings"
)

// Path returns the form of a room that patterns are matched with: room or tenant/room, percent-encoded.
func Path(tenant, name string) string {
	spell := func(part string) string { return escape(strings.TrimFunc(fold(part), isSpace)) }
	if tenant == "" {
		return spell(name)
	}
	return label(spell(tenant)) + "/" + spell(name)
}

// Pattern converts room or tenant/room, with * as a wildcard, to the form of [Path].
func Pattern(typed string) string { return pattern(typed, fold) }

// UnpunctuatedPattern is [Pattern] for names that are [Unpunctuated].
func UnpunctuatedPattern(typed string) string {
	return pattern(typed, func(piece string) string { return drop(fold(piece), reserved) })
}

// Aliases returns the patterns of the rooms that a text opens besides those of its [Pattern].
func Aliases(typed string) []string {
	all := []string{Pattern(typed)}
	add := func(alias string) {
		// Punctuation that is all of a name still counts: "@*" must not become "*".
		if blankParts(alias) == blankParts(all[0]) && !slices.Contains(all, alias) {
			all = append(all, alias)
		}
	}
	for i := range variants("") {
		add(pattern(typed, func(piece string) string { return fold(variants(piece)[i]) }))
	}
	if parts := segments(typed); len(parts) > 1 && !strings.Contains(typed, "*") {
		add(Path("", Typed(strings.Join(parts, "-")))) // the start page knows no tenants
	}
	return all[1:]
}

func blankParts(pattern string) (n int) {
	for part := range strings.SplitSeq(pattern, "/") {
		if strings.Trim(unescape(part), "* ") == "" {
			n++
		}
	}
	return n
}

func segments(typed string) []string {
	parts := strings.Split(typed, "/")
	for i, part := range parts {
		parts[i] = strings.TrimFunc(part, isSpace)
	}
	return slices.DeleteFunc(parts, func(part string) bool { return part == "" })
}

// pattern spells the text between the wildcards and slashes.
func pattern(typed string, spell func(string) string) string {
	parts := segments(typed)
	for i, part := range parts {
		pieces := strings.Split(part, "*")
		for j, piece := range pieces {
			piece = spell(piece)
			if j == 0 {
				piece = strings.TrimLeftFunc(piece, isSpace)
			}
			if j == len(pieces)-1 {
				piece = strings.TrimRightFunc(piece, isSpace)
			}
			pieces[j] = escape(piece)
		}
		parts[i] = strings.Join(pieces, "*")
	}
	if len(parts) > 1 {
		parts[0] = label(parts[0])
	}
	return strings.Join(parts, "/")
}

// MatchesAny reports whether a [Path] matches one of the patterns.
func MatchesAny(patterns []string, path string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool { return Matches(pattern, path) })
}

// Matches reports whether a [Path] matches a pattern. In the worst case each * costs time linear in the length of both.
func Matches(pattern, path string) bool {
	pattern, path = comparisonForm(pattern), comparisonForm(path)
	pieces := strings.Split(pattern, "*")
	if len(pieces) == 1 {
		return pattern == path
	}
	first, last := pieces[0], pieces[len(pieces)-1]
	if len(path) < len(first)+len(last) || !strings.HasPrefix(path, first) || !strings.HasSuffix(path, last) {
		return false
	}
	path = path[len(first) : len(path)-len(last)]
	for _, piece := range pieces[1 : len(pieces)-1] {
		at := strings.Index(path, piece)
		if at < 0 {
			return false
		}
		path = path[at+len(piece):]
	}
	return true
}

// comparisonForm unites the two lower cases of Σ and of İ, and moves the digits of escapes out of ASCII, so that a
// wildcard cannot end inside one: *2026 must not match board%2026.
func comparisonForm(encoded string) string {
	if !strings.Contains(encoded, "%") {
		return encoded
	}
	b := []byte(strings.ReplaceAll(strings.ReplaceAll(encoded, "%cf%82", "%cf%83"), "i%cc%87", "i"))
	for i := range len(b) - 2 {
		if b[i] == '%' {
			b[i+1] |= 0x80
			b[i+2] |= 0x80
		}
	}
	return string(b)
}
