package login

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/login/token"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/signaling/errcode"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// person decodes a person and returns the current data, or nil for a guest.
func (s *Service) person(m *methods, text string) *rights.Person {
	p, err := rights.Parse(text)
	if err != nil { // another node encoded it
		s.log.Warn("cannot decode a user's identity; treating the user as a guest", "error", err)
		return nil
	}
	return m.refresh(p)
}

// User implements node/conference's Login.
func (s *Service) User(person string) *rights.Person {
	if m := s.active.Load(); m != nil {
		return s.person(m, person)
	}
	return nil
}

// Rights implements node/conference's Login. A connection whose login has ended is a guest's, except that a leaver's
// enters nowhere, and that one which may be a thief's does not stand in for the host that it was.
func (s *Service) Rights(person, room string) muc.Rights {
	user := s.User(person)
	granted := s.RightsOf(user, room)
	if user != nil || !granted.Enter || !s.Active() {
		return granted
	}
	former, _ := rights.Parse(person) // nil for a guest
	if former.LegacyKey() == "" {
		return granted
	}
	current := s.Epoch(former.Key())
	isReplaced := time.UnixMilli(s.Standing(former.Key()).Reused).Unix() > former.Since
	if current.Gone || isReplaced || s.active.Load().isDismissed(former) {
		return muc.Rights{Follower: true, Why: "log in to enter", Code: errcode.LoginRequired}
	}
	atLogin := rights.Epoch{Logout: former.Since, Salt: former.Salt}
	granted.Follower = granted.Follower || atLogin.HasLoggedOut(current)
	return granted
}

// RightsOf returns what the rules grant to a current user, or to nil for a guest.
func (s *Service) RightsOf(p *rights.Person, room string) muc.Rights {
	m := s.active.Load()
	if m == nil {
		return muc.Rights{Open: true, Enter: true}
	}
	r := m.rules.Of(p, room)
	user, aliases := s.pseudonyms("pseudonym", p, room)
	var former string
	if p.Key() == "" { // a display name must not pass for an equal ID
		former = user
		user, aliases = s.pseudonyms("display name", p, room)
	}
	return muc.Rights{
		Open: r.Open, Enter: r.Enter, Host: r.Host, Follower: r.Follower, Record: r.Record, Stream: r.Stream, Why: r.Why, Code: r.Code,
		Identity: identityElement(p), User: user, Aliases: aliases, Tag: s.tagOf(p, room), NoTelephone: r.NoTelephone,
		FormerUser: former,
	}
}

// pseudonyms returns a name that is the same for all logins of a user, at every node, and the names under the other secrets. Other occupants see
// it, so it is keyed and differs between rooms. A token that names nobody has none.
func (s *Service) pseudonyms(kind string, p *rights.Person, room string) (user string, aliases []string) {
	if p.LegacyKey() == "" {
		return "", nil
	}
	var all []string
	for _, key := range s.pseudonymKeys() {
		mac := hmac.New(sha256.New, key)
		mac.Write(fmt.Appendf(nil, "%s %q %q %q %q", kind, room, p.Method, p.Issuer, cmp.Or(p.ID, p.Name)))
		all = append(all, hex.EncodeToString(mac.Sum(nil)[:12]))
	}
	return all[0], all[1:]
}

// identityElement returns the presence element from which Jitsi's clients read a user's identity. It omits the email address,
// which is private.
func identityElement(p *rights.Person) *stanza.Element {
	if p == nil {
		return nil
	}
	part := func(name, text string) *stanza.Element { return stanza.New(stanza.Client, name).WithText(text) }
	user := stanza.New(stanza.Client, "user")
	id, name := p.Public()
	for _, one := range [...]struct{ name, text string }{{"id", id}, {"name", name}, {"avatar", p.Avatar}} {
		if one.text != "" {
			user.With(part(one.name, one.text))
		}
	}
	all := stanza.New(stanza.Client, "identity").With(user)
	if p.PublicGroup != "" {
		all.With(part("group", p.PublicGroup))
	}
	return all
}

// SessionToken implements node/conference's Login. The holder of an issuer's JWT needs no session token and gets none.
func (s *Service) SessionToken(person string) (name, session string) {
	m := s.active.Load()
	if m == nil {
		return "", ""
	}
	p := s.person(m, person)
	if p == nil {
		return "", ""
	}
	id, name := p.Public()
	mailbox, _, _ := strings.Cut(p.ID, "@")
	name = cmp.Or(name, id, mailbox)
	if p.Method == "token" {
		return name, ""
	}
	now := time.Now()
	expiry := expiryOf(now, p)
	if s.recheck(m, p) != nil { // a connection must not carry its session past a replaced secret
		expiry = now.Add(-sessionTTL)
	}
	session, err := s.sessions.Issue(p, now, expiry)
	if err != nil {
		s.log.Error("cannot issue a session token", "error", err)
	}
	return name, session
}

// VerifySessionToken implements node/conference's Login.
func (s *Service) VerifySessionToken(session string) (person string, ok bool) {
	m := s.active.Load()
	if m == nil {
		return "", false
	}
	p, err := m.verifySession(s.sessions, session)
	if err != nil {
		s.refuse(attempt{}, "session", rights.SessionInvalid, err.Error())
		return "", false
	}
	return p.String(), true
}

func (m *methods) verifySession(sessions token.Sessions, session string) (*rights.Person, error) {
	t, err := token.Parse(session)
	if err != nil {
		return nil, err
	}
	p, ok, err := sessions.Verify(t, time.Now())
	switch {
	case !ok:
		return nil, ErrNoSession
	case err != nil:
		return nil, err
	}
	return p, m.accept(p, m.checkSession(p))
}

// Identify verifies the token of an HTTP request and returns the encoded person. A request without a token is a
// guest's.
func (s *Service) Identify(ctx context.Context, text string) (string, error) {
	m := s.active.Load()
	if m == nil || text == "" {
		return "", nil
	}
	p, err := m.verifyToken(ctx, s.sessions, text)
	if err != nil {
		s.refuseToken(attemptOf(ctx), err)
		return "", err
	}
	s.recordToken(p, text, attemptOf(ctx).address)
	return p.String(), nil
}
