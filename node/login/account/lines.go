package account

import (
	"maps"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/node/login/ledger"
)

// Lines returns the accounts and comments of an accounts file in order. It fails like [Parse].
func Lines(text string) ([]ledger.Line, error) {
	all, err := Parse(text)
	if err != nil {
		return nil, err
	}
	var lines []ledger.Line
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if name := nameOf(line); name != "" {
			lines = append(lines, ledger.Line{Name: name, Text: all[name].String()})
		} else if line != "" {
			lines = append(lines, ledger.Line{Text: line})
		}
	}
	return lines, nil
}

// nameOf returns the account name in a line, or "" for a comment or an empty line.
func nameOf(line string) string {
	for first := range strings.FieldsSeq(line) {
		name, _ := normalizeName(first)
		return name
	}
	return ""
}

// Remove returns the text with markers in place of an account's line. They let a node distinguish the removal
// from a truncated file.
func Remove(text, name string) (edited string, found bool, err error) {
	if name, err = normalizeName(name); err != nil {
		return "", false, err
	}
	var b strings.Builder
	for line := range strings.Lines(text) {
		if nameOf(line) == name {
			a, err := ParseLine(line)
			if err != nil {
				return "", false, err
			}
			line = ledger.Marker(a.String()) + "\n" + ledger.NameMarker(a.String()) + "\n"
			found = true
		}
		b.WriteString(line)
	}
	return b.String(), found, nil
}

// Rewrite returns the text with exactly the given accounts, which map names to lines. It keeps comments and order,
// drops markers, and appends new accounts.
func Rewrite(text string, accounts map[string]string) string {
	rest := maps.Clone(accounts)
	var b strings.Builder
	for line := range strings.Lines(text) {
		name := nameOf(line)
		trimmed := strings.TrimSpace(line)
		if wanted, ok := rest[name]; ok {
			b.WriteString(wanted + "\n")
			delete(rest, name)
		} else if name == "" && !ledger.IsMarker(trimmed) && !ledger.IsNameMarker(trimmed) {
			b.WriteString(strings.TrimSuffix(line, "\n") + "\n")
		}
	}
	for _, name := range slices.Sorted(maps.Keys(rest)) {
		b.WriteString(rest[name] + "\n")
	}
	return b.String()
}
