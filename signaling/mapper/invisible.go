package mapper

import (
	"slices"
	"strings"
	"unicode"
)

const (
	brailleBlank       = '\u2800'
	mongolianSeparator = '\u180e'
	keycap             = "\ufe0f\u20e3"
	blackFlag          = '\U0001f3f4'
	firstTag, lastTag  = '\U000e0020', '\U000e007f'
)

// isInvisible includes all of Unicode's default-ignorable code points.
func isInvisible(r rune) bool {
	isIgnorable := unicode.In(r, unicode.Cf, unicode.Variation_Selector, unicode.Other_Default_Ignorable_Code_Point)
	return isIgnorable && !unicode.Is(unicode.Prepended_Concatenation_Mark, r) || r == brailleBlank
}

func hasInvisible(name string) bool {
	mayHave := strings.ContainsFunc(name, func(r rune) bool { return r == '%' || r > unicode.MaxASCII })
	return mayHave && strings.ContainsFunc(fold(name), isInvisible)
}

func foldVisible(name string) string { return compose(dropFunc(fold(name), isInvisible)) }

// Visible returns a local part without its invisible characters.
func Visible(local string) string {
	if !hasInvisible(local) {
		return local
	}
	tenant, name := Split(local)
	name = Name(foldVisible(name))
	if tenant == "" {
		return name
	}
	return "[" + Tenant(strings.TrimSpace(foldVisible(tenant))) + "]" + name
}

// HidesCharacters reports whether a local part has an invisible character that its script has no use for. Persian,
// the Indic scripts and emoji need joiners, variation selectors and tags.
func HidesCharacters(local string) bool {
	var base rune // the last visible character
	for _, r := range strings.ReplaceAll(fold(local), keycap, "") {
		if !isInvisible(r) {
			base = r
		} else if !mayShape(r, base) {
			return true
		}
	}
	return false
}

func mayShape(r, base rune) bool {
	if r >= firstTag && r <= lastTag {
		return base == blackFlag
	}
	isPlain := base <= unicode.MaxASCII || unicode.In(base, unicode.Latin, unicode.Greek, unicode.Cyrillic)
	return !isPlain && (r == mongolianSeparator || unicode.In(r, unicode.Join_Control, unicode.Variation_Selector))
}

// ResemblesAny reports whether a [Path] has invisible characters, and matches a pattern if those are ignored.
func ResemblesAny(patterns []string, path string) bool {
	if !hasInvisible(path) {
		return false
	}
	path = pattern(path, foldVisible)
	return slices.ContainsFunc(patterns, func(p string) bool { return Matches(pattern(p, foldVisible), path) })
}

// FoldTitle returns what titles have in common that differ only in case, spacing and invisible characters.
func FoldTitle(title string) string {
	return strings.Join(strings.Fields(strings.ToLower(compose(dropFunc(title, isInvisible)))), " ")
}
