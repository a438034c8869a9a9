package login

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/login/ldapauth"
	"github.com/atoll-mesh/atoll/node/login/people/profile"
)

func (m *methods) canSearch() bool { return m != nil && m.directory != nil && m.directory.CanSearch() }

func (m *methods) recheckWithin() time.Duration {
	if !m.canSearch() {
		return 0
	}
	return m.settings.Directory.Recheck
}

// Search asks the directory for a name or an address, so that [Service.Known] has the result.
func (s *Service) Search(ctx context.Context, handle string) error {
	m := s.active.Load()
	if !m.canSearch() {
		return nil
	}
	users, err := m.directory.Search(ctx, handle)
	if err != nil {
		return fmt.Errorf("search the directory: %w", err)
	}
	for _, p := range users {
		_ = s.admit(m, p) // whoever is refused stays unknown
	}
	return nil
}

// RecheckWithin implements node/login/people's Directory.
func (s *Service) RecheckWithin() time.Duration { return s.active.Load().recheckWithin() }

// Recheck implements node/login/people's Directory.
func (s *Service) Recheck(ctx context.Context, records []profile.Record) int {
	m := s.active.Load()
	if m.recheckWithin() == 0 {
		return 0
	}
	users, before := make([]ldapauth.User, len(records)), make([]profile.Record, len(records))
	for i, r := range records {
		users[i] = ldapauth.User{ID: strings.TrimPrefix(r.Key, directoryRealm), DN: r.DN}
		before[i] = s.people.Get(r.Key)
	}
	findings, err := m.directory.Recheck(ctx, users)
	if err != nil && ctx.Err() == nil {
		s.recheckWarnings.Do(func() { s.log.Warn("cannot check users in LDAP; their rights stay", "error", err) })
	}
	for i, found := range findings {
		s.applyFinding(m, before[i], found)
	}
	return len(findings)
}

// applyFinding only suspends a person whose name has another entry. The directory may have been imported anew, and the
// operator can still say so until the successor appears.
func (s *Service) applyFinding(m *methods, r profile.Record, found ldapauth.Finding) {
	p, next := found.Person, r
	switch {
	case r.Key == "", s.people.Get(r.Key).Version != r.Version: // a login or a departure has overtaken the search
		return
	case found.IsGone, p != nil && r.IsSuccessor(p.Entry, nil):
		if !r.Missing {
			_ = s.endSessions(r.Key, "the directory no longer accepts the user") // the record ends them too
		}
		next = r.Miss(time.Now())
	case p != nil:
		m.rules.All().Truncate(p)
		next = r.Admit(time.Now(), p, nil)
	}
	s.people.Note(r.Key, func(current profile.Record) profile.Record { return profile.Merge(current, next) })
}
