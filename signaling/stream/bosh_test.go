package stream

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

const (
	createAttrs  = `to='meet.test' wait='60' hold='1'`
	restartAttrs = `xmlns:xmpp='urn:xmpp:xbosh' xmpp:restart='true'`
)

// boshClient calls the server's handler directly, from an address that is not loopback.
type boshClient struct {
	*network
	rid         int
	sid, origin string
}

// post sends the next request, and returns the status and the body of the response.
func (c *boshClient) post(attrs, payload string) string {
	c.rid++
	body := fmt.Sprintf(`<body xmlns='http://jabber.org/protocol/httpbind' rid='%d' sid='%s' %s>%s</body>`, c.rid, c.sid, attrs, payload)
	r, w := httptest.NewRequestWithContext(c.t.Context(), http.MethodPost, "http://meet.test/http-bind", strings.NewReader(body)), httptest.NewRecorder()
	r.Header.Set("Origin", c.origin)
	c.server.ServeBOSH(w, r)
	return fmt.Sprintf("%d %s", w.Code, w.Body)
}

// expect returns what follows want in the response to the next request.
func (c *boshClient) expect(attrs, payload, want string) string {
	c.t.Helper()
	got := c.post(attrs, payload)
	_, rest, ok := strings.Cut(got, want)
	if !ok {
		c.t.Fatalf("request %d: got %.300s, want %s", c.rid, got, want)
	}
	return rest
}

// createBOSH creates a session whose requests are held for at most wait seconds.
func (n *network) createBOSH(wait int) *boshClient {
	n.t.Helper()
	c := &boshClient{network: n}
	c.sid, _, _ = strings.Cut(c.expect(fmt.Sprintf(`to='meet.test' wait='%d' hold='1'`, wait), "", `sid="`), `"`)
	return c
}

func (c *boshClient) login() *boshClient {
	c.t.Helper()
	c.expect("", authXML, "<success")
	c.expect(restartAttrs, "", "<bind")
	return c
}

func (c *boshClient) bind() *boshClient {
	c.t.Helper()
	c.login().expect("", bindXML, "<jid")
	return c
}

func TestBOSHOrigins(t *testing.T) {
	bubble(t, func(c *Config) { c.Origins = []string{"https://app.test"} }, func(_ *testing.T, n *network) {
		for origin, want := range map[string]string{"": "sid=", "https://meet.test": "sid=", "https://app.test": "sid=", "https://other.test": "403 ", "null": "403 "} {
			(&boshClient{network: n, origin: origin}).expect(createAttrs, "", want)
		}
	})
}

func TestBOSHSizeLimits(t *testing.T) {
	sized := func(n int) string {
		return `<message id="m" xmlns="jabber:client"><body>` + strings.Repeat("x", n) + `</body></message>`
	}
	for name, c := range map[string]struct {
		bound         bool
		payload, want string
		calls         []string
	}{
		"element before login": {payload: sized(10 << 10), want: "<policy-violation"},
		"largest stanzas":      {true, sized(255<<10) + sized(255<<10), `httpbind"/>`, []string{"bound", "message m", "message m"}},
		"stanza":               {true, sized(256 << 10), "<policy-violation", []string{"bound", "closed: " + StreamError.String()}},
		"request":              {true, strings.Repeat(sized(200<<10), 3), `condition="policy-violation"`, []string{"bound", "closed: " + StreamError.String()}},
		"unclosed element":     {true, "<message>", `condition="bad-request"`, []string{"bound", "closed: " + StreamError.String()}},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, nil, func(t *testing.T, n *network) {
				client := n.createBOSH(60)
				if c.bound {
					client.bind()
				}
				client.expect("", c.payload, c.want)
				n.recorder.expect(t, c.calls...)
			})
		})
	}
	bubble(t, nil, func(_ *testing.T, n *network) {
		(&boshClient{network: n}).expect(createAttrs, strings.Repeat(" ", 10<<10), `condition="policy-violation"`)
	})
}

func TestBOSHRates(t *testing.T) {
	for name, c := range map[string]struct {
		requests int
		payload  string
		want     time.Duration // what exceeds the burst, at the rate
	}{
		"requests": {400, "", 10 * time.Second},
		"stanzas":  {1, strings.Repeat(message("m"), 400), 10 * time.Second},
		"bytes":    {9, `<message xmlns="jabber:client"><body>` + strings.Repeat("x", 128<<10) + `</body></message>`, 10 * time.Second},
		"padding":  {9, strings.Repeat(" ", 128<<10), 10 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, nil, func(t *testing.T, n *network) {
				client, start := n.createBOSH(0).bind(), time.Now()
				for range c.requests {
					client.expect("", c.payload, `httpbind"/>`)
				}
				if took := time.Since(start); took < c.want || took > c.want+time.Second {
					t.Errorf("took %v, want %v", took, c.want)
				}
			})
		})
	}
}

func TestBOSHSessionLimits(t *testing.T) {
	bubble(t, func(c *Config) { c.Limits = Limits{Sessions: 2, ConnectRate: 1, ConnectBurst: 3} }, func(_ *testing.T, n *network) {
		first := n.createBOSH(60)
		n.createBOSH(60)
		(&boshClient{network: n}).expect(createAttrs, "", "503 too many connections")
		(&boshClient{network: n}).expect(createAttrs, "", "429 ")
		first.expect(`type='terminate'`, "", `type="terminate"/>`)
		time.Sleep(time.Second)
		n.createBOSH(60)
	})
}

func TestBOSHInactivity(t *testing.T) {
	bubble(t, nil, func(t *testing.T, n *network) {
		c, start := n.createBOSH(60).bind(), time.Now()
		for range 4 {
			c.expect("", "", `httpbind"/>`)
		}
		if took := time.Since(start); took != 4*n.server.limits.Hold {
			t.Errorf("four empty requests took %v", took)
		}
		n.recorder.expect(t, "bound")
		time.Sleep(n.server.limits.Resume) // as long as the session creation response allows
		n.recorder.last().Send(toClient("waiting"))
		c.expect("", "", "waiting")
		time.Sleep(pollGap + n.server.limits.Resume)
		n.recorder.expect(t, "bound", "suspended", "resumed", "suspended", "closed: "+Expired.String())
		c.expect("", "", `condition="item-not-found"`)
	})
}

func TestBOSHLoginTimesOut(t *testing.T) {
	bubble(t, nil, func(t *testing.T, n *network) {
		silent, polling := n.createBOSH(60), n.createBOSH(60)
		polling.expect("", "", "<connection-timeout")
		time.Sleep(n.server.limits.Linger)
		synctest.Wait()
		for _, c := range []*boshClient{silent, polling} {
			if _, held := n.server.HoldsBOSH(c.sid); held {
				t.Error("a session without a JID is kept")
			}
		}
		n.recorder.expect(t)
	})
}
