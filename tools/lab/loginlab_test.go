//go:build lab && long && linux

package lab_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/tools/fake/ldap"
	"github.com/atoll-mesh/atoll/tools/lab"
)

// loginLab is a cluster with logins and one settings file. Its identity servers run on the third region's node host.
type loginLab struct {
	*mesh
	folder    string
	idpHost   *lab.Namespace
	keyServer keyServer
}

// loginMethod is a login method and a teacher's credentials for it.
type loginMethod struct {
	name           string
	section        map[string]any // of the settings
	user, password string         // "" if the link carries a token
	provider       bool           // they are typed into the provider's form
	token          func() string
}

// newLoginLab starts no node. Visitors belong in the homes of eu and us.
func newLoginLab(t *testing.T) *loginLab {
	t.Helper()
	s := &loginLab{mesh: newMesh(t, lab.Mesh()), folder: t.TempDir()}
	s.idpHost = s.lab.Node("ap")
	for _, home := range []string{"eu", "us"} {
		s.useRacingResolver(s.lab.Client(lab.Home(home)))
	}
	certificate, key := ldap.Certificate(t, s.idpHost.Addr().String())
	s.write("cert.pem", string(certificate))
	s.write("key.pem", string(key))
	t.Setenv("SSL_CERT_FILE", s.file("cert.pem"))
	return s
}

func (s *loginLab) file(name string) string { return filepath.Join(s.folder, name) }

func (s *loginLab) write(name, text string) {
	s.Helper()
	if err := os.WriteFile(s.file(name), []byte(text), 0o600); err != nil {
		s.Fatal(err)
	}
}

// writeSettings writes the settings file with the given rules and login methods.
func (s *loginLab) writeSettings(rules any, methods ...*loginMethod) {
	s.Helper()
	login := map[string]any{"rooms": rules}
	var tokens []any
	for _, w := range methods {
		maps.Copy(login, w.section)
		if one := w.section["tokens"]; one != nil {
			tokens = append(tokens, one)
			login["tokens"] = tokens
		}
	}
	text, err := json.Marshal(map[string]any{"login": login}) // which is YAML too
	if err != nil {
		s.Fatal(err)
	}
	s.write("atoll.yaml", string(text))
}

// open starts a node with the settings file.
func (s *loginLab) open(region string) {
	s.Helper()
	if _, err := s.cluster.Start(region, "--domain", zoneName, "--https", ":443", "--dns", ":53", "--config", s.file("atoll.yaml"),
		"--origins", strings.Join([]string{"https://" + zoneName, "https://*." + zoneName, stockOrigin}, ",")); err != nil {
		s.Fatal(err)
	}
	if err := s.cluster.Await(s.Context(), 10*time.Second); err != nil {
		s.Fatal(err)
	}
}

// accounts returns the method with an accounts file.
func (s *loginLab) accounts() *loginMethod {
	s.Helper()
	var all strings.Builder
	for name, group := range map[string]string{"ann": "teachers", "bob": "staff"} {
		one, err := account.New(name, "geheim", []string{group}, "")
		if err != nil {
			s.Fatal(err)
		}
		all.WriteString(one.String() + "\n")
	}
	s.write("accounts", all.String())
	return &loginMethod{name: "accounts", section: map[string]any{"accounts": s.file("accounts")}, user: "ann", password: "geheim"}
}

// secret returns the method with tokens signed by a shared secret.
func (s *loginLab) secret() *loginMethod {
	const secret = "a secret between the app and the nodes"
	s.write("secret", secret)
	return &loginMethod{
		name: "tokens by a secret", section: map[string]any{"tokens": map[string]any{"issuer": "app", "secret-file": s.file("secret")}},
		token: func() string {
			return s.sign(jose.SigningKey{Algorithm: jose.HS256, Key: []byte(secret)}, "app")
		},
	}
}

// keys returns the method with tokens verified by a key server.
func (s *loginLab) keys() *loginMethod {
	s.Helper()
	at := s.serve("9444", &s.keyServer)
	s.keyServer.rotate(s.T)
	return &loginMethod{
		name: "tokens by a key server", section: map[string]any{"tokens": map[string]any{"issuer": "vault", "keys": at + "/keys"}},
		token: func() string { return s.sign(jose.SigningKey{Algorithm: jose.ES256, Key: s.keyServer.key}, "vault") },
	}
}

func (s *loginLab) sign(key jose.SigningKey, issuer string) string {
	s.Helper()
	signer, err := jose.NewSigner(key, (&jose.SignerOptions{}).WithType("JWT"))
	if err != nil {
		s.Fatal(err)
	}
	token, err := jwt.Signed(signer).Claims(map[string]any{
		"iss": issuer, "aud": "jitsi", "sub": "*", "room": "*", "exp": time.Now().Add(time.Hour).Unix(),
		"context": map[string]any{"user": map[string]any{"name": "Ann of " + issuer}, "group": "teachers"},
	}).Serialize()
	if err != nil {
		s.Fatal(err)
	}
	return token
}

// serve runs an HTTPS server on the identity host, and returns its URL.
func (s *loginLab) serve(port string, handler http.Handler) string {
	s.Helper()
	address := s.idpHost.Addr().String() + ":" + port
	l, err := s.idpHost.Listen(address)
	if err != nil {
		s.Fatal(err)
	}
	s.Cleanup(func() { _ = l.Close() })
	pair, err := tls.LoadX509KeyPair(s.file("cert.pem"), s.file("key.pem"))
	if err != nil {
		s.Fatal(err)
	}
	go func() {
		_ = http.Serve(tls.NewListener(l, &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{pair}}), handler)
	}()
	return "https://" + address
}

// directory returns the method with one of Debian's LDAP servers.
func (s *loginLab) directory(name string, at *lab.Namespace, start func(ldap.Host, testing.TB) *ldap.Server, password string, section map[string]any) *loginMethod {
	s.Helper()
	server := start(ldap.Host{IP: at.Addr().String(), CommandPrefix: []string{"ip", "netns", "exec", at.Name}}, s.T)
	s.write(name+".pem", string(server.Certificate))
	maps.Copy(section, map[string]any{"servers": server.URL, "ca-file": s.file(name + ".pem"), "base": ldap.Base})
	return &loginMethod{name: name, section: map[string]any{"directory": section}, user: "anna", password: password}
}

func (s *loginLab) slapd() *loginMethod {
	s.write("reader", "look")
	return s.directory("slapd", s.idpHost, ldap.Host.OpenLDAP, "sésame", map[string]any{"bind": ldap.Reader, "password-file": s.file("reader")})
}

func (s *loginLab) samba() *loginMethod {
	return s.directory("samba", s.lab.Client(lab.Home("ap")), ldap.Host.ActiveDirectory, ldap.Password, map[string]any{"bind": "{name}@example.org"})
}

// openID returns the method with npm's oidc-provider, which has a login form.
func (s *loginLab) openID() *loginMethod {
	s.Helper()
	const secret = "s3cret/with=letters"
	s.write("openid", secret)
	address := s.idpHost.Addr().String() + ":9443"
	script, err := filepath.Abs("interop/provider.mjs")
	if err != nil {
		s.Fatal(err)
	}
	p, err := s.idpHost.Start("provider", "node", script, address, s.file("cert.pem"), s.file("key.pem"), secret, "https://"+zoneName+"/api/v1/login/example/callback")
	if err != nil {
		s.Fatal(err)
	}
	if err := p.Ready(20*time.Second, func(ctx context.Context) error {
		c, err := s.idpHost.Dial(ctx, "tcp", address)
		if err == nil {
			err = c.Close()
		}
		return err
	}); err != nil {
		s.Fatal(err)
	}
	return &loginMethod{name: "OpenID Connect", user: "ann", password: "geheim", provider: true, section: map[string]any{"openid": map[string]any{
		"name": "Example", "issuer": "https://" + address, "client-id": "atoll", "client-secret-file": s.file("openid"), "scopes": "profile email groups",
	}}}
}

type keyServer struct {
	mu        sync.Mutex
	key       jose.JSONWebKey
	down      bool
	responses []string
}

// rotate replaces the key.
func (v *keyServer) rotate(t *testing.T) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.key = jose.JSONWebKey{Key: key, KeyID: fmt.Sprintf("of %v", time.Now()), Algorithm: string(jose.ES256), Use: "sig"}
}

// fail switches the server to answering only with errors, or back.
func (v *keyServer) fail(down bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.down = down
}

func (v *keyServer) history() []string {
	v.mu.Lock()
	defer v.mu.Unlock()
	return slices.Clone(v.responses)
}

func (v *keyServer) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.down {
		v.responses = append(v.responses, "nothing")
		http.Error(w, "down", http.StatusServiceUnavailable)
		return
	}
	v.responses = append(v.responses, v.key.KeyID)
	_ = json.NewEncoder(w).Encode(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{v.key.Public()}})
}
