package oidc

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"fmt"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/netip"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"github.com/atoll-mesh/atoll/tools/freeport"
	"github.com/atoll-mesh/atoll/tools/testfile"
	"github.com/atoll-mesh/atoll/tools/testhttp"
)

// GlewlwydSecret is the client secret at [Glewlwyd].
const GlewlwydSecret = "s3cret"

const glewlwydFolder = "/opt/atoll-lab/glewlwyd/usr" // from tools/lab/install.sh

const glewlwydSettings = `
bind_address="127.0.0.1"
port=%[1]d
external_url="http://127.0.0.1:%[1]d"
api_prefix="api"
login_url="login.html"
log_mode="console"
log_level="ERROR"
cookie_secure=0
user_module_path="%[3]s/lib/glewlwyd/user"
client_module_path="%[3]s/lib/glewlwyd/client"
user_auth_scheme_module_path="%[3]s/lib/glewlwyd/scheme"
plugin_module_path="%[3]s/lib/glewlwyd/plugin"
database={type="sqlite3"; path=%[2]q}
`

// Glewlwyd is Debian's provider of that name, on loopback. Its only user is olga, with the address olga@example.org.
type Glewlwyd struct {
	URL string // issuer

	t       testing.TB
	api     string
	browser http.Client
}

// StartGlewlwyd runs the provider until the test ends, with the client [ClientID] and its redirect URIs.
func StartGlewlwyd(t testing.TB, callbacks ...string) *Glewlwyd {
	t.Helper()
	address := freeport.At(t, netip.MustParseAddr("127.0.0.1"))
	g := &Glewlwyd{URL: "http://" + address + "/api/oidc", t: t, api: "http://" + address + "/api/"}
	g.serve(address)
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	g.must(err)
	jwk, err := jose.JSONWebKey{Key: key, KeyID: "one", Algorithm: "ES256"}.MarshalJSON()
	g.must(err)

	g.beginSession("admin")
	g.send(http.MethodPost, "mod/plugin/", `{"module": "oidc", "name": "oidc", "parameters": {
		"iss": %q, "jwks-private": %q, "default-kid": "one", "jwks-show": true, "auth-type-code-enabled": true,
		"pkce-allowed": true, "name-claim": "mandatory", "email-claim": "mandatory"}}`,
		g.URL, `{"keys": [`+string(jwk)+`]}`)
	g.send(http.MethodPost, "client/", `{"client_id": %q, "client_secret": %q, "confidential": true, "scope": [],
		"redirect_uri": ["%s"], "authorization_type": ["code"], "token_endpoint_auth_method": ["client_secret_basic"]}`,
		ClientID, GlewlwydSecret, strings.Join(callbacks, `", "`))
	g.send(http.MethodPost, "user/", `{"username": "olga", "password": "password", "name": "Olga",
		"email": "olga@example.org", "scope": ["openid", "g_profile"]}`)

	g.beginSession("olga")
	g.send(http.MethodPut, "auth/grant/"+ClientID, `{"scope": "openid"}`)
	return g
}

func (g *Glewlwyd) must(err error) {
	g.t.Helper()
	if err != nil {
		g.t.Fatal(err)
	}
}

func (g *Glewlwyd) serve(address string) {
	const schema = ".read " + glewlwydFolder + "/share/dbconfig-common/data/glewlwyd/install/sqlite3"
	database := filepath.Join(g.t.TempDir(), "database")
	g.must(exec.Command("sqlite3", database, "PRAGMA synchronous=OFF", schema).Run())
	settings := fmt.Sprintf(glewlwydSettings, netip.MustParseAddrPort(address).Port(), database, glewlwydFolder)
	file := testfile.Temp(g.t, "settings", settings)
	c := exec.CommandContext(g.t.Context(), glewlwydFolder+"/bin/glewlwyd", "--config-file="+file)
	c.Stderr = g.t.Output()
	g.must(c.Start())
	g.t.Cleanup(func() { _ = c.Wait() })
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
		if conn, err := net.Dial("tcp", address); err == nil {
			g.must(conn.Close())
			return
		}
	}
	g.t.Fatal("glewlwyd does not answer")
}

func (g *Glewlwyd) beginSession(user string) {
	jar, err := cookiejar.New(nil)
	g.must(err)
	g.browser = http.Client{Jar: jar, CheckRedirect: clickContinue}
	g.send(http.MethodPost, "auth/", `{"username": %q, "password": "password"}`, user)
}

// clickContinue does what the provider's page does for a user who has logged in.
func clickContinue(r *http.Request, _ []*http.Request) error {
	if strings.HasSuffix(r.URL.Path, "/oidc/auth") {
		r.URL.RawQuery += "&g_continue"
	}
	return nil
}

func (g *Glewlwyd) send(method, route, format string, args ...any) {
	g.t.Helper()
	r := testhttp.Request(g.t.Context(), g.t, method, g.api+route, strings.NewReader(fmt.Sprintf(format, args...)))
	r.Header.Set("Content-Type", "application/json")
	response, text := testhttp.Fetch(g.t, g.browser.Do, r)
	if response.StatusCode != http.StatusOK {
		g.t.Fatalf("%s %s: %s: %s", method, route, response.Status, text)
	}
}

// Visit opens a URL in Olga's browser, and returns the response after all redirects, with its body.
func (g *Glewlwyd) Visit(url string) (*http.Response, string) {
	g.t.Helper()
	return testhttp.Fetch(g.t, g.browser.Do, testhttp.Request(g.t.Context(), g.t, http.MethodGet, url, nil))
}
