package stream

import (
	"context"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

const lostXML = `<lost xmlns="urn:atoll:standby"/>`

// fakeStandby stands by for one token.
type fakeStandby struct {
	mu         sync.Mutex
	token      string
	done       func(bool)
	suspicions int
	watches    int // that are not cancelled
}

func (f *fakeStandby) Watch(token string, done func(bool)) (func(), bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if token != f.token {
		return nil, false
	}
	f.done = done
	f.watches++
	return func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.watches--
	}, true
}

func (f *fakeStandby) Suspect(token string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if token == f.token {
		f.suspicions++
	}
}

// pair is a standby, and the session that it stands by for.
type pair struct {
	*network
	*fakeStandby

	other *other
}

func (p pair) idle() *client {
	c := p.dial("?standby=1&token=outdated&previd=" + p.token)
	c.expect(`<ready xmlns="urn:atoll:standby"/>`)
	return c
}

func withStandby(t *testing.T, change func(*Config), f func(*testing.T, pair)) {
	t.Helper()
	bubble(t, nil, func(t *testing.T, holder *network) {
		c := holder.dial("").bind()
		p := pair{fakeStandby: &fakeStandby{token: c.enable()}, other: &other{}}
		c.cut()
		value := holder.recorder.last().Export()
		p.network = newNetwork(t, func(c *Config) {
			c.Node, c.Standby, c.Elsewhere = "n2", p.fakeStandby, p.other
			if change != nil {
				change(c)
			}
		})
		p.other.fetch = func(context.Context, string) error {
			_, err := p.server.Import(value)
			return err
		}
		f(t, p)
		p.close()
		if p.watches != 0 {
			t.Errorf("%d watches are left", p.watches)
		}
	})
}

// tokenLogin takes a client's token for its name.
type tokenLogin string

func (tokenLogin) Mechanisms(Visitor) []string        { return nil }
func (tokenLogin) Begin(_ string, v Visitor) Exchange { return tokenLogin(v.Token) }
func (l tokenLogin) Next(context.Context, []byte) Verdict {
	return Verdict{Done: true, Person: string(l)}
}

func TestIdleSocketWaitsAndResumesWhenClaimed(t *testing.T) {
	withStandby(t, func(c *Config) {
		c.Login = tokenLogin("")
		c.Divert = func(http.ResponseWriter, *http.Request, string) bool { return true }
	}, func(t *testing.T, p pair) {
		c := p.idle()
		c.send(lostXML)
		c.expect("<ready ")
		time.AfterFunc(time.Hour, func() { p.done(true) })
		if _, got, err := c.ws.Read(t.Context()); string(got) != `<claimed xmlns="urn:atoll:standby"/>` {
			t.Fatalf("got %s, %v", got, err)
		}
		if s := p.server.Stats(); s.Idle != 1 || s.Sockets != 0 || p.other.asked.Load() != 0 {
			t.Errorf("%d searches, stats %+v", p.other.asked.Load(), s)
		}
		c.send(lostXML) // it has crossed the report
		c.login().send(resumeXML(p.token, 0), message("1"))
		c.expect("<resumed ")
		p.recorder.expect(t, "resumed", "message 1")
		if s := p.server.Stats(); s.Idle != 0 || s.Sockets != 1 || p.suspicions != 1 || p.recorder.last().Person() != "" {
			t.Errorf("%d suspicions, person %q, stats %+v", p.suspicions, p.recorder.last().Person(), s)
		}
		c.cut()
	})
}

func TestIdleSocketResumesUnclaimedAndOutlivesItsWatch(t *testing.T) {
	withStandby(t, nil, func(_ *testing.T, p pair) {
		c := p.idle().login()
		p.done(false)
		c.send(resumeXML(p.token, 0))
		c.expect("<resumed ")
		c.cut()
	})
}

func TestIdleSocketIsRefusedAlike(t *testing.T) {
	withStandby(t, nil, func(t *testing.T, p pair) {
		for _, token := range []string{"", "x", newToken("n1").String(), p.token[:len(p.token)-4] + "AAAA"} {
			p.dial("?standby=1&previd=" + token).expectEnd()
		}
		synctest.Wait()
		if s := p.server.Stats(); s.Idle != 0 || s.Refused != 4 || p.other.asked.Load() != 0 {
			t.Errorf("%d searches, stats %+v", p.other.asked.Load(), s)
		}
	})
	bubble(t, nil, func(_ *testing.T, n *network) { n.dial("?standby=1&previd=" + newToken("n1").String()).expectEnd() })
}

func TestIdleSocketEnds(t *testing.T) {
	for name, end := range map[string]func(pair, *client){
		"withdrawn":          func(p pair, c *client) { p.done(false); c.expectEnd() },
		"no pong":            func(pair, *client) { time.Sleep(time.Minute) },
		"claimed and unused": func(p pair, c *client) { p.done(true); c.expect("<claimed "); time.Sleep(11 * time.Second) },
		"garbage":            func(_ pair, c *client) { c.send("<"); c.expect("<open ", "stream:error", "<close "); c.expectEnd() },
		"too long":           func(_ pair, c *client) { c.send(lostXML + strings.Repeat(" ", maxIdleMessage)); c.expectBreak() },
		"bind": func(_ pair, c *client) {
			c.login().send(bindXML)
			c.expect("<not-authorized ", "<close ")
			c.expectEnd()
		},
		"unclaimed at a draining server": func(p pair, c *client) { p.server.Refuse(); c.send(openXML); c.expectBreak() },
		"too many suspicions": func(_ pair, c *client) {
			for range maxSuspicions {
				c.send(lostXML)
				c.expect("<ready ")
			}
			c.send(lostXML)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withStandby(t, nil, func(t *testing.T, p pair) {
				c := p.idle()
				end(p, c)
				synctest.Wait()
				if s := p.server.Stats(); s.Idle+s.Sockets+s.Sessions != 0 {
					t.Errorf("stats %+v", s)
				}
				c.cut()
			})
		})
	}
}

func TestDrainingStandbyTakesWhatItClaims(t *testing.T) {
	forwarding := func(c *Config) { c.Instead = func(*http.Request) http.Handler { return http.NotFoundHandler() } }
	withStandby(t, forwarding, func(_ *testing.T, p pair) {
		p.server.Refuse()
		c := p.idle()
		p.done(true)
		c.expect("<claimed ")
		c.login().send(resumeXML(p.token, 0))
		c.expect("<resumed ")
	})
}

func TestIdleSocketsHaveLimitsOfTheirOwn(t *testing.T) {
	withStandby(t, func(c *Config) {
		c.Limits = Limits{Sessions: 1, ConnectRate: 1, ConnectBurst: 2}
		c.Address = func(*http.Request) netip.Addr { return netip.MustParseAddr("192.0.2.1") }
	}, func(t *testing.T, p pair) {
		c := p.idle()
		for _, want := range []int{http.StatusServiceUnavailable, http.StatusTooManyRequests} {
			r, w := httptest.NewRequest(http.MethodGet, "/?standby=1&previd="+p.token, nil), httptest.NewRecorder()
			r.Header.Set("Upgrade", "websocket")
			r.Header.Set("Sec-WebSocket-Protocol", "xmpp")
			if p.server.ServeHTTP(w, r); w.Code != want {
				t.Errorf("status %d, want %d", w.Code, want)
			}
		}
		p.dial("").bind()
		c.send(openXML) // there is no room for a second stream
		c.expectBreak()
	})
}

// The client has gone to its standby, from which a search that goes on would take the session.
func TestClosedSocketEndsItsSearch(t *testing.T) {
	var ended time.Time
	o := &other{fetch: func(ctx context.Context, _ string) error { <-ctx.Done(); ended = time.Now(); return ctx.Err() }}
	bubble(t, func(c *Config) { c.Elsewhere = o }, func(t *testing.T, n *network) {
		token := newToken("far").String()
		c := n.dial("?previd=" + token).login()
		c.send(resumeXML(token, 0))
		time.Sleep(time.Second)
		c.cut()
		if !ended.Equal(time.Now()) {
			t.Errorf("the search ended at %v", ended)
		}
	})
}
