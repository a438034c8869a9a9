package login

import (
	"errors"

	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/node/login/keys"
)

// SetAccounts replaces the accounts with those in text, and reports whether users' rights may have changed.
func (s *Service) SetAccounts(text string) (changed bool, err error) {
	m := s.active.Load()
	if m == nil || m.accounts == nil {
		return false, nil
	}
	s.merged.Store(true)
	return m.accounts.Set(text)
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

// KeyFiles returns the files that hold the keys and secrets of token issuers.
func (s *Service) KeyFiles() []string {
	var paths []string
	for _, f := range s.keyFiles() {
		paths = append(paths, f.Path())
	}
	return paths
}

// ReloadKeys reads the key files again and reports whether a key has changed. A file that cannot be used leaves its keys as they were.
func (s *Service) ReloadKeys() (changed bool, err error) {
	for _, f := range s.keyFiles() {
		one, failed := f.Reload()
		changed, err = changed || one, errors.Join(err, failed)
	}
	return changed, err
}

func (s *Service) keyFiles() []*keys.File {
	m := s.active.Load()
	if m == nil {
		return nil
	}
	var files []*keys.File
	for _, i := range m.issuers {
		if f, ok := i.keys.(*keys.File); ok {
			files = append(files, f)
		}
	}
	return files
}
