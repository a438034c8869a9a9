package api

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/login"
	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/registry"
	"github.com/atoll-mesh/atoll/node/registry/registrytest"
	"github.com/atoll-mesh/atoll/node/web"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// Credentials. A user's token is the user's name.
const (
	guest    = ""
	operator = "0123456789abcdef0123456789abcdef"
)

var users = map[string]*rights.Person{
	"ann":      {Method: "account", ID: "ann", Groups: []string{"teachers"}},
	"bob":      {Method: "account", ID: "bob"},
	"eve":      {Method: "account", ID: "eve"},
	"ann-art":  {Method: "account", ID: "ann", Scope: &rights.Scope{Room: "art"}},
	"nameless": {Method: "token"},

	"a-teacher":   {Method: "token", Groups: []string{"teachers"}},
	"a-moderator": {Method: "token", Moderates: new(true)},

	"app-bob":   {Method: "token", Issuer: "app", ID: "bob", Email: "bob@example.org"},
	"other-bob": {Method: "token", Issuer: "other", ID: "7", Email: "bob@example.org"},
}

// site is the public port of a node, in virtual time.
type site struct {
	registrytest.People
	t        *testing.T
	server   *Server
	handler  http.Handler
	table    *table.Table
	registry *registry.Registry
	client   string // address

	hasLogin bool
	rules    rights.Rules
	settings config.StoredRooms
	meetings map[string]string // the moderator's ticket, by name
	dialIn   web.DialIn

	duringEdit  func() // once, between reading a room and updating it
	duringClaim func(context.Context)
	trail       []audit.Entry
}

func atSite(t *testing.T, hasLogin bool, test func(*site)) { atSiteWith(t, hasLogin, "", test) }

// atSiteWith begins with a file of the table.
func atSiteWith(t *testing.T, hasLogin bool, file string, test func(*site)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		log := slog.New(slog.DiscardHandler)
		s := &site{t: t, hasLogin: hasLogin, settings: config.Default().StoredRooms, client: "198.51.100.7"}
		s.settings.Keys = config.APIKeys{sha256.Sum256([]byte(operator))}
		folder, err := data.Open(t.TempDir())
		if err == nil && file != "" {
			err = folder.Write(table.File, []byte(file))
		}
		if err == nil {
			s.table, err = table.Open(table.Config{Folder: folder, Log: log})
		}
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = folder.Close() }()
		defer s.table.Close()
		s.registry = registry.Open(registry.Config{Table: s.table, IsAlone: func() bool { return true }, Log: log})
		s.registry.SetPeople(s)
		s.MoreRealms = []string{"token:"}
		for _, name := range []string{"ann", "bob", "eve"} {
			s.Remember(users[name])
		}
		s.server = New(Config{
			Registry: s.registry, Login: s, CheckClaim: s.checkClaim, Log: log, DialIn: func() web.DialIn { return s.dialIn },
			Settings: func() config.StoredRooms { return s.settings },
			Audit:    func(entries ...audit.Entry) { s.trail = append(s.trail, entries...) },
		})
		routes := map[string]http.Handler{"/api/v1/": s.server}
		s.handler = web.Public(web.Config{Domain: "meet.example.org", Log: log}, web.Services{Routes: routes})
		test(s)
	})
}

func (*site) User(person string) *rights.Person { return users[person] }

func (s *site) Identify(_ context.Context, token string) (string, error) {
	switch {
	case !s.hasLogin:
		return "", nil
	case token == "not-synced":
		return "", login.ErrIncomplete
	case token == "without.a.user":
		return "", nil
	case users[token] == nil:
		return "", errors.New("bad token")
	}
	return token, nil
}

func (s *site) RightsOf(user *rights.Person, room string) muc.Rights {
	if !s.hasLogin {
		return muc.Rights{Open: true, Enter: true}
	}
	r := s.rules.Of(user, room)
	return muc.Rights{Open: r.Open, Enter: r.Enter, Host: r.Host, Follower: r.Follower}
}

func (s *site) Active() bool {
	if during := s.duringEdit; during != nil {
		s.duringEdit = nil
		during()
	}
	return s.hasLogin
}

func (s *site) checkClaim(ctx context.Context, name, ticket string) (string, error) {
	if s.duringClaim != nil {
		s.duringClaim(ctx)
	}
	switch moderators, isRunning := s.meetings[name]; {
	case name == "silent":
		return "", errors.New("node abcdefghij does not answer")
	case !isRunning:
		return "", nil
	case ticket != moderators:
		return "", ErrInUse
	}
	return "meeting-" + name, nil
}

// response has the fields of every kind of body.
type response struct {
	Room
	Rooms
	ErrorBody

	status int
	header http.Header
	text   string
}

// do sends "METHOD path body", where ~ stands for [RoomsPath], and expects a [Code] or else success. Headers are "Name: value".
func (s *site) do(token, request string, want Code, headers ...string) response {
	s.t.Helper()
	time.Sleep(time.Millisecond)
	method, rest, _ := strings.Cut(request, " ")
	path, body, _ := strings.Cut(rest, " ")
	r := httptest.NewRequestWithContext(s.t.Context(), method, "https://meet.example.org"+strings.Replace(path, "~", RoomsPath, 1), strings.NewReader(body))
	r.RemoteAddr = s.client + ":1234"
	if token != guest {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	for _, line := range headers {
		name, value, _ := strings.Cut(line, ": ")
		r.Header.Add(name, value)
	}
	w := httptest.NewRecorder()
	s.handler.ServeHTTP(w, r)
	got := response{status: w.Code, header: w.Header(), text: w.Body.String()}
	_ = json.Unmarshal(w.Body.Bytes(), &got) // a calendar is no JSON
	if want == success && w.Code/100 != 2 || want != success && (got.Error == nil || got.Error.Code != want || w.Code != statuses[want]) {
		s.t.Fatalf("%.200s as %q: %d %s, want %q", request, token, w.Code, got.text, want)
	}
	return got
}

const success Code = ""

func (s *site) want(what string, got, want any) {
	s.t.Helper()
	if got != want {
		s.t.Errorf("%s: %v, want %v", what, got, want)
	}
}

func equal[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

func (r response) names() string {
	var all []string
	for _, room := range r.Rooms.Rooms {
		all = append(all, room.Name)
	}
	return strings.Join(all, " ")
}
