package login

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/login/rights"
	"github.com/atoll-mesh/atoll/node/login/token"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// person returns who somebody is by now, nil for a guest.
func (s *Service) person(m *methods, text string) *rights.Person {
	p, err := rights.Parse(text)
	if err != nil { // another node wrote it
		s.log.Warn("a person counts as a guest", "error", err)
		return nil
	}
	return m.current(p)
}

// Rights implements node/conference's Login.
func (s *Service) Rights(person, room string) muc.Rights {
	m := s.now.Load()
	if m == nil {
		return muc.Rights{Open: true, Enter: true}
	}
	p := s.person(m, person)
	r := m.rules.Of(p, room)
	return muc.Rights{Open: r.Open, Enter: r.Enter, Host: r.Host, Follower: r.Follower, Why: r.Why, Identity: identity(p)}
}

// identity is what Jitsi's clients read of who somebody is. An address for mail is nobody's business.
func identity(p *rights.Person) *stanza.Element {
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

// SessionToken implements node/conference's Login. Who has a token needs none.
func (s *Service) SessionToken(person string) (name, pass string) {
	m := s.now.Load()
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
	pass, err := s.passes.Issue(p, time.Now(), time.Unix(p.Since, 0).Add(passTime))
	if err != nil {
		s.log.Error("no pass for somebody who has logged in", "error", err)
	}
	return name, pass
}

// VerifySessionToken implements node/conference's Login.
func (s *Service) VerifySessionToken(pass string) (person string, ok bool) {
	m := s.now.Load()
	if m == nil {
		return "", false
	}
	p, err := m.redeem(s.passes, pass)
	if err != nil {
		s.refusals.add("session", rights.SessionInvalid, err.Error())
		return "", false
	}
	return p.String(), true
}

func (m *methods) redeem(passes token.Sessions, pass string) (*rights.Person, error) {
	t, err := token.Parse(pass)
	if err != nil {
		return nil, err
	}
	p, ok, err := passes.Verify(t, time.Now())
	switch {
	case !ok:
		return nil, token.Refusal("this is no session token")
	case err != nil:
		return nil, err
	case !m.honours(p):
		return nil, errWithdrawn
	}
	return p, nil
}

// Identify returns who comes with a token by HTTP; without one it is a guest.
func (s *Service) Identify(ctx context.Context, text string) (string, error) {
	m := s.now.Load()
	if m == nil || text == "" {
		return "", nil
	}
	p, err := m.identify(ctx, s.passes, text)
	if err != nil {
		s.refuseToken(err)
		return "", err
	}
	return p.String(), nil
}
