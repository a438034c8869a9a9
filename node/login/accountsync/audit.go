package accountsync

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/node/login/ledger"
)

// maxAuditedAdditions keeps the import of a large file from filling the trail.
const maxAuditedAdditions = 1000

// recordEdit records how an edit has changed the accounts. It leaves out what the table has already: the node that read it first has recorded that.
func (m *Mirror) recordEdit(before map[string]string, departed map[string]ledger.Departure, isFirstFile bool) {
	after := accountsByName(m.state.Ledger)
	for _, name := range slices.Concat(slices.Collect(maps.Keys(before)), slices.Collect(maps.Keys(after))) {
		if before[name] == after[name] {
			continue
		}
		key := pseudonym(name)
		if stored, known := m.cfg.Records.Get(key); known && (isFirstFile || stored.Accounts()[key] == after[name]) {
			delete(before, name)
			delete(after, name)
		}
	}
	replaced, departures := map[string]string{}, m.state.Ledger.Departures()
	for name, line := range after {
		key := pseudonym(name)
		if before[name] != "" && before[name] != line && departures[key].Tenure > departed[key].Tenure {
			replaced[name] = before[name]
			delete(before, name)
		}
	}
	removals := auditEntries(m.file.path, replaced, nil)
	entries := slices.Concat(removals, auditEntries(m.file.path, before, after))
	m.cfg.Audit.Record(entries...)
	m.reportEndedPasswords(entries)
}

// maxReportedPasswords bounds how often one edit waits for the disk before it takes effect.
const maxReportedPasswords = 100

func (m *Mirror) reportEndedPasswords(entries []audit.Entry) {
	reported := 0
	for _, e := range entries {
		hasEnded := e.Action == audit.SetPassword || e.Action == audit.RemoveAccount
		if hasEnded && m.cfg.OnPasswordEnd != nil && reported < maxReportedPasswords {
			m.cfg.OnPasswordEnd(e.Target.ID)
			reported++
		}
	}
}

// auditEntries returns what an edit of a file has changed. The maps hold the lines of the accounts, by name.
func auditEntries(path string, before, after map[string]string) (entries []audit.Entry) {
	actor := audit.Party{Kind: audit.File, ID: path}
	add := func(action audit.Action, name, detail string) {
		entries = append(entries, audit.Entry{Actor: actor, Action: action, Target: audit.Party{Kind: audit.User, ID: "account:" + name}, Detail: detail})
	}
	groups := func(a account.Account) string { return cmp.Or(strings.Join(a.Groups, ","), "none") }
	added := 0
	for _, name := range slices.Sorted(maps.Keys(after)) {
		if before[name] == after[name] {
			continue
		}
		is, _ := account.ParseLine(after[name]) // the ledger holds only valid lines
		was, err := account.ParseLine(before[name])
		if err != nil {
			added++
			if added <= maxAuditedAdditions {
				add(audit.AddAccount, name, "groups "+groups(is))
			}
			continue
		}
		if !is.HasPasswordOf(was) {
			add(audit.SetPassword, name, "")
		}
		if groups(is) != groups(was) {
			add(audit.SetGroups, name, groups(is)+", was "+groups(was))
		}
		if is.DisplayName != was.DisplayName {
			add(audit.SetName, name, is.DisplayName)
		}
	}
	if added > maxAuditedAdditions {
		entries = append(entries, audit.Entry{Actor: actor, Action: audit.AddAccount, Detail: fmt.Sprintf("%d more accounts", added-maxAuditedAdditions)})
	}
	for _, name := range slices.Sorted(maps.Keys(before)) {
		if after[name] == "" {
			add(audit.RemoveAccount, name, "")
		}
	}
	return entries
}
