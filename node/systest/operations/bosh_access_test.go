package operations

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/testfile"
	"github.com/atoll-mesh/atoll/tools/testtoken"
)

const (
	createAttrs = `to='localhost' wait='2' hold='1'`
	authXML     = `<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='ANONYMOUS'/>`
)

// boshClient asks for the cluster's domain, which leads to the node at.
type boshClient struct {
	w           *cluster
	at          *server
	room, token string
	header      []string // name and value
	rid         int
	sid, nick   string
}

// post sends the next request, and returns the whole response.
func (c *boshClient) post(attrs, payload string) string {
	c.w.T.Helper()
	c.rid++
	body := fmt.Sprintf(`<body xmlns='http://jabber.org/protocol/httpbind' rid='%d' sid='%s' %s>%s</body>`, c.rid, c.sid, attrs, payload)
	response, text := c.w.Fetch(http.MethodPost, c.at.URL("/http-bind?room="+c.room+"&token="+c.token), body, append(c.header, "Host", "localhost")...)
	return fmt.Sprintf("%d %v %s", response.StatusCode, response.Header.Values("Access-Control-Allow-Origin"), text)
}

// expect sends a request, polls until a response has want, and returns what follows that.
func (c *boshClient) expect(attrs, payload, want string) string {
	c.w.T.Helper()
	var all string
	for range 10 {
		got := c.post(attrs, payload)
		if _, rest, ok := strings.Cut(got, want); ok {
			return rest
		}
		if all += "\n" + got; !strings.HasPrefix(got, "200 ") || strings.Contains(got, `type="terminate"`) {
			break
		}
		attrs, payload = "", ""
	}
	c.w.T.Fatalf("no response has %s:%s", want, all)
	return ""
}

func (c *boshClient) create() *boshClient {
	c.w.T.Helper()
	c.sid, _, _ = strings.Cut(c.expect(createAttrs, "", `sid="`), `"`)
	return c
}

// join logs in and expects an answer to its presence.
func (c *boshClient) join(want string) *boshClient {
	c.w.T.Helper()
	c.expect("", authXML, "<success")
	c.expect(`xmlns:xmpp='urn:xmpp:xbosh' xmpp:restart='true'`, "", "<bind")
	c.nick = c.expect("", `<iq type='set' id='b'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'/></iq>`, `<jid xmlns="urn:ietf:params:xml:ns:xmpp-bind">`)[:8]
	c.expect("", `<presence to='`+c.room+`@conference.localhost/`+c.nick+`'><x xmlns='http://jabber.org/protocol/muc'/></presence>`, want)
	return c
}

func (c *boshClient) chat(text, want string) {
	c.w.T.Helper()
	c.expect("", `<message to='`+c.room+`@conference.localhost' type='groupchat'><body>`+text+`</body></message>`, want)
}

// wantAt checks which node has a client's participant.
func (c *boshClient) wantAt(holder *server) {
	c.w.T.Helper()
	for _, s := range []*server{c.w.a, c.w.b, c.w.c} {
		_, metrics := c.w.admin(s, "GET /metrics")
		if has := strings.Contains(metrics, " atoll_participants 1 "); has != (s == holder) {
			c.w.T.Errorf("%s has the participant: %t", s.Addr(), has)
		}
	}
}

func TestBOSHLogin(t *testing.T) {
	const secret = "0123456789abcdef0123456789abcdef"
	file := testfile.Temp(t, "secret", secret)
	inCluster(t, func(t *testing.T, w *cluster) {
		issue := func(room string, life time.Duration) string {
			return testtoken.SignTyped(t, testtoken.HS256(secret), map[string]any{"iss": "app", "room": room, "exp": time.Now().Add(life).Unix()})
		}
		valid := issue("r", time.Hour)
		host := (&boshClient{w: w, at: w.a, room: "r", token: valid}).create()
		host.at, host.token = w.b, "" // the token of the first request counts, at whichever node the others arrive
		host.join(`affiliation="owner"`)
		(&boshClient{w: w, at: w.b, room: "r", header: []string{"Authorization", "Bearer " + valid}}).create().join(`"110"`)

		(&boshClient{w: w, at: w.a, room: "r"}).create().join(`type="error"`)
		(&boshClient{w: w, at: w.a, room: "r", token: issue("other", time.Hour)}).create().join(`type="error"`)
		expired := (&boshClient{w: w, at: w.a, room: "r", token: issue("r", -time.Hour)}).create()
		expired.expect("", authXML, "<not-allowed")
		expired.expect("", `<iq type='set' id='b'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'/></iq>`, "<not-authorized")

		w.c.Node.Drain(t.Context())
		(&boshClient{w: w, at: w.c, room: "r", token: valid}).create().join(`"110"`)
	}, "--login", fmt.Sprintf(`{"tokens": {"issuer": "app", "secret-file": %q}}`, file))
}

func TestBOSHOrigins(t *testing.T) {
	inCluster(t, func(_ *testing.T, w *cluster) {
		from := func(origin string) []string { return []string{"Origin", origin} }
		(&boshClient{w: w, at: w.a, room: "r", header: from("https://other.test")}).expect(createAttrs, "", "403 [] ")
		c := (&boshClient{w: w, at: w.a, room: "r", header: from("https://app.test")}).create()
		c.at = w.b
		c.expect("", authXML, "200 [https://app.test] ")
		c.header = from("https://other.test")
		c.expect("", "", "403 [] ")

		w.c.Node.Drain(w.T.Context())
		(&boshClient{w: w, at: w.c, room: "r", header: from("https://app.test")}).expect(createAttrs, "", "200 [https://app.test] ")
	}, "--origins", "https://app.test")
}

func TestBOSHAtADrainingNode(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		w.a.Node.Drain(t.Context())
		c := (&boshClient{w: w, at: w.a, room: "board"}).create().join(`"110"`)
		c.wantAt(w.b)
		w.b.Isolated.Store(true)
		w.a.Isolated.Store(true)
		(&boshClient{w: w, at: w.a, room: "board"}).expect(createAttrs, "", "503 ")
		w.a.Stop()
		c.at = w.b
		c.chat("still here", "still here")
	})
}

// A node that cannot reach the holder's HTTP port takes the session over.
func TestBOSHUnreachableHolder(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		w.a.Isolated.Store(true)
		w.b.Isolated.Store(true)
		c := (&boshClient{w: w, at: w.a, room: "r"}).create().join(`"110"`)
		for i, at := range []*server{w.b, w.a, w.b} {
			c.at = at
			c.chat(fmt.Sprint("number ", i), fmt.Sprint("number ", i))
			time.Sleep(time.Second)
			c.wantAt(at)
		}

		early := (&boshClient{w: w, at: w.a, room: "r"}).create()
		early.at = w.b
		early.expect("", authXML, "503 ") // a session without a JID cannot move
		early.at = w.a
		early.rid--
		early.join(`"110"`)
	})
}

func TestBOSHRegionBinding(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		(&boshClient{w: w, at: w.c, room: "board"}).create().join("<not-allowed")

		c := (&boshClient{w: w, at: w.a, room: "board"}).create()
		c.at = w.c
		c.expect("", authXML, "421 ")
		c.at = w.b
		c.rid--
		c.join(`"110"`)
		c.wantAt(w.a)

		// A holder does not reveal itself to a node outside the regions of its participant's room, whatever the URL says.
		inside := (&boshClient{w: w, at: w.b, room: "board"}).create().join(`"110"`)
		outside := *inside
		outside.at, outside.room = w.c, "open"
		outside.expect("", "", "item-not-found")
		inside.chat("still here", "still here")

		w.c.Node.Drain(t.Context())
		(&boshClient{w: w, at: w.c, room: "board"}).expect(createAttrs, "", "503 ")
	})
}
