package login

import (
	"time"

	"github.com/atoll-mesh/atoll/node/data/expiry/trusted"
	"github.com/atoll-mesh/atoll/node/login/people/profile"
	"github.com/atoll-mesh/atoll/node/policy/rights"
)

// admit records a user whom the directory or a provider has just vouched for, or returns why the user may not log in.
// It waits for the disk if that is news.
func (s *Service) admit(m *methods, p *rights.Person) error {
	m.rules.All().Truncate(p)
	key := p.Key()
	old := s.people.Get(key)
	next := old.Admit(time.Now(), p, m.issuersOf(key))
	switch {
	case next.Blocked, !old.Blocked && m.isDismissed(p):
		return errLeft
	case next.IsPredecessor(p.Entry):
		return errPredecessor
	case old.IsDoubtful(p.Entry, m.issuersOf(key)):
		return errDoubtful
	case next.Tenure > old.Tenure:
		return s.succeed(old, next)
	case next.Version > old.Version:
		_ = s.people.Put(key, next) // logged; a full table must not keep users out
	}
	return nil
}

func (s *Service) admitLogin(m *methods, p *rights.Person) error {
	err := s.admit(m, p)
	if err == nil {
		m.notice(p)
	}
	return err
}

// predates reports whether a session may know more than the record, as one does that an earlier release has begun.
func predates(r profile.Record, p *rights.Person) bool {
	return r.Person == nil || time.Unix(p.Since, 0).Sub(time.UnixMilli(r.Version)) > 2*trusted.MaxSkew
}

// withRecord returns a connected user with the latest groups, or nil if the record rules the user out.
func (m *methods) withRecord(p *rights.Person) *rights.Person {
	r := m.people.Get(p.Key())
	switch {
	case m.isDismissed(p), r.Missing, !r.IsFrom(m.issuersOf(p.Key())):
		return nil
	case !hasSession(p), predates(r, p):
		return p
	}
	current := *p
	current.Groups = r.Person.Groups
	current.Email = r.Person.Email
	current.EmailVerified = r.Person.EmailVerified
	if r.Person.Email == "" && !p.HasTrustedEmail() { // the record omits such an address
		current.Email = p.Email
	}
	return &current
}

// notice keeps the record of a user fresh who has just logged in or shown a valid token. It never blocks.
func (m *methods) notice(p *rights.Person) {
	if p.Method == "account" || p.LegacyKey() == "" {
		return
	}
	m.people.Note(p.LegacyKey(), func(r profile.Record) profile.Record {
		switch {
		case p.Key() == "" && r.Person != nil: // the display name is somebody's ID
			return r
		case p.Key() == "":
		case hasSession(p) && predates(r, p), !hasSession(p) && r.Exists():
			r = m.describe(r, p)
		}
		return r.Touch(time.Now(), m.settings.DormantAfter)
	})
}

func (m *methods) describe(r profile.Record, p *rights.Person) profile.Record {
	if !hasSession(p) {
		return r.TakeToken(time.Now(), *p, m.rules.All())
	}
	return r.Track(time.Now(), p.Key(), m.issuersOf(p.Key())).Describe(time.Now(), p)
}

// Remember says that a user holds something now. It never blocks.
func (s *Service) Remember(p *rights.Person) {
	m := s.active.Load()
	if m == nil || p.Key() == "" || p.Method == "account" {
		return
	}
	if !hasSession(p) && p.Proof.Signer == "" { // an earlier release may have taken a display name for the ID
		return
	}
	s.people.Note(p.Key(), func(r profile.Record) profile.Record {
		if r.Person != nil { // p may be from a connection that is older than the record
			return r
		}
		return m.describe(r, p)
	})
}

// Track starts the dormancy clock and the directory's checks for a key that is [rights.Unseen]. It never blocks.
func (s *Service) Track(key string) {
	m := s.active.Load()
	if m != nil && s.Standing(key).Status == rights.Unseen {
		s.people.Note(key, func(r profile.Record) profile.Record { return r.Track(time.Now(), key, m.issuersOf(key)) })
	}
}
