package operations

import (
	"encoding/base64"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/xdg-go/scram"

	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/tools/testfile"
	"github.com/atoll-mesh/atoll/tools/testtoken"
	"github.com/atoll-mesh/atoll/tools/tier"
)

func TestXMPPStreamErrors(t *testing.T) {
	inXMPPCluster(t, func(t *testing.T, w *cluster) {
		header := func(old, other string) string { return strings.Replace(streamHeader, old, other, 1) }
		for _, c := range []struct {
			begin     func(*server) *tcpClient
			input     string
			condition string
		}{
			{w.dialXMPP, streamHeader, "connection-timeout"},
			{w.dialXMPP, "GET / HTTP/1.1\r\n\r\n<", "bad-format"},
			{w.dialXMPP, header("localhost", "example.org"), "host-unknown"},
			{w.dialXMPP, header("jabber:client", "jabber:server"), "invalid-namespace"},
			{w.dialXMPP, header("etherx", "other"), "invalid-namespace"},
			{w.dialXMPP, header(" version='1.0'>", ">"), "unsupported-version"},
			{w.dialXMPP, header("'1.0'?>", "'1.0' encoding='latin1'?>"), "unsupported-encoding"},
			{w.dialXMPP, header("\n", `<!DOCTYPE a [<!ENTITY b "c">]>`), "restricted-xml"},
			{w.dialXMPP, streamHeader + plainXML("ann", "secret"), "policy-violation"},
			{w.secure, "", "connection-timeout"},
			{w.secure, joinXML("r", "bot"), "not-authorized"},
			{w.secure, bindXML, "not-authorized"},
			{w.secure, plainXML("ann", strings.Repeat("a", 10<<10)), "policy-violation"},
			{w.secure, strings.Repeat(`<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='X'/>`, 3), "policy-violation"},
			{w.guest, "<message><body></message>", "not-well-formed"},
			{w.guest, "<message a='1' a='2'/>", "not-well-formed"},
			{w.guest, "text<message/>", "not-well-formed"},
			{w.guest, "<!-- comment -->", "restricted-xml"},
			{w.guest, "<message><?pi?></message>", "restricted-xml"},
			{w.guest, "<message><body>&nbsp;</body></message>", "restricted-xml"},
			{w.guest, "<message><body>\xff</body></message>", "unsupported-encoding"},
			{w.guest, "<message><p:a/></message>", "bad-namespace-prefix"},
			{w.guest, "<other/>", "unsupported-stanza-type"},
			{w.guest, "<message from='ann@localhost'/>", "invalid-from"},
			{w.guest, "<message>" + strings.Repeat("<a>", 200), "policy-violation"},
			{w.guest, "<message><body>" + strings.Repeat("a", 256<<10), "policy-violation"},
		} {
			c.begin(w.a).send(c.input).expectStreamError(c.condition)
		}
		for _, c := range []*tcpClient{w.secure(w.a), w.guest(w.a)} {
			if got := c.send("</stream:stream>").during(time.Second); got != "</stream:stream>" {
				t.Errorf("the answer to the closing tag is %s", got)
			}
		}

		// What follows <starttls/> in clear must not count as part of the encrypted stream.
		c := w.dialXMPP(w.a).send(streamHeader).expect("</stream:features>")
		c.send(`<starttls xmlns='urn:ietf:params:xml:ns:xmpp-tls'/>`+streamHeader+authXML).expect("<proceed", "/>")
		if got := c.during(15 * time.Second); got != "" {
			t.Errorf("got %s without a handshake", got)
		}
	})
}

// A client may end its stream with an error of its own at any time (RFC 6120 4.9.1.1).
func TestXMPPClientSendsAStreamError(t *testing.T) {
	const streamError = `<stream:error xmlns:stream='http://etherx.jabber.org/streams'><reset xmlns='urn:ietf:params:xml:ns:xmpp-streams'/></stream:error>`
	inXMPPCluster(t, func(t *testing.T, w *cluster) {
		for i, c := range []struct {
			begin  func(*server) *tcpClient
			before string
		}{
			{w.dialXMPP, ""},
			{w.dialXMPP, streamHeader},
			{w.dialXMPP, streamHeader + `<starttls xmlns='urn:ietf:params:xml:ns:xmpp-tls'>`},
			{w.secure, ""},
			{w.secure, `<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='X'/>`},
			{w.guest, ""},
			{w.guest, "<message>"},
		} {
			if got := c.begin(w.a).send(c.before + streamError).during(time.Second); !strings.HasSuffix(got, "</stream:stream>") {
				t.Errorf("case %d: the stream has not ended: %s", i, got)
			}
		}
	})
}

func TestXMPPAccountAndLimits(t *testing.T) {
	tier.Sim(t)
	inXMPPCluster(t, func(t *testing.T, w *cluster) {
		c := w.secure(w.a).logIn(plainXML("bot", "any password, because the node has no login"))
		ask := func(to, payload string) *tcpClient {
			return c.send(`<iq from='bot@localhost/desk' type='get' id='q' ` + to + `>` + payload + `</iq> `)
		}
		ask("", `<query xmlns='jabber:iq:roster'/>`).expect(`to="bot@localhost/desk"`, `<query xmlns="jabber:iq:roster"/>`)
		ask("to='localhost'", `<query xmlns='http://jabber.org/protocol/disco#items'/>`).expect(`jid="conference.localhost"`)
		ask("to='conference.localhost'", `<query xmlns='http://jabber.org/protocol/disco#info'/>`).expect(`category="conference"`)
		ask("to='localhost'", `<services xmlns='urn:xmpp:extdisco:2'/>`).expect("<service-unavailable")
		ask("to='focus.localhost'", `<conference xmlns='http://jitsi.org/protocol/focus'/>`).expect("<service-unavailable")
		c.send(`<message to='ann@localhost'><body>hello</body></message>`).expect("<service-unavailable")

		began := time.Now()
		c.send(strings.Repeat(`<presence/>`, 400))
		ask("", `<ping xmlns='urn:xmpp:ping'/>`).expect(`type="result"`)
		if took := time.Since(began); took < 9*time.Second {
			t.Errorf("400 stanzas were read in %v", took)
		}

		for i := range 8 {
			c.enter(fmt.Sprint("room", i), "bot")
		}
		c.send(joinXML("another", "bot")).expect("<resource-constraint")
		if got := c.during(2 * time.Minute); strings.Contains(got, "</stream:stream>") {
			t.Errorf("a client that answers pings got %s", got)
		}
		w.wantAdmin(w.a, "GET /metrics", 200, " atoll_participants 1 ")
		time.Sleep(time.Minute)
		w.wantAdmin(w.a, "GET /metrics", 200, " atoll_participants 0 ")
	})
}

func TestXMPPLogin(t *testing.T) {
	const secret, password = "0123456789abcdef0123456789abcdef", "correct horse"
	ann, err := account.New("ann", password, nil, "Ann")
	if err != nil {
		t.Fatal(err)
	}
	folder := t.TempDir()
	for name, text := range map[string]string{"accounts": ann.String() + "\n", "secret": secret} {
		testfile.Write(t, filepath.Join(folder, name), text)
	}
	inXMPPCluster(t, func(t *testing.T, w *cluster) {
		issue := func(life time.Duration) string {
			return testtoken.Sign(t, testtoken.HS256(secret), map[string]any{"iss": "app", "room": "r", "exp": time.Now().Add(life).Unix()})
		}
		w.secure(w.a).logIn(plainXML("ann", password)).send(joinXML("r", "Ann")).expect(`affiliation="owner"`, `jid="ann@localhost/desk"`)
		w.guest(w.b).send(joinXML("r", "guest")).expect(`type="error"`, "<not-allowed", "log in to enter")

		c := w.secure(w.b).send(plainXML("bot", issue(-time.Hour))).expect("<failure", "<not-authorized")
		c.logIn(plainXML("bot", issue(time.Hour))).enter("r", "bot").send(joinXML("other", "bot")).expect("<not-allowed")

		client, err := scram.SHA256.NewClient("ann", password, "")
		if err != nil {
			t.Fatal(err)
		}
		conversation := client.NewConversation()
		respond := func(challenge string) string {
			data, _ := base64.StdEncoding.DecodeString(challenge)
			response, err := conversation.Step(string(data))
			if err != nil {
				t.Fatal(err)
			}
			return `<response xmlns='urn:ietf:params:xml:ns:xmpp-sasl'>` + base64.StdEncoding.EncodeToString([]byte(response)) + `</response>`
		}
		c = w.secure(w.b).send(`<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='SCRAM-SHA-256'/>`).expect("<challenge", "/>")
		challenge, _, _ := strings.Cut(c.send(respond("")).expect("<challenge", ">").during(time.Second), "<")
		c.logIn(respond(challenge)).send(joinXML("r", "Ann at home")).expect(`jid="ann@localhost/desk"`)

		throttled := false
		for range 20 {
			answer := w.secure(w.c).send(plainXML("ann", "wrong")).during(100 * time.Millisecond)
			if !strings.Contains(answer, "<failure") {
				t.Fatalf("a wrong password got %s", answer)
			}
			throttled = throttled || strings.Contains(answer, "<temporary-auth-failure")
		}
		if !throttled {
			t.Error("wrong passwords are not throttled")
		}
	}, "--login", fmt.Sprintf(`{"accounts": %q, "tokens": {"issuer": "app", "secret-file": %q}}`, filepath.Join(folder, "accounts"), filepath.Join(folder, "secret")))
}
