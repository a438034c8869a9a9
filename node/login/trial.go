package login

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

// Trial is the result of a dry-run login. Trials are for the operator, who can read the settings and their secrets, so
// they give exact reasons and are not throttled.
type Trial struct {
	Person *rights.Person // with all groups, also those that do not fit into a session token

	rules  rights.Policy
	domain string
}

// Access is what a user may do in a room.
type Access struct {
	Room string // as in a URL; * is a wildcard
	rights.Rights
}

var errNoLogin = errors.New("the settings have no login section: everybody may open rooms")

// TryPassword logs a user in as a client would: against the accounts file, then against LDAP.
func (s *Service) TryPassword(ctx context.Context, name, password string) (*Trial, error) {
	return s.tryUser(name,
		func(m *methods) *rights.Person { return m.accounts.Check(name, password) },
		func(m *methods) (*rights.Person, error) { return m.directory.Explain(ctx, name, password) })
}

// TryName is [Service.TryPassword] as if the password were right.
func (s *Service) TryName(ctx context.Context, name string) (*Trial, error) {
	return s.tryUser(name,
		func(m *methods) *rights.Person { return m.accounts.Find(name) },
		func(m *methods) (*rights.Person, error) { return m.directory.Lookup(ctx, name) })
}

func (s *Service) tryUser(name string, inFile func(*methods) *rights.Person, inDirectory func(*methods) (*rights.Person, error)) (*Trial, error) {
	m := s.active.Load()
	if m == nil {
		return nil, errNoLogin
	}
	if !m.passwords() {
		return nil, errors.New("the settings have neither accounts nor a usable directory, so nobody logs in by name")
	}
	var reasons []error
	if m.accounts != nil {
		if p := inFile(m); p != nil {
			return &Trial{p, m.rules, s.sessions.Domain}, nil
		}
		reason := "has no account of this name"
		if m.accounts.Find(name) != nil {
			reason = "has the account with another password"
		}
		reasons = append(reasons, fmt.Errorf("accounts: %s %s", m.settings.Accounts, reason))
	}
	if m.directory != nil {
		p, err := inDirectory(m)
		if err == nil {
			return &Trial{p, m.rules, s.sessions.Domain}, nil
		}
		reasons = append(reasons, fmt.Errorf("directory: %w", err))
	}
	return nil, errors.Join(reasons...)
}

// TryToken logs in with an issuer's token or with a session token.
func (s *Service) TryToken(ctx context.Context, text string) (*Trial, error) {
	m := s.active.Load()
	if m == nil {
		return nil, errNoLogin
	}
	p, err := m.verifyToken(ctx, s.sessions, text)
	if err != nil {
		return nil, fmt.Errorf("token: %w", err)
	}
	p = m.refresh(p)
	if p == nil {
		return nil, errors.New("token: the settings no longer accept its holder")
	}
	return &Trial{p, m.rules, s.sessions.Domain}, nil
}

// In returns the user's rights in a room, given as "room" or "tenant/room".
func (t *Trial) In(room string) Access {
	tenant, name, ok := strings.Cut(room, "/")
	if !ok {
		return t.access(mapper.Typed(room))
	}
	return t.access(mapper.Tenant(tenant) + "/" + mapper.Typed(name))
}

// Overview returns the user's rights in the rooms of each rule and in all others; for a token that names a room, in that room.
func (t *Trial) Overview() []Access {
	var rooms []string
	for _, rule := range t.rules.All() {
		rooms = append(rooms, rule.Rooms...)
	}
	room, tenant := "*", ""
	if scope := t.Person.Scope; scope != nil {
		if scope.Room != "" && scope.Room != "*" {
			rooms, room = nil, mapper.Pattern(strings.Replace(scope.Room, ".*", "*", 1))
		}
		if scope.Tenant != "*" && !strings.EqualFold(scope.Tenant, t.domain) && !strings.Contains(scope.Tenant, ".") {
			tenant = strings.ToLower(scope.Tenant)
		}
	}
	if tenant != "" {
		rooms = append(rooms, tenant+"/"+room)
	}
	var all []Access
	for i, one := range append(rooms, room) {
		if !slices.Contains(rooms[:i], one) {
			all = append(all, t.access(one))
		}
	}
	return all
}

// access takes a room in the notation of rules. A pattern is evaluated as a room name, which that pattern matches.
func (t *Trial) access(room string) Access {
	local := room
	if tenant, name, ok := strings.Cut(room, "/"); ok {
		local = "[" + tenant + "]" + name
	}
	if readable, err := url.PathUnescape(room); err == nil {
		room = readable
	}
	p := *t.Person
	if p.Method == "directory" {
		t.rules.All().Truncate(&p)
	}
	return Access{room, t.rules.Of(&p, local)}
}
