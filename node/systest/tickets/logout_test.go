package tickets

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/testfile"
	"github.com/atoll-mesh/atoll/tools/tier"
	"github.com/atoll-mesh/atoll/tools/xmpptest"
)

// withAccount runs a test on three nodes that know ann. Users moderate, and everybody may enter.
func withAccount(t *testing.T, test func(t *testing.T, c *cluster)) {
	ann, err := account.New("ann", "coral reef", nil, "Ann")
	if err != nil {
		t.Fatal(err)
	}
	login := fmt.Sprintf(`{"accounts": %q, "tokens": {"issuer": "app", "secret-file": %q}, "rooms": {"enter": "everybody"}}`,
		testfile.Temp(t, "accounts", ann.String()+"\n"), testfile.Temp(t, "secret", tokenSecret))
	inCluster(t, 3, test, "--login", login)
}

// session returns the status and the body of a request to /api/v1/session.
func (c *cluster) session(at int, method, token, body string, headers ...string) string {
	if token != "" {
		headers = append(headers, "Authorization", "Bearer "+token)
	}
	response, text := c.Fetch(method, c.Machines[at].URL("/api/v1/session"), body, headers...)
	return strings.TrimSpace(fmt.Sprint(response.StatusCode, " ", text))
}

func (c *cluster) logIn(at int) *client {
	var answer struct{ Token string }
	got := c.session(at, http.MethodPost, "", `{"name":"ann","password":"coral reef"}`)
	if json.Unmarshal([]byte(got[4:]), &answer) != nil || answer.Token == "" {
		c.T.Fatal(got)
	}
	cl := c.client("")
	cl.jwt = answer.Token
	return cl
}

// wantSession checks the status that each node gives a token.
func (c *cluster) wantSession(want string, cl *client) {
	c.T.Helper()
	var got []string
	for at := range c.Machines {
		got = append(got, c.session(at, http.MethodGet, cl.jwt, "")[:3])
	}
	if strings.Join(got, " ") != want {
		c.T.Errorf("got %s, want %s", got, want)
	}
}

// ask sends an IQ to the focus.
func (cl *client) ask(id, child string) *stanza.Element {
	cl.Send(`<iq id="` + id + `" type="set" to="focus.localhost" xmlns="jabber:client">` + child + `</iq>`)
	return cl.Await("an answer", func(st *stanza.Element) bool { return st.Attr("id") == id })
}

func conferenceRequest(session string) string {
	return `<conference xmlns="http://jitsi.org/protocol/focus" room="` + roomJID + `" session-id="` + session + `"/>`
}

func TestLogoutEndsOneSessionAtAllNodes(t *testing.T) {
	withAccount(t, func(t *testing.T, c *cluster) {
		laptop, phone := c.logIn(0).join(0), c.logIn(0).join(1)
		tab := c.client("")
		tab.jwt = laptop.ask("renew", conferenceRequest(laptop.jwt)).Child("*", "conference").Attr("session-id")
		if tab.join(1); tab.jwt == laptop.jwt {
			t.Fatal("the token was not renewed")
		}
		c.want("moderator, moderator, moderator", laptop, tab, phone)

		if got := c.session(2, http.MethodDelete, laptop.jwt, ""); got != "204" {
			t.Fatal(got)
		}
		time.Sleep(time.Second)
		c.want("participant, participant, moderator", laptop, tab, phone)
		c.wantSession("401 401 401", tab)
		if answer := tab.ask("again", conferenceRequest(tab.jwt)); answer.Child("*", "error").Child("*", "session-invalid") == nil {
			t.Errorf("a conference request gets %s", answer.Bytes())
		}
		late := xmpptest.Dial(t, c.Machines[1].WebSocket()+"?token="+tab.jwt, xmpptest.Options{Dial: c.Outside.DialContext})
		defer late.Abort()
		late.Send(xmpptest.Open, xmpptest.Anonymous)
		late.Await("a refusal", func(st *stanza.Element) bool { return st.Local == "failure" })

		c.restart()
		c.wantSession("401 401 401", laptop)
		c.wantSession("200 200 200", phone)
	})
}

func TestLogoutIQCrossesAPartition(t *testing.T) {
	withAccount(t, func(t *testing.T, c *cluster) {
		ofStream, named, other := c.logIn(0).join(0), c.logIn(1), c.logIn(2)
		c.Network.Partition([]simnet.Site{c.Machines[0].Host, c.Machines[1].Host}, []simnet.Site{c.Machines[2].Host})
		if answer := ofStream.ask("out", `<logout xmlns="http://jitsi.org/protocol/focus" session-id="`+named.jwt+`"/>`); answer.Attr("type") != "result" {
			t.Fatalf("%s", answer.Bytes())
		}
		c.session(2, http.MethodDelete, other.jwt, "")
		time.Sleep(time.Second)
		c.wantSession("401 401 200", ofStream)
		c.wantSession("200 200 401", other)
		c.Network.Heal()
		time.Sleep(5 * time.Second)
		for _, cl := range []*client{ofStream, named, other} {
			c.wantSession("401 401 401", cl)
		}
	})
}

func TestNodeThatLostItsTableRevivesNoSession(t *testing.T) {
	tier.Sim(t)
	withAccount(t, func(t *testing.T, c *cluster) {
		gone, staying := c.logIn(0), c.logIn(0)
		c.session(0, http.MethodDelete, gone.jwt, "")
		time.Sleep(time.Second)
		c.kill(c.Machines...)
		if err := os.WriteFile(filepath.Join(c.Machines[0].Data, table.File), []byte(strings.Repeat("broken", 100)), 0o600); err != nil {
			t.Fatal(err)
		}
		c.Machines[0].Start(c.JoinFlags(c.Machines[0])...)
		if got := c.session(0, http.MethodGet, gone.jwt, ""); !strings.HasPrefix(got, "503") {
			t.Errorf("without its peers: %s", got)
		}
		c.start()
		time.Sleep(5 * time.Second)
		c.wantSession("401 401 401", gone)
		c.wantSession("200 200 200", staying)
	})
}

func TestSessionRoutes(t *testing.T) {
	withAccount(t, func(t *testing.T, c *cluster) {
		const right, wrong = `{"name":"ann","password":"coral reef"}`, `{"name":"ann","password":"x"}`
		ann, jwt := c.logIn(0).jwt, c.user().jwt
		for _, r := range []struct{ got, want string }{
			{c.session(1, http.MethodGet, "", ""), `200 {"user":null}`},
			{c.session(1, http.MethodGet, ann, ""), `200 {"user":{"name":"Ann","handle":"ann"}}`},
			{c.session(1, http.MethodGet, "nonsense", ""), `401 {"error":{"code":"unauthorized"`},
			{c.session(1, http.MethodDelete, "", ""), "401"},
			{c.session(1, http.MethodDelete, jwt, ""), `403 {"error":{"code":"forbidden"`},
			{c.session(1, http.MethodGet, jwt, ""), "200"},
			{c.session(1, http.MethodPut, ann, ""), "405"},
			{c.session(1, http.MethodPost, "", "[]"), "400"},
			{c.session(1, http.MethodPost, "", `{"name":"`+strings.Repeat("a", 5000)+`"}`), "413"},
			{c.session(1, http.MethodPost, "", wrong), "401"},
			{c.session(1, http.MethodPost, "", right, "Origin", "https://other.example"), "403"},
			{c.session(1, http.MethodPost, "", right, "X-Forwarded-For", "192.0.2.1"), `403 {"error":{"code":"insecure"`},
			{c.session(1, http.MethodPost, "", right, "X-Forwarded-For", "192.0.2.1", "X-Forwarded-Proto", "https"), `200 {"token":"ey`},
		} {
			if !strings.HasPrefix(r.got, r.want) {
				t.Errorf("got %s, want %s", r.got, r.want)
			}
		}
		for range 11 {
			c.session(1, http.MethodPost, "", wrong)
		}
		if got := c.session(1, http.MethodPost, "", right); !strings.HasPrefix(got, `429 {"error":{"code":"rate_limited"`) {
			t.Errorf("after many wrong passwords: %s", got)
		}
	})
}
