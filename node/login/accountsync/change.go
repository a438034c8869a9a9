package accountsync

import (
	"errors"
	"time"

	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/node/login/ledger"
)

// ErrNoAccount says that no account has the name.
var ErrNoAccount = errors.New("there is no such account")

// Change replaces the account with a normalized name by the result of edit, or removes it if that is nil. It also works
// with a read-only file, or none. Success means that it is on this node's disk. The caller writes the audit entry.
func (m *Mirror) Change(name string, edit func(account.Account) (*account.Account, error)) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.file.unfollowed {
		return errors.New("this node cannot follow its accounts file")
	}
	m.reload() // an edit of the file that the watcher has yet to report comes first
	old := ledger.Line{Text: m.accounts[name]}
	current, err := account.ParseLine(old.Text)
	if err != nil {
		return ErrNoAccount
	}
	changed, err := edit(current)
	if err != nil {
		return err
	}
	line := ledger.Line{Text: ledger.Marker(old.Text)}
	if changed != nil {
		line = ledger.Line{Name: pseudonym(name), Text: changed.String()}
	}
	m.state.Ledger.Apply(ledger.Edit{Before: ledger.Keys([]ledger.Line{old}), Lines: []ledger.Line{line}}, time.Now())
	m.state.Ledger.Retain(m.file.accounts[name], time.Now())
	m.commit()
	return errors.Join(m.publishErr, m.saveErr)
}

// Remove is a [Mirror.Change] that removes an account. It succeeds if that has been removed already.
func (m *Mirror) Remove(name string) error {
	err := m.Change(name, func(account.Account) (*account.Account, error) { return nil, nil })
	if errors.Is(err, ErrNoAccount) && m.Departure(name).Tenure > 0 {
		return m.SaveError()
	}
	return err
}
