package hostile

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/testfile"
	"github.com/atoll-mesh/atoll/tools/testhttp"
	"github.com/atoll-mesh/atoll/tools/testtoken"
	"github.com/atoll-mesh/atoll/tools/xmpptest"
)

const appSecret = "a secret between the app and the nodes"

// guarded is a node where people log in: rooms are for users, the hall also for guests when somebody is there.
func guarded(t *testing.T) *served {
	t.Helper()
	ann, err := account.New("ann", "secret", nil, "Ann")
	if err != nil {
		t.Fatal(err)
	}
	folder := t.TempDir()
	for name, text := range map[string]string{"accounts": ann.String() + "\n", "secret": appSecret + "\n"} {
		testfile.Write(t, filepath.Join(folder, name), text)
	}
	return serve(t, "--login", fmt.Sprintf(`{"accounts": %q, "tokens": {"issuer": "app", "secret-file": %q}, "rooms": {"name": "hall", "enter": "everybody"}}`,
		filepath.Join(folder, "accounts"), filepath.Join(folder, "secret")))
}

// tokenOf returns a token of the app that ends some time from now.
func tokenOf(t *testing.T, room string, left time.Duration) string {
	t.Helper()
	return testtoken.Sign(t, testtoken.HS256(appSecret), map[string]any{
		"iss": "app", "aud": "jitsi", "room": room, "exp": time.Now().Add(left).Unix(), "context": map[string]any{"user": map[string]any{"name": "Bob"}},
	})
}

// plain begins a stream by a name and a password, and returns how that is answered.
func (c *client) plain(name, password string) *stanza.Element {
	c.T.Helper()
	c.Send(`<auth mechanism="PLAIN" xmlns="urn:ietf:params:xml:ns:xmpp-sasl">` + base64.StdEncoding.EncodeToString([]byte("\x00"+name+"\x00"+password)) + `</auth>`)
	return c.Await("verdict", func(e *stanza.Element) bool { return e.Local == "success" || e.Local == "failure" })
}

// bind goes on with a stream that has logged in.
func (c *client) bind() {
	c.T.Helper()
	c.Open()
	c.id = c.Bind().Session().JID[:8]
}

// knock asks to join a room by an address, and returns the condition of the refusal, "" when the client is in.
func (c *client) knock(address string) string {
	c.T.Helper()
	c.Send(`<presence to="` + address + `/` + c.id + `" xmlns="jabber:client"><x xmlns="http://jabber.org/protocol/muc"/></presence>`)
	return condition(c.Await("an answer to the join", func(e *stanza.Element) bool {
		return e.Local == "presence" && strings.HasSuffix(e.Attr("from"), "/"+c.id)
	}))
}

func TestNobodyComesInAroundTheLogin(t *testing.T) {
	t.Parallel()
	n := guarded(t)
	guest := n.client()
	everyName := []string{"x@conference.localhost", "X@conference.localhost", "x@muc.localhost", "x@conference.team.localhost", "[team]x@conference.localhost", "hall@conference.team.localhost"}
	for _, room := range everyName {
		if got := guest.knock(room); got != "not-allowed" {
			t.Errorf("a guest opens %s: %q", room, got)
		}
	}
	if got := guest.knock("hall@conference.localhost"); got != "not-allowed" {
		t.Errorf("a guest opens the hall: %q", got)
	}

	host := n.connect()
	host.Send(open)
	if f := host.Await("features", named("features")); !strings.Contains(string(f.Bytes()), "SCRAM-SHA-256") {
		t.Errorf("features %s", f.Bytes())
	}
	if got := host.plain("ann", "Secret"); condition(got) != "not-authorized" {
		t.Errorf("a wrong password: %s", got.Bytes())
	}
	if got := host.plain("ann", "secret"); got.Local != "success" {
		t.Fatalf("the right password: %s", got.Bytes())
	}
	host.bind()
	for _, room := range []string{"x", "hall"} {
		if got := host.knock(at(room, "")); got != "" {
			t.Errorf("the host cannot open %s: %q", room, got)
		}
	}

	// The room is there now, for those who may enter it.
	for _, room := range everyName[:3] {
		if got := guest.knock(room); got != "not-allowed" {
			t.Errorf("a guest enters %s: %q", room, got)
		}
	}
	if got := guest.knock("hall@conference.localhost"); got != "" {
		t.Errorf("a guest cannot enter the hall: %q", got)
	}
	guest.say("x", "psst")
	guest.Send(`<iq id="d" to="` + at("x", "") + `" type="get" xmlns="jabber:client"><query xmlns="http://jabber.org/protocol/disco#info"/></iq>`)
	if got := guest.Await("disco", answer("d", "error")); !strings.Contains(string(got.Bytes()), "item-not-found") {
		t.Errorf("a guest learns %s", got.Bytes())
	}
	host.settled("x")
	if strings.Contains(host.Transcript(), "psst") {
		t.Error("a guest is heard in a room that it is not in")
	}

	for name, session := range map[string]string{"nothing": "", "a forged pass": "eyJhbGciOiJIUzI1NiJ9.eyJpc3MiOiJhdG9sbCJ9.AAAA", "a token of the app": tokenOf(t, "*", time.Hour)} {
		guest.Send(`<iq id="c" to="focus.localhost" type="set" xmlns="jabber:client"><conference room="` + at("x", "") + `" session-id="` + session + `" xmlns="http://jitsi.org/protocol/focus"/></iq>`)
		if got := guest.Await(name, answer("c", "error")); got.Attr("type") != "error" {
			t.Errorf("%s proves a log-in: %s", name, got.Bytes())
		}
	}
	if got := guest.knock("x@conference.localhost"); got != "not-allowed" {
		t.Errorf("and then a guest enters: %q", got)
	}
}

// TestConferenceRequestByHTTP says before the join what the join will say.
func TestConferenceRequestByHTTP(t *testing.T) {
	t.Parallel()
	n := guarded(t)
	for _, c := range []struct {
		room, token, says string
		status            int
	}{
		{"x", "", "log in to enter", http.StatusForbidden},
		{"hall", "", "the host is not here yet", http.StatusForbidden},
		{"x", tokenOf(t, "x", time.Hour), `"authentication":"true"`, http.StatusOK},
		{"y", tokenOf(t, "x", time.Hour), "for another room", http.StatusForbidden},
		{"x", tokenOf(t, "x", -time.Hour), "expired", http.StatusForbidden},
		{"x", "no token", "not a valid JWT", http.StatusForbidden},
	} {
		r := testhttp.Request(t.Context(), t, http.MethodPost, "http://"+n.http+"/conference-request/v1", strings.NewReader(`{"room":"`+at(c.room, "")+`","properties":{}}`))
		r.Header.Set("Content-Type", "application/json")
		if c.token != "" {
			r.Header.Set("Authorization", "Bearer "+c.token)
		}
		answer, body := testhttp.Fetch(t, http.DefaultClient.Do, r)
		if answer.StatusCode != c.status || !strings.Contains(body, c.says) {
			t.Errorf("%s with %.20q: %d %s", c.room, c.token, answer.StatusCode, body)
		}
	}
}

// TestTokenEndsInAMeeting: who is in stays and comes back after an outage, also when the token has expired since; it opens nothing else.
func TestTokenEndsInAMeeting(t *testing.T) {
	t.Parallel()
	n := guarded(t)
	bob := n.dial("?token="+tokenOf(t, "x", time.Hour), nil)
	bob.login()
	if got := bob.knock("x@conference.localhost"); got != "" {
		t.Fatalf("not in with a token: %q", got)
	}
	if got := bob.knock("y@conference.localhost"); got != "not-allowed" {
		t.Errorf("a token for x opens y: %q", got)
	}
	bob.Abort()

	old := tokenOf(t, "x", -time.Hour)
	late := n.dial("?token="+old, nil)
	late.Open()
	late.Send(xmpptest.Anonymous)
	late.Await("refusal", named("failure"))
	if !strings.Contains(late.Transcript(), `<not-allowed/><text>the token has expired</text></failure>`) { // what Jitsi's client looks for
		t.Errorf("refused by %s", late.Transcript())
	}

	for _, resumes := range []bool{false, true} {
		again := n.dial("?token="+old+"&previd="+bob.Session().Token, nil)
		again.Authenticate()
		if !resumes {
			again.Send(xmpptest.Bind)
			if got := again.Await("refusal", named("error")); condition(got) != "not-authorized" {
				t.Errorf("an old token begins a session: %s", got.Bytes())
			}
			continue
		}
		again.Resume(bob.Session())
		again.Await("resumed", named("resumed"))
		again.say("x", "back")
		again.hears("back")
	}
}

func TestGuessingIsSlowedDown(t *testing.T) {
	t.Parallel()
	n := guarded(t)
	var last string
	for i := 0; i < 12; i += 2 { // the third failure ends a stream
		c := n.connect()
		c.Open()
		for range 2 {
			last = string(c.plain("ann", "guess").Bytes())
		}
	}
	if !strings.Contains(last, "temporary-auth-failure") || !strings.Contains(last, "try again in") {
		t.Errorf("after twelve guesses: %s", last)
	}
}
