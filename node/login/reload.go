package login

import (
	"github.com/atoll-mesh/atoll/node/login/account"
)

// SetAccounts replaces the accounts with those in text, and reports whether users' rights may have changed.
func (s *Service) SetAccounts(text string) (changed bool, err error) {
	m := s.active.Load()
	if m == nil || m.accounts == nil {
		return false, nil
	}
	s.merged.Store(true)
	before := m.accounts.Salts()
	changed, err = m.accounts.Set(text)
	after := m.accounts.Salts()
	s.notifyOf(append(keysOnlyIn(before, after), keysOnlyIn(after, before)...)...)
	return changed, err
}

func keysOnlyIn(salts, others map[string]string) (keys []string) {
	for name, salt := range salts {
		if others[name] != salt {
			keys = append(keys, accountRealm+name)
		}
	}
	return keys
}

// ExpectAccounts announces that SetAccounts will follow the next Set, which therefore does not read the accounts file.
func (s *Service) ExpectAccounts() { s.merged.Store(true) }

// openAccounts keeps the accounts of SetAccounts in effect, because the file may lag behind the cluster. A file at a new path is only validated.
func (s *Service) openAccounts(path string) (*account.File, error) {
	switch m := s.active.Load(); {
	case !s.merged.Load():
		return account.Open(path, s.sessions.Keys)
	case m == nil || m.accounts == nil:
		return account.Empty(s.sessions.Keys), nil
	case m.settings.Accounts == path:
		return m.accounts, nil
	default:
		_, err := account.Open(path, s.sessions.Keys)
		return m.accounts, err
	}
}
