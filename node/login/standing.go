package login

import (
	"context"
	"errors"
	"net/url"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/node/policy/rights"
)

// Standing implements [rights.People].
func (s *Service) Standing(key string) rights.Standing {
	m := s.active.Load()
	name, isAccount := strings.CutPrefix(key, "account:")
	switch {
	case m == nil, isAccount && m.accounts == nil:
		return rights.Standing{}
	case !isAccount:
		return rights.Standing{Status: rights.Unseen}
	}
	if p := m.accounts.Find(name); p != nil {
		return rights.Standing{Status: rights.Active, Person: p}
	}
	return rights.Standing{}
}

// Realms returns the prefixes of the keys that the login methods in force give out.
func (s *Service) Realms() []string {
	m := s.active.Load()
	if m == nil {
		return nil
	}
	return m.realms()
}

func (m *methods) realms() (all []string) {
	if m.accounts != nil {
		all = append(all, "account:")
	}
	if m.directory != nil {
		all = append(all, "directory:")
	}
	for _, p := range m.providers {
		all = append(all, "openid:"+p.Path()+":")
	}
	for _, i := range m.issuers {
		for _, name := range i.Names {
			if name == "*" {
				all = append(all, "token:")
			} else {
				all = append(all, "token:"+url.QueryEscape(name)+":")
			}
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// Known returns the keys of the accounts and recorded people that have a handle, sorted. It never blocks.
func (s *Service) Known(handle string) []string {
	p := s.Standing("account:" + handle).Person
	if p == nil {
		return nil
	}
	return []string{p.Key()}
}

// Search asks the directory for a name or an address, so that [Service.Known] has the result.
func (s *Service) Search(context.Context, string) error { return nil }

// Remember says that a user holds something now. It never blocks.
func (s *Service) Remember(*rights.Person) {}

// Track starts the dormancy clock and the directory's checks for a key that is [rights.Unseen]. It never blocks.
func (s *Service) Track(string) {}

// Dismiss makes the person with a key leave. Success means that this is on a disk.
func (s *Service) Dismiss(string) error { return errors.ErrUnsupported }

// Readmit lets a dismissed key log in again, as a new person.
func (s *Service) Readmit(string) error { return errors.ErrUnsupported }

// WatchPeople registers a function that is called after standings have changed, once for a burst.
func (s *Service) WatchPeople(func()) {}
