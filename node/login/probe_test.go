package login

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/tools/fake/ldap"
	"github.com/atoll-mesh/atoll/tools/fake/oidc"
	"github.com/atoll-mesh/atoll/tools/testconn"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

// probed returns the probes of a login section in YAML, in which FILES is a folder with the files.
func probed(ctx context.Context, t *testing.T, section string, files map[string]string) []Probe {
	t.Helper()
	folder := t.TempDir()
	files["atoll.yaml"] = "login: " + strings.ReplaceAll(section, "FILES", folder)
	for name, text := range files {
		testfile.Write(t, filepath.Join(folder, name), text)
	}
	c, err := config.Load([]string{"--config", filepath.Join(folder, "atoll.yaml"), "--data", folder}, nil)
	if err != nil {
		t.Fatal(err)
	}
	s := New("example.org", identity.NewKeyring(identity.Secret{}), slog.New(slog.DiscardHandler))
	set(t, s, c.Login)
	return s.Probe(ctx)
}

func TestProbeNamesCauseAndRemedy(t *testing.T) {
	ldap := ldap.Start(t,
		ldap.Entry{Attributes: map[string][]string{"namingContexts": {"dc=a"}}},
		ldap.Entry{DN: "cn=reader,dc=a", Attributes: map[string][]string{"userPassword": {"look"}}},
		ldap.Entry{DN: "uid=ann,dc=a", Attributes: map[string][]string{"uid": {"ann"}}},
	)
	files := map[string]string{"ca": string(ldap.Certificate), "right": "look", "wrong": "x"}
	idp := oidc.Start(t)
	odd := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		site := "http://" + r.Host
		name, rest, _ := strings.Cut(r.URL.Path[1:], "/")
		switch {
		case name == "empty":
			_, _ = fmt.Fprint(w, `{"keys": []}`)
		case name == "forbidden":
			w.WriteHeader(http.StatusForbidden)
		case name == "missing" || !strings.HasPrefix(rest, ".well-known"):
			http.NotFound(w, r)
		default:
			issuer, algorithm := site+"/"+strings.TrimPrefix(name, "alias-of-"), map[bool]string{true: "HS256", false: "RS256"}[name == "hmac"]
			w.Header().Set("Content-Type", "application/json")
			_, _ = fmt.Fprintf(w, `{"issuer": %q, "authorization_endpoint": %[2]q, "token_endpoint": %[2]q, "jwks_uri": %[2]q, "id_token_signing_alg_values_supported": [%q]}`,
				issuer, site+"/empty", algorithm)
		}
	}))
	defer odd.Close()
	untrusted := httptest.NewUnstartedServer(http.NotFoundHandler())
	untrusted.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	untrusted.StartTLS()
	defer untrusted.Close()
	gone := httptest.NewServer(http.NotFoundHandler())
	gone.Close()

	const service = "ca-file: FILES/ca, bind: 'cn=reader,dc=a', password-file: FILES/right, base: dc=a"
	at := func(url, keys string) string { return "{directory: {servers: '" + url + "', " + keys + "}}" }
	changed := func(from, to string) string { return at(ldap.URL, strings.Replace(service, from, to, 1)) }
	openID := func(issuer string) string { return "{openid: {name: X, client-id: atoll, issuer: '" + issuer + "'}}" }
	tokens := func(key, url string) string { return "{tokens: {issuer: app, " + key + ": '" + url + "'}}" }
	for _, c := range []struct {
		section, passed, cause, remedy string
		doubt                          bool
	}{
		{section: at(ldap.URL, service), passed: "connect, TLS, bind, base, group-base, filter"},
		{section: at(ldap.URL, "ca-file: FILES/ca, bind: '{name}@a', base: 'ou=x,dc=a'"), passed: "connect, TLS, naming context"},
		{section: at(ldap.URL, "ca-file: FILES/ca, bind: '{name}@a', base: dc=b"), cause: "does not hold dc=b", remedy: "set base to dc=a"},
		{section: at(strings.Replace(gone.URL, "http", "ldap", 1), service), cause: "connection refused", remedy: "start the server"},
		{section: at(strings.Replace(ldap.URL, "ldap", "ldaps", 1), service), cause: "TLS: ", remedy: "ldaps:// with 636"},
		{section: changed("ca-file: FILES/ca,", ""), cause: "SHA-256", remedy: "into ca-file"},
		{section: changed("right", "wrong"), cause: "Invalid Credentials", remedy: "password-file"},
		{section: changed("base: dc=a", "base: dc=b"), cause: "base: dc=b does not exist", remedy: "correct base"},
		{section: at(ldap.URL, service+", group-base: 'ou=x,dc=a'"), cause: "group-base: ou=x,dc=a does not exist", remedy: "correct group-base"},
		{section: at(ldap.URL, "ca-file: FILES/ca, base: dc=a"), cause: "Insufficient Access", remedy: "set bind and password-file"},
		{section: at(ldap.URL, service+", filter: '(mail={name})'"), cause: "finds no user", remedy: "check filter", doubt: true},

		{section: openID(idp.URL), passed: "discovery, signing keys: 1"},
		{section: openID(gone.URL), cause: "connection refused", remedy: "start the server"},
		{section: openID(untrusted.URL), cause: "certificate", remedy: "CA certificate"},
		{section: openID(odd.URL + "/missing"), cause: "404", remedy: "set issuer"},
		{section: openID(odd.URL + "/alias-of-real"), cause: odd.URL + "/real", remedy: "set issuer"},
		{section: openID(odd.URL + "/hmac"), cause: "only with HS256", remedy: "signing key"},
		{section: openID(odd.URL + "/keyless"), cause: "no public key", remedy: "signing key"},

		{section: tokens("keys", idp.URL+"/keys"), passed: "signing keys: 1"},
		{section: tokens("keys", odd.URL+"/missing"), cause: "404", remedy: "JWK set"},
		{section: tokens("key-files", odd.URL+"/missing"), passed: "it answers"},
		{section: tokens("key-files", odd.URL+"/forbidden"), cause: "403", remedy: "--token", doubt: true},
		{section: tokens("key-files", gone.URL), cause: "connection refused", remedy: "start the server"},
	} {
		all := probed(t.Context(), t, c.section, files)
		if len(all) != 1 {
			t.Fatalf("%s: %+v", c.section, all)
		}
		p := all[0]
		if (p.Err == "") != (c.cause == "") || c.cause == "" && p.Passed != c.passed || !strings.Contains(p.Err, c.cause) || !strings.Contains(p.Remedy, c.remedy) || p.Inconclusive != c.doubt {
			t.Errorf("%s:\n%+v\nwant %+v", c.section, p, c)
		}
	}
}

func TestProbeTimesOut(t *testing.T) {
	silent := testconn.Listen(t)
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	section := strings.ReplaceAll("{directory: {servers: 'ldap://AT', base: dc=a}, openid: {name: X, client-id: x, issuer: 'http://AT'}, tokens: {issuer: x, keys: 'http://AT'}}",
		"AT", silent.Addr().String())
	all := probed(ctx, t, section, map[string]string{})
	for _, p := range all {
		if p.Err == "" || p.Remedy != timeoutRemedy {
			t.Errorf("%+v", p)
		}
	}
	if len(all) != 3 {
		t.Errorf("%+v", all)
	}
}
