package login

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/web"
	"github.com/atoll-mesh/atoll/tools/fake/oidc"
)

type object = map[string]any

func openidSettings(issuer, more string) string {
	return fmt.Sprintf("login:\n  openid:\n    name: id\n    issuer: %s\n    client-id: atoll\n    client-secret-file: /etc/atoll/openid-secret\n%s\n", issuer, more)
}

// logIn runs the OIDC flow with the first provider. It returns the session token, or else the final error page.
func (d *deployment) logIn(transport http.RoundTripper) (token, page string) {
	d.t.Helper()
	server := httptest.NewServer(web.Public(web.Config{Domain: "localhost", Log: d.log}, web.Services{Login: d.Service, Health: func() error { return nil }}))
	defer server.Close()
	b := browser(d.t, 9)
	b.Transport = transport
	_, to, page := open(d.t, b, server.URL+"/api/v1/login/"+d.Providers()[0].Path+"?room=x")
	if to == nil {
		return "", page
	}
	return sessionTokenIn(d.t, to), ""
}

// startTLSProvider returns a provider with a private CA, the CA as PEM, and a transport for browsers that trust it.
func startTLSProvider(t *testing.T) (*oidc.Provider, string, http.RoundTripper) {
	t.Helper()
	p := oidc.New(t, "")
	server := httptest.NewTLSServer(p)
	t.Cleanup(server.Close)
	p.URL = server.URL
	return p, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})), server.Client().Transport
}

func TestRequiredClaims(t *testing.T) {
	p := oidc.Start(t)
	for _, c := range []struct {
		require, claim string
		value          any
		json           string
		want           bool
	}{
		{"hd: example.org", "hd", "example.org", `"example.org"`, true},
		{"hd: [a.example, example.org]", "hd", "example.org", `"example.org"`, true},
		{"hd: example.org", "hd", "example.org.other", `"example.org.other"`, false},
		{"hd: example.org", "other", "example.org", `"example.org"`, false},
		{"hd: '*'", "hd", "a", `"a"`, true},
		{"hd: '*'", "hd", "", `""`, false},
		{"hd: '*'", "hd", nil, `null`, false},
		{"hd: '*'", "hd", []any{}, `[]`, false},
		{"hd: a", "hd", "*", `"*"`, false},
		{"ou: 'a,b'", "ou", "a", `"a"`, false},
		{"amr: mfa", "amr", []any{"pwd", "mfa"}, `["pwd", "mfa"]`, true},
		{"verified: true", "verified", true, `true`, true},
		{"verified: true", "verified", false, `false`, false},
		{"org: 9007199254740993", "org", 9007199254740993, `9007199254740993`, true},
		{"org: 9007199254740992", "org", 9007199254740993, `9007199254740993`, false},
		{"a.b: c", "a", object{"b": "c"}, `{"b": "c"}`, true},
		{"a: b, c: d", "a", "b", `"b"`, false},
	} {
		require := "    require: {" + c.require + "}\n"
		d := deploy(t, openidSettings(p.URL, require+appTokens+require))
		p.Claims, p.Info = object{c.claim: c.value}, nil
		inToken, page := d.logIn(nil)
		p.Claims, p.Info = object{"name": "Ann", "groups": "a"}, object{c.claim: c.value}
		inUserinfo, _ := d.logIn(nil)
		for i, token := range []string{inToken, inUserinfo, mint(t, fmt.Sprintf("%q: %s", c.claim, c.json))} {
			if got := d.may(token, "x") == everything; got != c.want {
				t.Errorf("%s with %s = %s, way %d: admitted %v", c.require, c.claim, c.json, i, got)
			}
		}
		if !c.want && (d.Refusals(rights.RequiredClaim) != 3 || !strings.Contains(page, "may not log in here")) {
			t.Errorf("%s: %d refusals, page %q", c.require, d.Refusals(rights.RequiredClaim), page)
		}
	}
}

func TestSessionsFollowRequiredClaims(t *testing.T) {
	p := oidc.Start(t)
	p.Claims = object{"hd": "a.example"}
	d := deploy(t, openidSettings(p.URL, ""))
	unchecked, _ := d.logIn(nil)
	d.load(openidSettings(p.URL, "    require: {hd: a.example}"))
	checked, _ := d.logIn(nil)
	if got := d.may(unchecked, "x"); got != "refused" {
		t.Errorf("a session from before the requirement: %q", got)
	}
	for accepted, want := range map[string]string{"[b.example, a.example]": everything, "'*'": everything, "b.example": "refused"} {
		d.load(openidSettings(p.URL, "    require: {hd: "+accepted+"}"))
		if got := d.may(checked, "x"); got != want {
			t.Errorf("hd: %s: %q, want %q", accepted, got, want)
		}
	}
}

func TestOIDCGroups(t *testing.T) {
	p := oidc.Start(t)
	roles := object{"roles": []string{"teachers"}}
	overage := object{"_claim_names": object{"groups": "src1"}, "_claim_sources": object{"src1": object{"endpoint": "https://graph.example/"}}}
	for _, c := range []struct {
		claim, enter string
		claims       object
		admitted     bool
		warning      string
	}{
		{"realm_access.roles", "teachers", object{"realm_access": roles}, true, ""},
		{"realm_access.roles", "teachers", nil, false, "Add to ID token"},
		{"resource_access.meet.example.org.roles", "teachers", object{"resource_access": object{"meet": object{}, "meet.example.org": roles}}, true, ""},
		{"groups", "/teachers", object{"groups": []string{"/teachers"}}, true, ""},
		{"groups", "teachers", object{"groups": []string{"/teachers/math"}}, false, ""},
		{"groups", "/teachers/*", object{"groups": []string{strings.Repeat("x", 1020), "/Teachers/math"}}, true, ""},
		{"groups", "teachers/*", object{"groups": []string{"/teachers", "/teachers-old/math"}}, false, ""},
		{"groups", "4711", object{"groups": []int{4711}}, true, ""},
		{"groups", "/", object{"groups": []string{"/", ""}}, false, ""},
		{"groups", "teachers", overage, false, "assign app roles"},
		{"groups", "teachers", nil, false, "check groups-claim"},
		{"groups", "users", nil, true, ""},
		{"#roles", "teachers", object{"groups": "teachers", "": "teachers"}, false, ""},
	} {
		d := deploy(t, openidSettings(p.URL, "    groups-claim: "+c.claim+"\n  rooms: {enter: '"+c.enter+"'}"))
		p.Claims = c.claims
		token, page := d.logIn(nil)
		logged := d.logged.String()
		if got := d.may(token, "x"); token == "" || (got == everything) != c.admitted || !strings.Contains(logged, c.warning) || (logged == "") != (c.warning == "") {
			t.Errorf("%s for %s with %.80v: may %q, page %q, log %q", c.claim, c.enter, c.claims, got, page, logged)
		}
	}
}

func TestOIDCDisplayNames(t *testing.T) {
	p := oidc.Start(t)
	d := deploy(t, openidSettings(p.URL, ""))
	for want, claims := range map[string]object{
		"ann":       {"upn": "ann@corp.example", "unique_name": `CORP\ann`},
		`CORP\ann`:  {"unique_name": `CORP\ann`},
		"Ann Smith": {"name": " ", "given_name": "Ann", "family_name": "Smith", "email": "a@example.org"},
	} {
		p.Claims = claims
		token, _ := d.logIn(nil)
		person, _ := d.VerifySessionToken(token)
		if name, _ := d.SessionToken(person); name != want {
			t.Errorf("%v: %q, want %q", claims, name, want)
		}
	}
}

func TestPrivateCA(t *testing.T) {
	p, ca, transport := startTLSProvider(t)
	d := deploy(t, openidSettings(p.URL, ""))
	if token, _ := d.logIn(transport); token != "" || d.Refusals(rights.ProviderSettings) != 1 || !strings.Contains(d.logged.String(), "want ca-file") {
		t.Errorf("without ca-file: token %q, log %s", token, &d.logged)
	}
	block, _ := pem.Decode([]byte(ca))
	for _, contents := range []string{ca, "\ufeff" + strings.ReplaceAll(ca, "\n", "\r\n"), string(block.Bytes)} {
		d.write("ca", contents)
		d.load(openidSettings(p.URL, "    ca-file: /etc/atoll/ca\n  tokens: {issuer: app, keys: '"+p.URL+"/keys', ca-file: /etc/atoll/ca}"))
		if token, page := d.logIn(transport); d.may(token, "x") != everything {
			t.Errorf("%.20q: %s", contents, page)
		}
		if keys, err := d.active.Load().issuers[0].keys.Keys(t.Context(), "one"); len(keys) != 1 {
			t.Errorf("%.20q: the key server: %v", contents, err)
		}
	}
	d.write("ca", "")
	if token, _ := d.logIn(transport); token != "" {
		t.Error("an emptied ca-file still trusts the provider")
	}
	if err := d.Set(d.active.Load().settings); err == nil || !strings.Contains(err.Error(), "no certificate") {
		t.Errorf("settings with an empty ca-file: %v", err)
	}
}
