package login

import (
	"crypto/rand"
	"errors"
	"time"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/data/expiry/trusted"
	"github.com/atoll-mesh/atoll/node/login/logout/revocation"
	"github.com/atoll-mesh/atoll/node/login/token"
	"github.com/atoll-mesh/atoll/node/policy/rights"
)

// sessionIDLength gives 80 bits. An ID is no secret, and only has to differ between the logins of one user.
const sessionIDLength = 16

// The refusals that concern logouts.
const (
	// ErrIncomplete is temporary: the client should keep its token.
	ErrIncomplete token.Refusal = "this node does not know yet who has logged out; try again in a moment"
	ErrNoSession  token.Refusal = "the token is not a session token"

	errLoggedOut token.Refusal = "the user has logged out"
)

// Logouts are the cluster's ended sessions: node/login/logout.
type Logouts interface {
	Of(user string) revocation.List
	Covers(since int64) bool
	End(user string, s revocation.Session) error
}

// noLogouts serves a service without a cluster, such as that of atoll login test.
type noLogouts struct{}

func (noLogouts) Of(string) revocation.List { return revocation.List{} }
func (noLogouts) Covers(int64) bool         { return true }
func (noLogouts) End(string, revocation.Session) error {
	return errors.New("there is no place for logouts")
}

// SetLogouts must precede all other calls.
func (s *Service) SetLogouts(l Logouts) { s.logouts = l }

// beginSession makes p a new session. One that would begin among the user's ended ones is dated after them.
func (s *Service) beginSession(now time.Time, p *rights.Person) {
	p.Since = max(now.Unix(), s.logouts.Of(p.Key()).Before)
	p.Session = rand.Text()[:sessionIDLength]
}

// hasSession is false for a guest, and for the holder of an issuer's JWT.
func hasSession(p *rights.Person) bool { return p != nil && p.Method != "token" }

func sessionOf(p *rights.Person) revocation.Session {
	return revocation.Session{Since: p.Since, ID: p.Session}
}

func (m *methods) hasLoggedOut(p *rights.Person) bool {
	return hasSession(p) && m.logouts.Of(p.Key()).Has(sessionOf(p))
}

// checkSession returns why the user of a valid session token is no longer accepted, or nil.
func (m *methods) checkSession(p *rights.Person) error {
	switch {
	case m.hasLoggedOut(p):
		return errLoggedOut
	case p.Since > max(time.Now().Add(trusted.MaxSkew).Unix(), m.logouts.Of(p.Key()).Before): // see beginSession
		return token.FromFuture
	case !m.logouts.Covers(p.Since):
		return ErrIncomplete
	case !m.acceptsSession(p):
		return errWithdrawn
	}
	return nil
}

// KnowsLogouts implements node/conference's Login.
func (s *Service) KnowsLogouts() bool { return s.logouts.Covers(0) }

// LogOut implements node/conference's Login.
func (s *Service) LogOut(person, session string) error {
	ofStream, _ := rights.Parse(person) // nil for one that cannot be decoded, who is a guest
	return errors.Join(s.end(ofStream), s.end(s.holderOf(session)))
}

// EndSession ends the session of a token. It returns [ErrNoSession] unless the cluster has issued that.
func (s *Service) EndSession(session string) error {
	p := s.holderOf(session)
	if p == nil {
		return ErrNoSession
	}
	return s.end(p)
}

// holderOf returns the user of a session token, or nil. The token may have expired, because a meeting keeps its users beyond that.
func (s *Service) holderOf(session string) *rights.Person {
	t, err := token.Parse(session)
	if err != nil {
		return nil
	}
	p, _, _ := s.sessions.Verify(t, time.Now())
	return p
}

func (s *Service) end(p *rights.Person) error {
	if !hasSession(p) {
		return nil
	}
	hasEnded := s.logouts.Of(p.Key()).Has(sessionOf(p))
	err := s.logouts.End(p.Key(), sessionOf(p))
	if e := (audit.Entry{Actor: audit.Person(p), Action: audit.Logout}); !hasEnded {
		if err != nil {
			e.Outcome = audit.Failed
		}
		s.trail.Record(e)
	}
	return err
}
