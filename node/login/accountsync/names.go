package accountsync

import (
	"cmp"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/node/login/ledger"
)

// pseudonymPrefix begins no valid account name.
const pseudonymPrefix = "#"

// pseudonym stands for an account's name in the ledger and the table, so that a removed account leaves no name there.
// It returns a pseudonym unchanged, because [StateFile] may hold both.
func pseudonym(name string) string {
	if strings.HasPrefix(name, pseudonymPrefix) {
		return name
	}
	return pseudonymPrefix + hashOf([]byte(name))[:24]
}

func withPseudonyms(lines []ledger.Line) []ledger.Line {
	lines = slices.Clone(lines)
	for i, line := range lines {
		if line.Name != "" {
			lines[i].Name = pseudonym(line.Name)
		}
	}
	return lines
}

// accountsByName returns the line of every account by its real name.
func accountsByName(l ledger.Ledger) map[string]string {
	lines := map[string]string{}
	for _, line := range l.Accounts() {
		name, _, _ := strings.Cut(line, " ")
		lines[name] = line
	}
	return lines
}

// withNames returns a copy of the ledger in which the given accounts have their real names, as in [StateFile].
func withNames(l ledger.Ledger, accounts ...map[string]string) ledger.Ledger {
	names := map[string]string{}
	for _, lines := range accounts {
		for name := range lines {
			names[pseudonym(name)] = name
		}
	}
	return l.Renamed(func(pseudonym string) string { return cmp.Or(names[pseudonym], pseudonym) })
}
