package accountsync

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/node/login/ledger"
)

// pseudonymPrefix begins no valid account name.
const pseudonymPrefix = "#"

// names maps pseudonyms to account names. The ledger and the table hold pseudonyms, so that a removed account leaves no
// name there; older releases need the names.
type names map[string]string

// conceal returns the pseudonym of a name, and remembers the name. A pseudonym is its own.
func (n names) conceal(name string) string {
	if strings.HasPrefix(name, pseudonymPrefix) {
		n[name] = cmp.Or(n[name], name)
		return name
	}
	pseudonym := pseudonymPrefix + newBlob([]byte(name)).hash[:24]
	n[pseudonym] = name
	return pseudonym
}

func (n names) concealLines(lines []ledger.Line) []ledger.Line {
	lines = slices.Clone(lines)
	for i, line := range lines {
		if line.Name != "" {
			lines[i].Name = n.conceal(line.Name)
		}
	}
	return lines
}

// accounts returns the line of every account by its name, and remembers the names.
func (n names) accounts(l ledger.Ledger) map[string]string {
	lines := map[string]string{}
	for pseudonym, line := range l.Accounts() {
		name, _, _ := strings.Cut(line, " ")
		n[pseudonym], lines[name] = name, line
	}
	return lines
}

// forgetNames drops the names of removed accounts that are not in the file either. The caller holds mu.
func (m *Mirror) forgetNames() {
	known := len(m.names)
	if known == len(m.accounts) {
		return
	}
	inFile := map[string]bool{}
	for _, key := range m.state.File.Keys {
		inFile[m.state.Ledger[key].Name] = true
	}
	maps.DeleteFunc(m.names, func(pseudonym, name string) bool { return m.accounts[name] == "" && !inFile[pseudonym] })
	if len(m.names) < known {
		m.shards = nil
		m.save()
	}
}
