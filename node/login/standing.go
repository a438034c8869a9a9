package login

import (
	"context"
	"errors"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/node/login/ledger"
	"github.com/atoll-mesh/atoll/node/login/people/profile"
	"github.com/atoll-mesh/atoll/node/policy/rights"
)

const (
	accountRealm   = "account:"
	directoryRealm = "directory:"

	// notifyPause bounds what a stream of changes costs the open meetings.
	notifyPause = 500 * time.Millisecond
)

// People are the cluster's records of users without an account: node/login/people. Only Put blocks.
type People interface {
	Get(key string) profile.Record
	Find(handle string) (keys []string)
	Note(key string, edit func(profile.Record) profile.Record)
	Put(key string, record profile.Record) error
	Watch(changed func(key string))
}

// Ledger is the cluster's history of accounts: node/login/accountsync.
type Ledger interface {
	Departure(name string) ledger.Departure
	Has(name string) bool
	Remove(name string) error
}

// noRecords serves a service without a cluster.
type noRecords struct{}

func (noRecords) Get(string) profile.Record                        { return profile.Record{} }
func (noRecords) Find(string) []string                             { return nil }
func (noRecords) Note(string, func(profile.Record) profile.Record) {}
func (noRecords) Put(string, profile.Record) error                 { return errors.ErrUnsupported }
func (noRecords) Watch(func(string))                               {}
func (noRecords) Departure(string) ledger.Departure                { return ledger.Departure{} }
func (noRecords) Has(string) bool                                  { return false }
func (noRecords) Remove(string) error                              { return errors.ErrUnsupported }

// SetPeople must precede all other calls.
func (s *Service) SetPeople(p People) {
	s.people = p
	p.Watch(func(key string) { s.notifyOf(key) })
}

// SetLedger must precede all other calls.
func (s *Service) SetLedger(l Ledger) { s.ledger = l }

// Standing implements [rights.People].
func (s *Service) Standing(key string) rights.Standing {
	m := s.active.Load()
	name, isAccount := strings.CutPrefix(key, accountRealm)
	if isAccount {
		return s.accountStanding(m, name)
	}
	r := s.people.Get(key)
	standing := rights.Standing{Status: m.statusOf(key, r), Tenure: r.Tenure, Reused: r.Reused, IsID: r.Person != nil}
	standing.Missed = r.Missed
	standing.Skipped = r.Skipped
	if standing.Status == rights.Active {
		standing.Person = r.Person
	}
	return standing
}

// Epoch returns the present epoch of a key. It never blocks.
func (s *Service) Epoch(key string) rights.Epoch {
	standing := s.Standing(key)
	e := rights.Epoch{Tenure: standing.Tenure, Logout: s.logouts.EndedBefore(key)}
	e.Gone = standing.Status == rights.Left || s.people.Get(key).Missing
	if standing.Person != nil {
		e.Salt = standing.Person.Salt
	}
	return e
}

func (s *Service) accountStanding(m *methods, name string) rights.Standing {
	var p *rights.Person
	if m != nil && m.accounts != nil {
		p = m.accounts.Find(name) // first, so that a successor never comes with the predecessor's tenure
	}
	d := s.ledger.Departure(account.Canonical(name))
	standing := rights.Standing{Tenure: rights.Tenure(d.Tenure), Reused: d.Reused}
	switch {
	case d.Tenure > 0 && d.Reused == 0:
		standing.Status = rights.Left
	case p != nil:
		standing.Status = rights.Active
		standing.Person = p
	}
	return standing
}

func (m *methods) statusOf(key string, r profile.Record) rights.Status {
	switch {
	case r.Blocked:
		return rights.Left
	case !m.hasRealmOf(key):
		return rights.Suspended
	case !r.Exists():
		return rights.Unseen
	case r.Key == "", r.Missing, !r.IsFrom(m.issuersOf(key)), m.isDormant(r):
		return rights.Suspended
	case r.Person == nil:
		return rights.Unseen
	case !m.hasRequiredClaims(r.Person):
		return rights.Suspended
	case r.Partial:
		return rights.Unseen
	}
	return rights.Active
}

func (m *methods) hasRealmOf(key string) bool {
	return m != nil && slices.ContainsFunc(m.realms, func(realm string) bool { return strings.HasPrefix(key, realm) })
}

func (m *methods) isDormant(r profile.Record) bool {
	isRechecked := r.Person != nil && r.Person.Method == "directory" && m.recheckWithin() > 0
	return !isRechecked && r.IsDormant(time.Now(), m.settings.DormantAfter)
}

func (m *methods) hasRequiredClaims(p *rights.Person) bool {
	switch p.Method {
	case "openid":
		return m.providerAccepts(p)
	case "token":
		return slices.ContainsFunc(m.issuers, func(i issuer) bool { return i.HasName(p.Issuer) && i.Required.MetBy(p) })
	}
	return true
}

// issuersOf returns the present and the former issuers of a key's provider, if it has one.
func (m *methods) issuersOf(key string) (issuers []string) {
	for _, p := range m.settings.OpenID {
		if strings.HasPrefix(key, "openid:"+p.Path+":") {
			issuers = append([]string{p.Issuer}, p.FormerIssuers...)
		}
	}
	for i := range issuers {
		issuers[i] = strings.TrimSuffix(issuers[i], "/")
	}
	return issuers
}

// Realms returns the prefixes of the keys that the login methods in force give out.
func (s *Service) Realms() []string {
	m := s.active.Load()
	if m == nil {
		return nil
	}
	return slices.Clone(m.realms)
}

func (m *methods) listRealms() (all []string) {
	if m.accounts != nil {
		all = append(all, accountRealm)
	}
	if m.directory != nil {
		all = append(all, directoryRealm)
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

// Known returns the keys of the accounts and recorded people that have a handle, sorted. It leaves out those whom no
// login method in force can admit. It never blocks.
func (s *Service) Known(handle string) []string {
	m := s.active.Load()
	keys := slices.DeleteFunc(s.people.Find(handle), func(key string) bool {
		r := s.people.Get(key)
		return !m.hasRealmOf(key) || r.Missing || !r.IsFrom(m.issuersOf(key))
	})
	name := account.Canonical(handle)
	status := s.accountStanding(m, name).Status
	// A node that joins has the rooms before the accounts are in effect, and must not settle that a co-host has none.
	isArriving := status == rights.Suspended && m.hasRealmOf(accountRealm) && s.ledger.Has(name)
	if status == rights.Active || isArriving {
		keys = append(keys, accountRealm+name)
	}
	slices.Sort(keys)
	return keys
}

// Recorded returns the keys of all recorded people that have a handle, also of those who cannot log in now.
func (s *Service) Recorded(handle string) []string { return s.people.Find(handle) }

// WatchPeople registers a function that [Service.Run] calls after standings may have changed, once for a burst.
func (s *Service) WatchPeople(changed func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.watchers = append(s.watchers, changed)
}

// WatchKeys sets a function that is told at once whose account or record has changed. It must not block.
func (s *Service) WatchKeys(changed func(keys []string)) { s.keyWatcher.Store(&changed) }

func (s *Service) notifyOf(keys ...string) {
	watcher := s.keyWatcher.Load()
	if watcher != nil {
		(*watcher)(keys)
	}
	s.notify()
}

func (s *Service) notify() {
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

// Run calls the functions of [Service.WatchPeople] until ctx ends.
func (s *Service) Run(ctx context.Context) {
	changes, pause := s.changed, (<-chan time.Time)(nil)
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.active.Load().dormancyTimer():
			s.notify()
		case <-pause:
			changes = s.changed
		case <-changes:
			s.mu.Lock()
			watchers := s.watchers
			s.mu.Unlock()
			for _, changed := range watchers {
				changed()
			}
			changes, pause = nil, time.After(notifyPause)
		}
	}
}

// dormancyTimer fires now and then, because people become dormant without an event.
func (m *methods) dormancyTimer() <-chan time.Time {
	if m == nil || m.settings.DormantAfter == 0 {
		return nil
	}
	return time.After(min(m.settings.DormantAfter/10, time.Hour))
}
