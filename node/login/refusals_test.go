package login

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/signaling/stream"
	"github.com/atoll-mesh/atoll/tools/fake/oidc"
)

// expectRefusal checks that exactly one refusal was counted and logged, and that the log has no personal data.
func (d *deployment) expectRefusal(want rights.Reason, detail string) {
	d.t.Helper()
	logged := d.logged.String()
	for _, reason := range rights.Reasons() {
		if got := d.Refusals(reason); got != map[bool]uint64{true: 1}[reason == want] {
			d.t.Errorf("want %s, and %s was counted %d times", want, reason, got)
		}
	}
	if !strings.Contains(logged, "reason="+string(want)) || !strings.Contains(logged, detail) {
		d.t.Errorf("want %s and %q in the log: %s", want, detail, logged)
	}
	for _, private := range []string{"anna", "boardroom", "eyJ", "192.0.2.1"} {
		if strings.Contains(logged, private) {
			d.t.Errorf("the log has %q: %s", private, logged)
		}
	}
}

func TestRefusedTokensAreReported(t *testing.T) {
	const user = `"aud": "jitsi", "context": {"user": {"name": "anna"}}`
	for _, c := range []struct {
		token  string
		reason rights.Reason
		detail string
	}{
		{"anna", rights.TokenMalformed, "not a valid JWT"},
		{mint(t, `"context": 7`), rights.TokenMalformed, "context"},
		{mint(t, user+`, "iss": "else"`), rights.TokenIssuer, "else"},
		{mint(t, user+`, "iss": "keyed"`), rights.TokenKey, "kid"},
		{mint(t, user) + "AAAA", rights.TokenSignature, "signature"},
		{mint(t, user+`, "aud": "RocketChat"`), rights.TokenAudience, "RocketChat"},
		{mint(t, user+`, "exp": 1`), rights.TokenExpired, "expired"},
		{mint(t, user+`, "nbf": 99999999999`), rights.TokenNotYet, "nbf"},
		{mint(t, `"iss": "atoll", "person": {}`), rights.SessionInvalid, "another cluster"},
	} {
		const settings = "login: {tokens: [{issuer: app, audience: jitsi, secret-file: /etc/atoll/token-secret}, {issuer: keyed, key-files: 'http://localhost'}]}"
		byHTTP, bySASL := deploy(t, settings), deploy(t, settings)
		byHTTP.may(c.token, "x")
		byHTTP.expectRefusal(c.reason, c.detail)
		for _, resumes := range []bool{true, false} { // a resumed session needs no token
			bySASL.Begin("ANONYMOUS", stream.Visitor{Token: c.token, Resumes: resumes, Network: secureClient.Network}).Next(t.Context(), nil)
		}
		bySASL.expectRefusal(c.reason, c.detail)
	}
	d := deploy(t, "login:\n"+appTokens)
	d.VerifySessionToken("forged")
	d.expectRefusal(rights.SessionInvalid, "not a valid JWT")
}

func TestRefusedPasswordsAreReported(t *testing.T) {
	_, settings := withDirectory(t)
	d := newDeployment(t)
	reset := func() {
		d.logged.Reset()
		d.refusals = newRefusals(slog.New(slog.NewTextHandler(&d.logged, nil)))
	}
	set(t, d.Service, settings)
	plain(t, d.Service, "anna", "a")
	plain(t, d.Service, "anna", "wrong")
	d.expectRefusal(rights.WrongPassword, "password is wrong")

	reset()
	settings.Directory.Servers = []string{"ldap://127.0.0.1:1"}
	set(t, d.Service, settings)
	plain(t, d.Service, "anna", "a")
	d.expectRefusal(rights.DirectoryUnavailable, "does not answer")

	reset()
	for range 20 {
		d.throttle.Charge(time.Now(), "anna", secureClient.Network)
	}
	plain(t, d.Service, "anna", "a")
	d.expectRefusal(rights.Throttled, "too many attempts")
}

func TestRefusalsAtRoomsAreReported(t *testing.T) {
	for _, c := range []struct {
		claims, room string
		reason       rights.Reason
		detail       string
	}{
		{`"groups": []`, "boardroom", rights.RoomEnter, "rule 1 does not let the user enter the room (number of the user's groups: 0)"},
		{`"groups": "pupils"`, "class", rights.RoomOpen, "rule 2 does not let the user open"},
		{`"room": "class"`, "boardroom", rights.RoomScope, "another room"},
		{`"room": "class", "sub": "meet.example.org"`, "[school]class", rights.RoomScope, "another tenant (sub)"},
	} {
		d := deploy(t, "login:\n"+appTokens+"  rooms: [{name: boardroom, enter: board}, {open: teachers}]")
		person, err := d.Identify(t.Context(), mint(t, c.claims+`, "context": {"user": {"name": "anna"}}`))
		if err != nil {
			t.Fatal(err)
		}
		d.Denied("", c.room)
		d.Denied(person, c.room)
		d.expectRefusal(c.reason, c.detail)
	}
}

func TestRefusalsOfProvidersAreReported(t *testing.T) {
	closed := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) }))
	defer closed.Close()
	for _, c := range []struct {
		change       func(*deployment, *oidc.Provider)
		reason       rights.Reason
		detail, page string
	}{
		{func(d *deployment, _ *oidc.Provider) { d.load(openidSettings(closed.URL, "")) }, rights.ProviderUnavailable, "503", "does not answer"},
		{func(d *deployment, p *oidc.Provider) { d.load(openidSettings(p.URL+"/realm", "")) }, rights.ProviderSettings, "404", "not set up"},
		{func(_ *deployment, p *oidc.Provider) { p.URL += "/{tenantid}/v2.0" }, rights.ProviderSettings, "<tenant ID>", "not set up"},
		{func(_ *deployment, p *oidc.Provider) { p.HS256 = true }, rights.ProviderSettings, "Signing Key", "not set up"},
		{func(d *deployment, _ *oidc.Provider) { d.write("openid-secret", "old") }, rights.ProviderSettings, "invalid_client", "not set up"},
		{func(_ *deployment, p *oidc.Provider) { p.Error = "access_denied" }, rights.ProviderDenied, "access_denied", "access_denied"},
		{func(_ *deployment, p *oidc.Provider) { p.Claims = object{"sub": ""} }, rights.ProviderResponse, "(sub)", "did not work"},
		{func(_ *deployment, p *oidc.Provider) { p.Nonce = "other" }, rights.ProviderResponse, "nonce", "did not work"},
	} {
		p := oidc.Start(t)
		d := deploy(t, openidSettings(p.URL, ""))
		c.change(d, p)
		if token, page := d.logIn(nil); token != "" || !strings.Contains(page, c.page) {
			t.Errorf("%s: token %q, page %q", c.detail, token, page)
		}
		d.expectRefusal(c.reason, c.detail)
	}
	d := deploy(t, openidSettings(closed.URL, ""))
	d.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/api/v1/login/id/callback?state=a", nil))
	d.expectRefusal(rights.ProviderState, "another browser")
}

func TestRefusalsDoNotFloodTheLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := deploy(t, "login:\n"+appTokens)
		for range 100 {
			d.may("garbage", "x")
		}
		d.may(mint(t, `"exp": 1`), "x") // another reason is not suppressed
		time.Sleep(logInterval)
		d.may("garbage", "x")
		logged := d.logged.String()
		if strings.Count(logged, "\n") != 3 || !strings.HasSuffix(logged, "suppressed=99\n") || d.Refusals(rights.TokenMalformed) != 101 {
			t.Errorf("%d refusals, log:\n%s", d.Refusals(rights.TokenMalformed), logged)
		}
	})
}
