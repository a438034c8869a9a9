package access

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/login"
	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/node/login/accountsync"
	"github.com/atoll-mesh/atoll/node/login/logout"
	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stream"
	"github.com/atoll-mesh/atoll/tools/testfile"
	"github.com/atoll-mesh/atoll/tools/testtoken"
)

const (
	appSecret   = "0123456789abcdef0123456789abcdef"
	credentials = `{"name":"ann","password":"correct horse"}`
)

var ann = sync.OnceValue(func() string { return must(account.New("ann", "correct horse", nil, "Ann")).String() + "\n" })

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// rig is a node without peers that has one account, and accepts the tokens of one application.
type rig struct {
	*Service
	t                    *testing.T
	records              *table.Table
	handler              http.Handler
	reload               func()
	changes              int
	insecure, incomplete bool
}

func (r *rig) AddFunc(reload func(), _ func() []string) { r.reload = reload }

func withRig(t *testing.T, test func(*rig)) {
	synctest.Test(t, func(t *testing.T) {
		folder, log := must(data.Open(t.TempDir())), slog.New(slog.DiscardHandler)
		defer func() { _ = folder.Close() }()
		r := &rig{t: t, records: must(table.Open(table.Config{Folder: folder, Log: log}))}
		r.start(Config{
			Records: accountsync.NewRecords(r.records), Folder: folder, OnAccountsChange: func() { r.changes++ }, Log: log,
			Settings: config.Login{
				On: true, Accounts: testfile.Temp(t, "accounts", ann()),
				Tokens: []config.Tokens{{Issuers: []string{"app"}, SecretFile: testfile.Temp(t, "secret", appSecret)}},
			},
		})
		test(r)
	})
}

func (r *rig) start(cfg Config) {
	cfg.Login = login.New("example.org", identity.NewKeyring(identity.Secret{}), cfg.Log)
	cfg.Login.SetLogouts(logout.Open(logout.Config{
		Table: r.records, IsComplete: func() bool { return !r.incomplete }, Log: cfg.Log,
	}))
	r.Service = must(Open(cfg))
	r.WatchAccounts(r)
	r.handler = SessionHandler{
		Login: cfg.Login, Accounts: r.Accounts(),
		Visitor: func(*http.Request) stream.Visitor { return stream.Visitor{Secure: !r.insecure} },
	}
}

// expect looks for want in the header and the body, and returns the body.
func (r *rig) expect(route, authorization, body string, status int, want string) []byte {
	r.t.Helper()
	method, path, _ := strings.Cut(route, " /")
	w, request := httptest.NewRecorder(), httptest.NewRequestWithContext(r.t.Context(), method, "/"+path, strings.NewReader(body))
	request.Header.Set("Authorization", authorization)
	r.handler.ServeHTTP(w, request)
	if got := fmt.Sprint(w.Header(), w.Body); w.Code != status || !strings.Contains(got, want) {
		r.t.Fatalf("got %d %s, want %d with %s", w.Code, got, status, want)
	}
	return w.Body.Bytes()
}

func (r *rig) logIn() (authorization string) {
	r.t.Helper()
	var response struct{ Token string }
	if err := json.Unmarshal(r.expect("POST", "", credentials, 200, "[application/json] X-Content-Type-Options:[nosniff]"), &response); err != nil {
		r.t.Fatal(err)
	}
	return "Bearer " + response.Token
}

func TestSessionLastsUntilARecordedLogout(t *testing.T) {
	withRig(t, func(r *rig) {
		first, second := r.logIn(), r.logIn()
		r.expect("GET", "", "", 200, `{"user":null}`)
		r.expect("GET", first, "", 200, `{"user":{"name":"Ann","handle":"ann"}}`)
		r.expect("GET", strings.Replace(first, "Bearer", "Basic", 1), "", 401, "Www-Authenticate:[Bearer]")
		r.expect("DELETE", "", "", 401, "nobody is logged in")
		r.expect("DELETE", first, "", 204, "")
		r.expect("GET", first, "", 401, "has logged out")
		r.records.Close()
		r.expect("DELETE", second, "", 503, "unavailable")
		r.expect("GET", second, "", 200, "Ann")
	})
}

func TestLogoutEndsSessionsWhoseTokensAreRefused(t *testing.T) {
	withRig(t, func(r *rig) {
		unverifiable, expiring := r.logIn(), r.logIn()
		inMeeting := must(r.login.Identify(r.t.Context(), strings.TrimPrefix(expiring, "Bearer ")))
		time.Sleep(time.Second)
		r.incomplete = true
		r.start(r.cfg)
		r.expect("GET", unverifiable, "", 503, "unavailable")
		r.expect("DELETE", unverifiable, "", 204, "")
		r.incomplete = false
		time.Sleep(25 * time.Hour)
		r.expect("DELETE", expiring, "", 401, "unauthorized")
		if got := r.login.User(inMeeting); got != nil {
			r.t.Errorf("the meeting has %v, want a guest", got)
		}
	})
}

func TestApplicationTokenIdentifiesButCannotBeRevoked(t *testing.T) {
	withRig(t, func(r *rig) {
		token := "bearer " + testtoken.Sign(r.t, testtoken.HS256(appSecret), map[string]any{
			"iss": "app", "room": "*", "sub": "*", "context": map[string]any{"user": map[string]string{"id": "17", "email": "bob@example.org"}},
		})
		r.expect("DELETE", token, "", 403, "cannot be revoked")
		r.expect("GET", token, "", 200, `"handle":"bob@example.org"`)
	})
}

func TestPasswordsAreBoundedThrottledAndNeedHTTPS(t *testing.T) {
	withRig(t, func(r *rig) {
		r.expect("POST", "", fmt.Sprintf("%4096s", credentials), 200, "token")
		r.expect("POST", "", fmt.Sprintf("%4097s", credentials), 413, "too_large")
		r.expect("POST", "", `{}`, 400, "invalid")
		r.expect("POST", "", `{"name":"ann","password":1}`, 400, "invalid")
		for range 10 {
			r.expect("POST", "", `{"name":"ann","password":"wrong"}`, 401, `{"error":{"code":"unauthorized",`)
		}
		time.Sleep(900 * time.Millisecond)
		r.expect("POST", "", credentials, 429, "Retry-After:[10]")
		r.insecure = true
		r.expect("POST", "", credentials, 403, "insecure")
	})
}

func TestAccountsFollowTheirFileAndOutlastABrokenOne(t *testing.T) {
	withRig(t, func(r *rig) {
		token := r.logIn()
		testfile.Write(r.t, r.cfg.Settings.Accounts, "broken\n")
		r.start(r.cfg)
		r.expect("GET", token, "", 200, "Ann")
		if facts := r.Facts(r.t.Context()); len(facts) == 0 || facts[0].Kind != "accounts file" {
			r.t.Errorf("got %+v, want a warning about the accounts file", facts)
		}
		r.changes = 0
		testfile.Write(r.t, r.cfg.Settings.Accounts, strings.Replace(ann(), "ann", "bob", 1))
		r.reload()
		r.reload()
		r.expect("GET", token, "", 401, "no such account")
		if r.changes != 1 {
			r.t.Errorf("got %d changes, want 1", r.changes)
		}
	})
}

func TestAccountsReturnWhenLoginIsSwitchedOnAgain(t *testing.T) {
	withRig(t, func(r *rig) {
		if err := r.Set(config.Login{}); err != nil || r.Methods() != nil {
			r.t.Errorf("got %+v, %v; want no methods", r.Methods(), err)
		}
		if err := r.Set(r.cfg.Settings); err != nil || !r.Methods().Passwords {
			r.t.Errorf("got %+v, %v; want passwords", r.Methods(), err)
		}
		r.logIn()
	})
}

type fakeRooms struct{}

func (fakeRooms) Refusal(jid string) string {
	return map[string]string{"far@conference.example.org": "another region"}[jid]
}

func (fakeRooms) Preflight(person, jid string, answer func(string)) {
	if jid != "slow@conference.example.org" {
		answer(map[string]string{"": "no guests"}[person])
	}
}

func TestConferenceRequestTellsWhetherAClientMayJoin(t *testing.T) {
	withRig(t, func(r *rig) {
		request := func(name string) string { return `{"room":"` + name + `@conference.example.org"}` }
		token, start := r.logIn(), time.Now()
		r.handler = ConferenceHandler{Domain: "example.org", Login: r.login, Rooms: fakeRooms{}}
		r.expect("POST", token, request("a"), 200, `"authentication":"true"`)
		r.expect("POST", "", request("a"), 403, "no guests")
		r.expect("POST", "Bearer invalid", request("a"), 403, "token")
		r.expect("POST", "", "{", 400, "application/json")
		r.expect("POST", token, request("far"), 421, "another region")
		r.expect("POST", token, request("slow"), 403, module.NoHost().Text)
		if got := time.Since(start); got != 2*time.Second {
			r.t.Errorf("waited for %v, want 2s", got)
		}
		if err := r.Set(config.Login{}); err != nil {
			r.t.Fatal(err)
		}
		r.expect("POST", "", request("a"), 200, `"authentication":"false"`)
	})
}
