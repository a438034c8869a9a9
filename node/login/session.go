package login

import (
	"crypto/rand"
	"errors"
	"strconv"
	"strings"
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
	ErrNobody     token.Refusal = "the token names no user (context.user.id)"

	errLoggedOut token.Refusal = "the user has logged out"
)

// Logouts are the cluster's ended sessions: node/login/logout.
type Logouts interface {
	Of(user string) revocation.List
	Covers(since int64) bool
	End(user string, s revocation.Session) error
	EndBefore(user string, before int64) error
	EndedBefore(user string) int64
}

// noLogouts serves a service without a cluster, such as that of atoll login test.
type noLogouts struct{}

func (noLogouts) Of(string) revocation.List            { return revocation.List{} }
func (noLogouts) Covers(int64) bool                    { return true }
func (noLogouts) End(string, revocation.Session) error { return errors.ErrUnsupported }
func (noLogouts) EndBefore(string, int64) error        { return errors.ErrUnsupported }
func (noLogouts) EndedBefore(string) int64             { return 0 }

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
	if hasSession(p) {
		return m.logouts.Of(p.Key()).Has(sessionOf(p))
	}
	return p.Since < m.logouts.EndedBefore(p.Key())
}

// checkJWT returns why the user of an issuer's valid JWT is not accepted, or nil. It dates a JWT without a date in the
// past like a new session, so that a logout ends at least its connections.
func (m *methods) checkJWT(now time.Time, p *rights.Person) error {
	latest := max(now.Unix(), m.logouts.EndedBefore(p.Key()))
	if p.Since == 0 || p.Since > latest {
		p.Since = latest
	}
	if p.Key() == "" && !m.isDismissed(p) {
		return nil
	}
	return m.checkSession(p)
}

// checkSession returns why the user of a valid session token is no longer accepted, or nil.
func (m *methods) checkSession(p *rights.Person) error {
	switch {
	case m.isDismissed(p):
		return errLeft
	case p.Method == "account" && m.accountOf(p) == nil && m.hasLoggedOut(p):
		return errWithdrawn
	case m.hasLoggedOut(p):
		return errLoggedOut
	case p.Since > max(time.Now().Add(trusted.MaxSkew).Unix(), m.logouts.Of(p.Key()).Before): // see beginSession
		return token.FromFuture
	case !m.logouts.Covers(p.Since):
		return ErrIncomplete
	case m.refresh(p) == nil:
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

// LogOutEverywhere ends all sessions, connections and dated JWTs that the user with a key has now, at every node. It
// waits for the disk, and for a JWT's user up to a second longer. The caller writes the audit entry.
func (s *Service) LogOutEverywhere(key string) error {
	if key == "" {
		return ErrNobody
	}
	now := time.Now()
	if !strings.HasPrefix(key, "token:") {
		latest := now.Add(trusted.MaxSkew).Unix() // by the clock of any node
		return s.logouts.EndBefore(key, max(latest, s.logouts.EndedBefore(key)+1))
	}
	err := s.logouts.EndBefore(key, now.Unix()+1)
	time.Sleep(time.Until(time.Unix(now.Unix()+1, 0))) // iat counts whole seconds, and the next JWT must work
	return err
}

// CheckMark returns why the login with a key and a [rights.Person.Mark] has ended, by a logout or a new password, or
// nil. [ErrIncomplete] is temporary. It judges neither expiry nor the user's standing, and never blocks.
func (s *Service) CheckMark(key, mark string) error {
	m := s.active.Load()
	if m == nil || key == "" {
		return nil
	}
	since, rest, _ := strings.Cut(mark, "_")
	var p rights.Person
	p.Method, p.ID, _ = strings.Cut(key, ":") // an issuer stays in the ID, which gives the same key
	p.Session, p.Salt, _ = strings.Cut(rest, "_")
	p.Since, _ = strconv.ParseInt(since, 10, 64) // 0 precedes every logout
	switch {
	case m.hasLoggedOut(&p):
		return errLoggedOut
	case !m.logouts.Covers(p.Since):
		return ErrIncomplete
	case p.Method == "account" && m.accountOf(&p).Mark() != mark:
		return errWithdrawn
	}
	return nil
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
