package login

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/web"
	"github.com/atoll-mesh/atoll/tools/fake/oidc"
	"github.com/atoll-mesh/atoll/tools/testfile"
	"github.com/atoll-mesh/atoll/tools/testhttp"
)

// site is a node's public HTTP handler with an OIDC provider.
type site struct {
	url      string
	service  *Service
	provider *oidc.Provider
	settings config.Login
	log      bytes.Buffer
}

func newSite(t *testing.T) *site {
	t.Helper()
	s := &site{provider: oidc.Start(t)}
	secret := testfile.Temp(t, "secret", oidc.Secret+"\n")
	s.settings = config.Login{
		On: true, Rules: rights.Rules{{Moderate: []string{"teachers"}, Enter: []string{"everybody"}}},
		OpenID: []config.OpenID{{Name: "école", Path: "school", Issuer: s.provider.URL + "/", ClientID: oidc.ClientID, SecretFile: secret, Scopes: []string{"openid"}, GroupsClaim: "groups"}},
	}
	log := slog.New(slog.NewTextHandler(&s.log, nil))
	s.service = New("localhost", identity.NewKeyring(identity.Secret{}), log)
	set(t, s.service, s.settings)
	server := httptest.NewServer(web.Public(web.Config{Domain: "localhost", Log: log}, web.Services{Login: s.service, Health: func() error { return nil }}))
	t.Cleanup(server.Close)
	s.url = server.URL
	s.provider.Callback = s.url + "/api/v1/login/school/callback"
	return s
}

// browser returns a client that keeps cookies, and stops at the redirect to a room or after some redirects.
func browser(t *testing.T, steps int) *http.Client {
	t.Helper()
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	return &http.Client{Jar: jar, CheckRedirect: func(next *http.Request, before []*http.Request) error {
		if len(before) > steps || next.URL.Fragment != "" {
			return http.ErrUseLastResponse
		}
		return nil
	}}
}

// open requests a URL, and returns the status, the redirect target and the body.
func open(t *testing.T, b *http.Client, address string) (status int, to *url.URL, text string) {
	t.Helper()
	r := testhttp.Request(t.Context(), t, http.MethodGet, address, nil)
	response, body := testhttp.Fetch(t, b.Do, r)
	to, _ = response.Location()
	return response.StatusCode, to, body
}

// sessionTokenIn returns the session token that Jitsi's clients read from a URL, where JSON follows #jwt=.
func sessionTokenIn(t *testing.T, u *url.URL) string {
	t.Helper()
	session := ""
	if u == nil || u.RawQuery != "" || json.Unmarshal([]byte(strings.TrimPrefix(u.Fragment, "jwt=")), &session) != nil {
		t.Fatalf("redirected to %v", u)
	}
	return session
}

func TestOIDCLogin(t *testing.T) {
	s := newSite(t)
	s.provider.Claims = map[string]any{"name": "Änne", "email": "anne@example.org", "groups": []string{"/Teachers", "a, b"}}
	for room, want := range map[string]string{
		"standup":               "/standup",
		"caf%C3%A9":             "/caf%C3%A9",
		"1+1":                   "/1+1",
		"a%20b%26c%3F%23%25":    "/a%20b&c%3F%23%25",
		"":                      "/",
		"evil.example":          "/evil.example",
		"https:evil.example":    "/https:evil.example",
		"%D0%BF%D1%80&room=two": "/%D0%BF%D1%80",
	} {
		status, to, text := open(t, browser(t, 9), s.url+"/api/v1/login/school?room="+room)
		if status != http.StatusSeeOther || to == nil || to.Scheme+"://"+to.Host != s.url || to.EscapedPath() != want {
			t.Errorf("%s: %d %v %s", room, status, to, text)
			continue
		}
		person, err := s.service.Identify(t.Context(), sessionTokenIn(t, to))
		got, _ := rights.Parse(person)
		wanted := &rights.Person{Method: "openid", ID: "school:1234", Name: "Änne", Email: "anne@example.org", Groups: []string{"Teachers", "a b"}}
		if got != nil && time.Since(time.Unix(got.Since, 0)) < time.Minute {
			got.Since, got.Session = 0, ""
		}
		if d := cmp.Diff(wanted, got, cmpopts.IgnoreTypes(rights.Proof{})); d != "" || err != nil {
			t.Errorf("%v %s", err, d)
		}
		if r := s.service.Rights(person, "standup"); !r.Host {
			t.Errorf("a teacher may %+v", r)
		}
		if room != "standup" {
			continue
		}
		without := s.settings
		without.OpenID = nil
		for _, settings := range []config.Login{without, s.settings} {
			set(t, s.service, settings)
			if r := s.service.Rights(person, "standup"); r.Host != (settings.OpenID != nil) {
				t.Errorf("with the providers %v a teacher may %+v", settings.OpenID, r)
			}
		}
	}
	if strings.Contains(s.log.String(), "eyJ") || strings.Contains(s.log.String(), "code") {
		t.Errorf("the log has secrets: %s", &s.log)
	}
}

// A user who was muted before the login is muted after it.
func TestOIDCRestoresPageSettings(t *testing.T) {
	s := newSite(t)
	state := `{"room":"x","roomSafe":"x","config.startWithAudioMuted":true,"config.prejoinConfig.enabled":false,"config.subject":"S","config.a&jwt":true,"config.p2p.enabled":"true"}`
	_, to, _ := open(t, browser(t, 9), s.url+"/api/v1/login/school?room=x&state="+url.QueryEscape(state))
	if to == nil || !strings.HasSuffix(to.Fragment, `"&config.p2p.enabled=true&config.prejoinConfig.enabled=false&config.startWithAudioMuted=true`) {
		t.Errorf("redirected to %v", to)
	}
}

// DNS may direct a browser to any node of the cluster.
func TestOIDCReturnsToTheWatchPage(t *testing.T) {
	s := newSite(t)
	_, to, text := open(t, browser(t, 2), s.url+"/team/api/v1/login/school?room=a%20%26%23b&watch=1")
	if to == nil || to.RequestURI() != "/team/static/watch.html?room=a%20%26%23b" {
		t.Fatalf("redirected to %v: %s", to, text)
	}
	to.RawQuery = ""
	if _, err := s.service.Identify(t.Context(), sessionTokenIn(t, to)); err != nil {
		t.Error(err)
	}
}

func TestOIDCCallbackAtAnotherNode(t *testing.T) {
	first, second, b := newSite(t), newSite(t), browser(t, 0)
	second.settings.OpenID[0].Issuer = first.provider.URL
	set(t, second.service, second.settings)
	_, to, _ := open(t, b, first.url+"/api/v1/login/school?room=x")
	_, to, _ = open(t, b, to.String())
	_, to, text := open(t, b, second.url+to.RequestURI()) // cookies ignore the port
	if to == nil || !strings.HasPrefix(to.String(), second.url+"/x") {
		t.Fatalf("redirected to %v: %s", to, text)
	}
	if _, err := first.service.Identify(t.Context(), sessionTokenIn(t, to)); err != nil {
		t.Error(err)
	}
}

func TestOIDCRejectsOpenRedirects(t *testing.T) {
	s := newSite(t)
	for _, room := range []string{"%2F%2Fevil.example", "//evil.example", "%5C%5Cevil.example", "..", ".", "a/b", "a%0Ab", "%FF", strings.Repeat("a", 513)} {
		if status, to, _ := open(t, browser(t, 0), s.url+"/api/v1/login/school?room="+room); status != http.StatusBadRequest || to != nil {
			t.Errorf("%s: %d %v", room, status, to)
		}
	}
}

// No invalid callback yields a session token.
func TestOIDCInvalidCallbacks(t *testing.T) {
	begin := "/api/v1/login/school?room=standup"
	// toCallback visits the provider and returns the URL that it redirects back to.
	toCallback := func(t *testing.T, s *site, b *http.Client) *url.URL {
		t.Helper()
		s.provider.Claims = map[string]any{"name": "Ann", "groups": []string{}}
		_, to, text := open(t, b, s.url+begin)
		if to == nil || !strings.HasPrefix(to.String(), s.provider.URL) {
			t.Fatalf("redirected to %v: %s", to, text)
		}
		if strings.Contains(to.String(), "standup") {
			t.Errorf("the provider learns the room: %s", to)
		}
		_, to, text = open(t, b, to.String())
		if to == nil || !strings.HasPrefix(to.String(), s.url) {
			t.Fatalf("redirected back to %v: %s", to, text)
		}
		return to
	}
	for name, c := range map[string]struct {
		change func(t *testing.T, s *site, b *http.Client) string
		status int
		want   string
	}{
		"nothing": {func(t *testing.T, s *site, b *http.Client) string { return toCallback(t, s, b).String() }, http.StatusSeeOther, ""},
		"the nonce": {func(t *testing.T, s *site, b *http.Client) string {
			s.provider.Nonce = "another"
			return toCallback(t, s, b).String()
		}, http.StatusBadGateway, "did not work"},
		"the state": {func(t *testing.T, s *site, b *http.Client) string {
			u := toCallback(t, s, b)
			q := u.Query()
			q.Set("state", q.Get("state")[:1]+"AAAAAAAAAAAAAAAAAAAAAAAAA")
			u.RawQuery = q.Encode()
			return u.String()
		}, http.StatusBadRequest, "another browser"},
		"no state": {func(t *testing.T, s *site, b *http.Client) string {
			toCallback(t, s, b)
			return s.url + "/api/v1/login/school/callback?code=1"
		}, http.StatusBadRequest, "another browser"},
		"another browser": {func(t *testing.T, s *site, _ *http.Client) string { return toCallback(t, s, browser(t, 0)).String() }, http.StatusBadRequest, "another browser"},
		"a second time": {func(t *testing.T, s *site, b *http.Client) string {
			u := toCallback(t, s, b).String()
			if status, _, _ := open(t, b, u); status != http.StatusSeeOther {
				t.Errorf("the first time: %d", status)
			}
			return u
		}, http.StatusBadRequest, "another browser"},
		"the code": {func(t *testing.T, s *site, b *http.Client) string {
			u := toCallback(t, s, b)
			return s.url + u.Path + "?code=wrong&state=" + u.Query().Get("state")
		}, http.StatusBadGateway, "did not work"},
		"the provider says no": {func(t *testing.T, s *site, b *http.Client) string {
			s.provider.Error = "access_denied<script>"
			return toCallback(t, s, b).String()
		}, http.StatusForbidden, `École says: access_denied&lt;script&gt;.</p>
<p><a href="/standup">`},
		"another cluster": {func(t *testing.T, s *site, b *http.Client) string {
			u := toCallback(t, s, b).String()
			s.service.sessions.Keys = identity.FixedKeys(bytes.Repeat([]byte{1}, 32))
			set(t, s.service, s.settings)
			return u
		}, http.StatusBadRequest, "another browser"},
		"the settings": {func(t *testing.T, s *site, b *http.Client) string {
			u := toCallback(t, s, b).String()
			set(t, s.service, config.Login{})
			return u
		}, http.StatusNotFound, "no such provider"},
	} {
		t.Run(name, func(t *testing.T) {
			s, b := newSite(t), browser(t, 0)
			status, to, text := open(t, b, c.change(t, s, b))
			if status != c.status || !strings.Contains(text, c.want) || (to != nil) != (c.status == http.StatusSeeOther) {
				t.Errorf("%d %v %s; log: %s", status, to, text, &s.log)
			}
		})
	}
}

// All tenants share one redirect URI, and the callback still returns to the right room.
func TestOIDCWithTenantsAndProxies(t *testing.T) {
	s := newSite(t)
	for _, c := range []struct{ address, prefix, callback, back string }{
		{"/team/api/v1/login/school?room=x", "", s.url + "/api/v1/login/school/callback", "/team/x"},
		{"/api/v1/login/school?room=x", "/meet", "https://h.example/meet/api/v1/login/school/callback", "/meet/x"},
		{"/team/api/v1/login/school?room=x", "/meet", "https://h.example/meet/api/v1/login/school/callback", "/meet/team/x"},
	} {
		s.provider.Callback = c.callback
		var header []string
		if c.prefix != "" {
			header = []string{"X-Forwarded-Proto", "https", "X-Forwarded-Host", "h.example", "X-Forwarded-Prefix", c.prefix}
		}
		jar := map[string]string{}
		step := func(address string) *url.URL {
			t.Helper()
			q := testhttp.Request(t.Context(), t, http.MethodGet, address, nil)
			for i := 0; i < len(header); i += 2 {
				q.Header.Set(header[i], header[i+1])
			}
			for name, value := range jar {
				q.AddCookie(&http.Cookie{Name: name, Value: value})
			}
			response, err := http.DefaultTransport.RoundTrip(q)
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = response.Body.Close() }()
			for _, one := range response.Cookies() {
				if one.Name == "atoll-own-login" { // is meant for the page
					continue
				}
				if wanted, _ := url.Parse(c.callback); one.Path != wanted.Path || !one.HttpOnly || one.SameSite != http.SameSiteLaxMode || one.Secure != (c.prefix != "") {
					t.Errorf("cookie %v", one)
				}
				jar[one.Name] = one.Value
			}
			to, err := response.Location()
			if err != nil {
				t.Fatalf("%s: %s", address, response.Status)
			}
			return to
		}
		back := step(step(s.url + c.address).String())
		if back.Scheme+"://"+back.Host+back.Path != c.callback {
			t.Errorf("%s: the provider redirects to %s", c.address, back)
		}
		if to := step(s.url + "/api/v1/login/school/callback?" + back.RawQuery); to.Path != c.back || sessionTokenIn(t, to) == "" {
			t.Errorf("%s: redirected to %s, want %s", c.address, to, c.back)
		}
	}
}

// Some providers put few claims into the ID token.
func TestOIDCUserinfo(t *testing.T) {
	s := newSite(t)
	s.settings.OpenID[0].GroupsClaim = "realm_access.roles"
	set(t, s.service, s.settings)
	s.provider.Info = map[string]any{"preferred_username": "ann", "realm_access": map[string]any{"roles": map[string]any{"teachers": 1}}}
	for subject, want := range map[string]*rights.Person{
		"1234": {Method: "openid", ID: "school:1234", Name: "ann", Groups: []string{"teachers"}},
		"else": {Method: "openid", ID: "school:1234"},
	} {
		s.provider.Info["sub"] = subject
		_, to, _ := open(t, browser(t, 9), s.url+"/api/v1/login/school?room=x")
		person, _ := s.service.Identify(t.Context(), sessionTokenIn(t, to))
		got, _ := rights.Parse(person)
		if d := cmp.Diff(want, got, cmpopts.IgnoreFields(rights.Person{}, "Since", "Session", "Proof")); d != "" {
			t.Errorf("userinfo of %s: %s", subject, d)
		}
	}
}

// The node starts without a working provider, and tells users who try to log in.
func TestOIDCDiscoveryFailure(t *testing.T) {
	s := newSite(t)
	requests := 0
	s.provider.URL = "http://other.example" // a wrong issuer in the metadata makes the provider unusable
	s.provider.Discover = func() { requests++ }
	for range 3 {
		status, _, text := open(t, browser(t, 0), s.url+"/api/v1/login/school?room=x")
		if status != http.StatusBadGateway || !strings.Contains(text, "école is not set up correctly") || !strings.Contains(text, `<a href="/x">`) {
			t.Errorf("%d %s", status, text)
		}
	}
	if requests != 1 {
		t.Errorf("%d discovery requests in a row", requests)
	}
}
