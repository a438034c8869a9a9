package naming

import (
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
	"golang.org/x/text/width"
)

const maxTextBytes = 32 << 10

var (
	// lexeme is a quotation, an address in brackets, a comment, a word or any other character.
	lexeme = regexp.MustCompile(`"(?:[^"\\\n]|\\.)*"|'[^'@<;\n]*,[^'@<;\n]*'\B|<[^<>]*>|\[mailto:[^\]]*\]|` +
		`\([^()\n]*\)|[^\s"<>,;(]+|(?s:.)`)
	distinguishedName = regexp.MustCompile(`^[^\s,;"<@]+=[^,;\n]+(, ?\w+=[^,;\n]+)+$`)
	method            = regexp.MustCompile(`^(?i:account|directory|openid|token): *`)
	mailto            = regexp.MustCompile(`^(?i:mailto:|smtp:)`)
	// clutter is a link's query, the link that Outlook appends to an address, or a list's bullet.
	clutter = regexp.MustCompile(`(?im)(mailto:) *([^\s?<>]*)(?:\?[^\s<>)\]"]*)?|(@[\w.-]+)<mailto:[^<>]*>|^ *[-*•] `)
)

// Parse returns the people in a text, which commas, semicolons, tabs or line ends separate. Spaces separate only
// addresses and keys, because an ID may have them. Quotes keep any ID whole, and around a key they allow Go's escapes.
// It fails where it would have to guess.
func Parse(text string) ([]Name, error) {
	if len(text) > maxTextBytes || !utf8.ValidString(text) {
		return nil, fmt.Errorf("want at most %d bytes of UTF-8", maxTextBytes)
	}
	key, isKey := unquoteKey(strings.TrimSpace(text))
	if isKey {
		return []Name{key}, nil
	}
	cleaned := strings.TrimSpace(norm.NFC.String(strings.Map(plainRune, width.Fold.String(text))))
	if strings.ContainsFunc(cleaned, func(r rune) bool { return r != '\n' && unicode.IsControl(r) }) {
		return nil, errors.New("want names without control characters")
	}
	if distinguishedName.MatchString(cleaned) {
		return []Name{Name(cleaned)}, nil
	}
	cleaned = clutter.ReplaceAllString(cleaned, "$1$2$3")
	var all []Name
	for _, line := range split(lexeme.FindAllString(cleaned, -1), ";", "\n") {
		names, err := parseLine(split(line, ","))
		if err != nil {
			return nil, fmt.Errorf("%.80q: %w", line.text(), err)
		}
		all = append(all, names...)
	}
	return all, nil
}

// plainRune undoes what word processors and input methods do to a text.
func plainRune(r rune) rune {
	switch {
	case strings.ContainsRune("\t\n\r\u2028\u2029", r):
		return '\n'
	case unicode.IsSpace(r):
		return ' '
	case unicode.In(r, unicode.Cf, unicode.Variation_Selector, unicode.Other_Default_Ignorable_Code_Point):
		return -1
	case strings.ContainsRune("'‘’‚`", r):
		return '\''
	case unicode.Is(unicode.Quotation_Mark, r):
		return '"'
	case r == '、', r == '،':
		return ','
	case r == '。':
		return '.'
	case r == '\u2010', r == '\u2011':
		return '-'
	}
	return r
}

// phrase is a run of lexemes.
type phrase []string

func (p phrase) text() string { return strings.TrimSpace(strings.Join(p, "")) }

// split omits blank parts.
func split(p phrase, separators ...string) (parts []phrase) {
	start := 0
	for i := 0; i <= len(p); i++ {
		if i < len(p) && !slices.Contains(separators, p[i]) {
			continue
		}
		if p[start:i].text() != "" {
			parts = append(parts, p[start:i])
		}
		start = i + 1
	}
	return parts
}

var (
	errComma  = errors.New("unclear whether the comma separates people; use a semicolon, or only the address")
	errNoName = errors.New("want a user name, an email address, or Name <address>")
)

// parseLine reads the parts between commas. Outlook leaves the comma in Ray, Bob <bob@example.org> unquoted, and the
// user ray must not get anything from that.
func parseLine(parts []phrase) ([]Name, error) {
	var all []Name
	var loose []string // the last of all, which may turn out to begin a display name
	for _, part := range parts {
		names, display, err := parsePart(part)
		if err != nil {
			return nil, err
		}
		last := len(loose) - 1
		mayBeSurname := last >= 0 && display != "" && (!isLower(loose[last]) || isLower(display))
		if mayBeSurname {
			if !isLower(strings.Join(loose[:last], "")) || !isSurname(loose[last], display, names[0]) {
				return nil, errComma
			}
			all = all[:len(all)-1]
		}
		all = append(all, names...)
		loose = append(loose, part.text())
		if strings.ContainsAny(part.text(), `@:<"\`) {
			loose = nil
		}
	}
	return all, nil
}

func isSurname(text, given string, address Name) bool {
	words := slices.DeleteFunc(strings.Fields(given), func(word string) bool { return strings.HasSuffix(word, ".") })
	local, _, _ := strings.Cut(address.Handle(), "@")
	return len(words) == 1 && !isLower(text) || strings.Contains(local, strings.ToLower(text))
}

// parsePart returns at least one name, and the unquoted display name before the first.
func parsePart(part phrase) (names []Name, display string, err error) {
	words := slices.DeleteFunc(slices.Clone(part), func(word string) bool { return strings.Trim(word, " .!?") == "" })
	if len(words) == 1 && len(words[0]) > 1 && words[0][0] == '"' {
		names, err = parseQuotation(words[0])
		return names, "", err
	}
	var others []string // the words since the last name
	for i, word := range words {
		name := unwrap(word)
		isAside := strings.ContainsAny(word[:1], `"'(`)
		isLabel := !isBracketed(word) && i+1 < len(words) && isBracketed(words[i+1]) &&
			(isAside || isAddress(string(name)))
		switch {
		case word == `"`, word == "<", word == ">":
			return nil, "", errNoName
		case isLabel, word[0] == '(' && len(names) > 0:
		case isBracketed(word), isAddress(string(name)), name.IsKey(), word[0] == '@':
			if len(names) == 0 {
				display = strings.Join(others, " ")
			}
			if !isBracketed(word) && !isAside && slices.ContainsFunc(others, isLower) {
				return nil, "", errNoName
			}
			names, others = append(names, name), nil
		case !isAside:
			others = append(others, word)
		}
	}
	isIDWithSpaces := len(names) == 1 && len(others) > 0 && method.MatchString(part.text())
	if len(names) == 0 || isIDWithSpaces {
		names, others = []Name{unwrap(part.text())}, nil
	}
	if len(others) > 0 || slices.ContainsFunc(names, isMalformed) {
		return nil, "", errNoName
	}
	return slices.Compact(names), display, nil
}

func isBracketed(word string) bool { return word[0] == '<' || strings.HasPrefix(word, "[mailto:") }

func isMalformed(n Name) bool {
	text := string(n)
	return text == Realm(text) || strings.ContainsAny(text, `"<>,;`) || strings.HasSuffix(text, "@") ||
		strings.Contains(text, " @") || !utf8.ValidString(text) || strings.ContainsFunc(text, unicode.IsControl)
}

func parseQuotation(quoted string) ([]Name, error) {
	key, isKey := unquoteKey(quoted)
	if isKey {
		return []Name{key}, nil
	}
	inner := strings.TrimSpace(quoted[1 : len(quoted)-1])
	if inner == Realm(inner) || strings.Contains(inner, `"`) {
		return nil, errNoName
	}
	if strings.Contains(inner, "@") {
		return Parse(inner)
	}
	return []Name{Name(inner)}, nil
}

func unquoteKey(quoted string) (Name, bool) {
	key, err := strconv.Unquote(quoted)
	return Name(key), err == nil && Name(key).IsKey() && key != Realm(key)
}

// unwrap removes the brackets, quotes, punctuation and prefixes around one name.
func unwrap(text string) Name {
	text = strings.TrimRight(text, " .!?")
	for len(text) > 1 && slices.Contains([]string{"<>", "()", "[]", `""`, "''"}, text[:1]+text[len(text)-1:]) {
		text = strings.TrimRight(strings.TrimSpace(text[1:len(text)-1]), " .!?")
	}
	if mailto.MatchString(text) {
		text, _ = url.PathUnescape(mailto.ReplaceAllString(text, "")) // "" is malformed
	}
	if isAddress(strings.TrimRight(text, ":)]")) {
		text = strings.TrimRight(text, ":)]")
	}
	if !strings.Contains(text, ":") { // @bob:example.org is an ID of Matrix
		text = strings.TrimLeft(text, "@")
	}
	prefix := method.FindString(text)
	return Name(strings.ToLower(strings.TrimSpace(prefix)) + text[len(prefix):])
}
