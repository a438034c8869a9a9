package mapper

import (
	"regexp"
	"strings"
	"unicode"
)

// The shapes of generated names. Such a name is a secret, because it is all that a guest needs.
const (
	// nodeShape is that of a stored room's name, such as kabo-mitu-sela-duno-fapi.
	nodeShape = `(?:(?:[bdfghklmnprstvz][aeiou]){2}-){4}(?:[bdfghklmnprstvz][aeiou]){2}`
	// pageShape is that of an instant meeting's code, such as kdtx-mbqr-wzhn.
	pageShape = `(?:[bcdfghjkmnp-tv-z]{4}-){2}[bcdfghjkmnp-tv-z]{4}`
)

var (
	nodeName   = regexp.MustCompile(`^` + nodeShape + `$`)
	pageName   = regexp.MustCompile(`^` + pageShape + `$`)
	nameInText = regexp.MustCompile(`\b(?:` + nodeShape + `|` + pageShape + `)\b`)
)

// IsGenerated reports whether a local part has the shape of the names that nodes or the start page generate.
func IsGenerated(local string) bool {
	_, name := Split(local)
	return nodeName.MatchString(name) || pageName.MatchString(name)
}

// IsMeetingCode is [IsGenerated] for the start page's names alone, which open a meeting without a stored room.
func IsMeetingCode(local string) bool {
	_, name := Split(local)
	return pageName.MatchString(name)
}

// PublicTitle returns a title for files and for those who lack the room's link: without generated names, which many
// kept meetings have as their title, and without the characters that reorder text.
func PublicTitle(title string) string {
	title = dropFunc(title, func(r rune) bool { return unicode.Is(unicode.Bidi_Control, r) })
	return strings.TrimSpace(nameInText.ReplaceAllString(title, ""))
}
