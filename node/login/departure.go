package login

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/node/login/people/profile"
	"github.com/atoll-mesh/atoll/node/login/token"
	"github.com/atoll-mesh/atoll/node/policy/naming"
	"github.com/atoll-mesh/atoll/node/policy/rights"
)

var (
	errLeft        = rights.UserLeft.Wrap(token.Refusal("the operator has ended this user's access"))
	errPredecessor = rights.UserLeft.Wrap(token.Refusal("this name has passed to another entry of the directory"))
	errDoubtful    = rights.UserLeft.Wrap(token.Refusal(
		"this name was another user's under other settings; the operator must check former-issuer, base or entry-id"))
)

// Dismiss makes the person with a key leave: it removes an account, and blocks any other key. Success means that this
// is on a disk. It can be repeated. The caller writes the audit entry.
func (s *Service) Dismiss(key string) error {
	method, id, _ := strings.Cut(key, ":")
	switch {
	case id == "":
		return fmt.Errorf("%.80q is not the key of a user", key)
	case method == "account":
		name := account.Canonical(id)
		if err := s.ledger.Remove(name); err != nil {
			return fmt.Errorf("remove the account: %w", err)
		}
		return s.LogOutEverywhere(accountRealm + name)
	}
	r := s.people.Get(key)
	err := s.people.Put(key, r.Dismiss(time.Now()))
	s.notifyOf(cmp.Or(r.Key, key)) // the record no longer has it
	return errors.Join(err, s.LogOutEverywhere(cmp.Or(r.Key, key)))
}

// Readmit lets a dismissed key log in again, as a new person. The caller writes the audit entry.
func (s *Service) Readmit(key string) error {
	r := s.people.Get(key)
	if !r.Exists() {
		return nil
	}
	if r.Blocked { // a node that did not know of the block may have begun sessions
		if err := s.LogOutEverywhere(key); err != nil {
			return err
		}
	}
	return s.people.Put(key, r.Readmit(time.Now()))
}

// succeed passes a key to another person.
func (s *Service) succeed(old, next profile.Record) error {
	if err := s.endSessions(cmp.Or(old.Key, next.Key), "the name has passed to another person"); err != nil {
		return err
	}
	s.log.Warn("a name has passed to another person, who inherits nothing; if it is the same person, "+
		"set entry-id: off for a directory, or former-issuer for a provider", "method", next.Person.Method)
	return s.people.Put(next.Key, next)
}

// endSessions is a logout that nobody has asked for.
func (s *Service) endSessions(key, why string) error {
	err := s.LogOutEverywhere(key)
	if err == nil {
		user := audit.Party{Kind: audit.User, ID: key}
		s.trail.Record(audit.Entry{Actor: audit.BySystem, Action: audit.Logout, Target: user, Detail: why})
	}
	return err
}

// isDismissed also goes by the address, because an operator who removes a user of whom there is no record may not know
// the ID. A token with neither can be kept out only by its display name.
func (m *methods) isDismissed(p *rights.Person) bool {
	key := p.LegacyKey()
	if m == nil || key == "" {
		return false
	}
	keys := []string{key}
	if p.HasTrustedEmail() {
		realm := naming.Realm(key)
		keys = append(keys, realm+p.Email, realm+strings.ToLower(p.Email))
	}
	return slices.ContainsFunc(keys, func(key string) bool { return m.people.Get(key).Blocked })
}
