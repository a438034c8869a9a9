package login

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/node/login/logout/revocation"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/signaling/stream"
)

// memoryLogouts knows nothing of the sessions that began before from.
type memoryLogouts struct {
	lists map[string]revocation.List
	from  int64
}

func (l *memoryLogouts) Of(user string) revocation.List { return l.lists[user] }
func (l *memoryLogouts) Covers(since int64) bool        { return since >= l.from }

func (l *memoryLogouts) End(user string, s revocation.Session) error {
	l.lists[user] = revocation.Merge(l.lists[user], revocation.List{Ended: []revocation.Session{s}})
	return nil
}

func (l *memoryLogouts) EndedBefore(user string) int64 { return l.lists[user].Before }

func (l *memoryLogouts) EndBefore(user string, before int64) error {
	l.lists[user] = revocation.Merge(l.lists[user], revocation.List{Before: before})
	return nil
}

func TestLogout(t *testing.T) {
	s, settings := withDirectory(t)
	logouts := &memoryLogouts{lists: map[string]revocation.List{}}
	s.SetLogouts(logouts)
	set(t, s, settings)
	logIn := func() (person, session string) {
		p := s.active.Load().accounts.Find("boss")
		s.beginSession(time.Now(), p)
		_, session = s.SessionToken(p.String())
		return p.String(), session
	}
	isValid := func(session string) bool {
		_, ok := s.VerifySessionToken(session)
		return ok
	}
	run := func(name string, test func(*testing.T)) {
		clear(logouts.lists)
		t.Run(name, func(t *testing.T) { synctest.Test(t, test) })
	}

	run("a token that an earlier release has renewed", func(t *testing.T) {
		person, session := logIn()
		p, _ := rights.Parse(person)
		p.Session = ""
		_, renewed := s.SessionToken(p.String())
		if !isValid(renewed) || s.EndSession(renewed) != nil || isValid(renewed) || isValid(session) {
			t.Error("the session goes on")
		}
	})
	run("a meeting that outlasts the token", func(t *testing.T) {
		person, session := logIn()
		time.Sleep(2 * sessionTTL)
		if s.User(person) == nil || s.EndSession(session) != nil || s.User(person) != nil {
			t.Error("the session goes on")
		}
	})
	run("a loop", func(t *testing.T) {
		first, _ := logIn()
		_ = s.LogOut(first, "")
		for i := range 3 * revocation.MaxEnded {
			if _, session := logIn(); !isValid(session) || s.LogOut("", session) != nil || isValid(session) || s.User(first) != nil {
				t.Fatalf("in round %d", i)
			}
		}
	})
	run("a session from the future", func(t *testing.T) {
		p, future := s.active.Load().accounts.Find("boss"), time.Now().Add(time.Hour)
		s.beginSession(time.Now(), p)
		issued, _ := s.sessions.Issue(p, future, future.Add(sessionTTL))
		s.beginSession(future, p)
		_, renewed := s.SessionToken(p.String())
		if isValid(issued) || isValid(renewed) || s.EndSession(issued) != nil {
			t.Error("it is accepted, or cannot be ended")
		}
		time.Sleep(time.Hour)
		if isValid(issued) || !isValid(renewed) {
			t.Error("want only the ended one to stay invalid")
		}
	})
	run("logouts that reach into the future", func(t *testing.T) {
		logouts.lists[s.active.Load().accounts.Find("boss").Key()] = revocation.List{Before: time.Now().AddDate(1, 0, 0).Unix()}
		_, session := logIn()
		wasValid := isValid(session)
		time.Sleep(2 * sessionTTL)
		if !wasValid || isValid(session) {
			t.Errorf("valid at first: %v, after two days: %v", wasValid, isValid(session))
		}
	})
	run("an incomplete table", func(t *testing.T) {
		person, session := logIn()
		logouts.from = time.Now().Unix() + 1
		_, err := s.Identify(t.Context(), session)
		v := s.Begin("ANONYMOUS", stream.Visitor{Token: session}).Next(t.Context(), nil)
		if !errors.Is(err, ErrIncomplete) || isValid(session) || s.KnowsLogouts() || v.Refused != "temporary-auth-failure" || s.User(person) == nil {
			t.Errorf("%v, %+v", err, v)
		}
	})
}

func TestOIDCReturnsHome(t *testing.T) {
	s := newSite(t)
	b := browser(t, 2)
	_, to, text := open(t, b, s.url+`/team/api/v1/login/school?home=1&room=x&watch=1&state={"ios":true}`)
	if to == nil || to.RequestURI() != "/team/" {
		t.Fatalf("redirected to %v: %s", to, text)
	}
	cookies := b.Jar.Cookies(to)
	if len(cookies) != 1 || len(cookies[0].Value) != 12 || !strings.HasSuffix(sessionTokenIn(t, to), cookies[0].Value) {
		t.Errorf("the page cannot tell its own login by the cookies %v", cookies)
	}
	if p := s.service.holderOf(sessionTokenIn(t, to)); p == nil || p.Session == "" {
		t.Errorf("the user is %+v", p)
	}
}
