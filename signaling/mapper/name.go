package mapper

import (
	"net/url"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/cases"
	"golang.org/x/text/language"
	"golang.org/x/text/unicode/norm"
)

const (
	// reserved are the characters that clients drop from a link, unless they are percent-encoded.
	reserved = reservedInBrowser + `"<>`
	// reservedInBrowser are those that a browser's address bar does not encode.
	reservedInBrowser = `:?#[]@$&+,;=` + marks
	// marks are those that JavaScript's encodeURIComponent does not encode, so the start page drops them too.
	marks = `!'()*`

	// maxDecodings bounds the layers of percent-encoding that are removed from a name.
	maxDecodings = 4
)

var unescapeMarks = strings.NewReplacer("%21", "!", "%28", "(", "%29", ")", "%2a", "*")

// Name returns the local part of the room with a name, which may be percent-encoded. It is roomNode of the web client.
func Name(text string) string {
	text = strings.TrimFunc(drop(unescape(text), "'"), isSpace)
	// Unlike strings.ToLower, this agrees with JavaScript about a final Σ and about İ.
	return unescapeMarks.Replace(escape(cases.Lower(language.Und).String(compose(text))))
}

// InLink returns the local part of the room that a segment of a URL's path opens.
func InLink(segment string) string { return Name(drop(segment, reserved)) }

// Typed returns the local part of the room that a name opens on the start page.
func Typed(text string) string { return Name(drop(compose(text), marks)) }

// Spellings returns the local parts of all rooms that a name opens, the most literal first.
func Spellings(text string) []string {
	var all []string
	for _, variant := range variants(text) {
		if name := Name(variant); name != "" && !slices.Contains(all, name) {
			all = append(all, name)
		}
	}
	return all
}

// variants returns what is left of a text in an encoded link, on the start page, in an address bar and in a plain link.
func variants(text string) [4]string {
	return [...]string{text, drop(compose(text), marks), drop(text, reservedInBrowser), drop(text, reserved)}
}

// Tenant returns the label of the tenant in a segment of a URL's path. A dot would end the label, and becomes "_" as in
// Jitsi. Clients learn the label from config.js.
func Tenant(segment string) string { return label(escape(strings.ToLower(compose(unescape(segment))))) }

func label(tenant string) string { return strings.ReplaceAll(tenant, ".", "_") }

// Unpunctuated returns what all [Spellings] of a name have in common, percent-encoded.
func Unpunctuated(name string) string {
	return escape(strings.TrimFunc(drop(fold(name), reserved), isSpace))
}

// fold returns the text of a name, whichever client has encoded it.
func fold(name string) string {
	for range maxDecodings {
		name = unescape(name)
	}
	return strings.ToLower(compose(drop(compose(name), "'")))
}

func compose(text string) string { return norm.NFKC.String(strings.ToValidUTF8(text, "\uFFFD")) }

func escape(text string) string {
	return strings.ToLower(strings.ReplaceAll(url.QueryEscape(text), "+", "%20"))
}

// unescape leaves a text that is not percent-encoded UTF-8 as it is, as clients do.
func unescape(text string) string {
	if decoded, err := url.PathUnescape(text); err == nil && utf8.ValidString(decoded) {
		return decoded
	}
	return text
}

func drop(text, characters string) string {
	return dropFunc(text, func(r rune) bool { return strings.ContainsRune(characters, r) })
}

func dropFunc(text string, matches func(rune) bool) string {
	return strings.Map(func(r rune) rune {
		if matches(r) {
			return -1
		}
		return r
	}, text)
}

// isSpace reports whether JavaScript trims a character.
func isSpace(r rune) bool { return unicode.IsSpace(r) && r != '\u0085' || r == '\ufeff' }

// OfLink returns the bare JID of the room whose link has these segments, as the page spells it. tenant may be "".
func (m Mapper) OfLink(tenant, name string) (jid string, ok bool) {
	local := InLink(name)
	if local != "" && tenant != "" {
		local = "[" + Tenant(tenant) + "]" + local
	}
	found, _, err := m.Find(local + "@" + m.Rooms())
	if err != nil {
		return "", false
	}
	return found.JID.Bare().String(), true
}
