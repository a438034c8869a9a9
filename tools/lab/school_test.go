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

// school is nodes where people log in, with one settings file, and what names the people: servers at the place of the third region's node.
type school struct {
	*mesh
	folder string
	office *lab.Namespace
	vault  vault
}

// way is a method of logging in, with one of the teachers.
type way struct {
	name           string
	section        map[string]any // of the settings
	user, password string         // that are typed, "" where the link has a token
	provider       bool           // they are typed at its form
	token          func() string
}

// newSchool starts no node yet. Visitors are to be at the homes of eu and us.
func newSchool(t *testing.T) *school {
	t.Helper()
	s := &school{mesh: newMesh(t, lab.Mesh()), folder: t.TempDir()}
	s.office = s.lab.Node("ap")
	for _, home := range []string{"eu", "us"} {
		s.askAny(s.lab.Client(lab.Home(home)))
	}
	certificate, key := ldap.Certificate(t, s.office.Addr().String())
	s.write("cert.pem", string(certificate))
	s.write("key.pem", string(key))
	t.Setenv("SSL_CERT_FILE", s.file("cert.pem"))
	return s
}

func (s *school) file(name string) string { return filepath.Join(s.folder, name) }

func (s *school) write(name, text string) {
	s.Helper()
	if err := os.WriteFile(s.file(name), []byte(text), 0o600); err != nil {
		s.Fatal(err)
	}
}

// allow writes the settings file: people log in by some ways, and the rules are these.
func (s *school) allow(rules any, ways ...*way) {
	s.Helper()
	login := map[string]any{"rooms": rules}
	var tokens []any
	for _, w := range ways {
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

// open starts a node by the settings file.
func (s *school) open(region string) {
	s.Helper()
	if _, err := s.cluster.Start(region, "--domain", zoneName, "--https", ":443", "--dns", ":53", "--config", s.file("atoll.yaml"),
		"--origins", strings.Join([]string{"https://" + zoneName, "https://*." + zoneName, stockOrigin}, ",")); err != nil {
		s.Fatal(err)
	}
	if err := s.cluster.Await(s.Context(), 10*time.Second); err != nil {
		s.Fatal(err)
	}
}

// accounts is a file of them.
func (s *school) accounts() *way {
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
	return &way{name: "accounts", section: map[string]any{"accounts": s.file("accounts")}, user: "ann", password: "geheim"}
}

// secret is tokens by a secret.
func (s *school) secret() *way {
	const secret = "a secret between the app and the nodes"
	s.write("secret", secret)
	return &way{
		name: "tokens by a secret", section: map[string]any{"tokens": map[string]any{"issuer": "app", "secret-file": s.file("secret")}},
		token: func() string {
			return s.sign(jose.SigningKey{Algorithm: jose.HS256, Key: []byte(secret)}, "app")
		},
	}
}

// keys is tokens by a key server.
func (s *school) keys() *way {
	s.Helper()
	at := s.serve("9444", &s.vault)
	s.vault.rotate(s.T)
	return &way{
		name: "tokens by a key server", section: map[string]any{"tokens": map[string]any{"issuer": "vault", "keys": at + "/keys"}},
		token: func() string { return s.sign(jose.SigningKey{Algorithm: jose.ES256, Key: s.vault.key}, "vault") },
	}
}

func (s *school) sign(key jose.SigningKey, issuer string) string {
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

// serve serves by HTTPS in the office, and returns where.
func (s *school) serve(port string, handler http.Handler) string {
	s.Helper()
	address := s.office.Addr().String() + ":" + port
	l, err := s.office.Listen(address)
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

// directory is one of Debian's servers.
func (s *school) directory(name string, at *lab.Namespace, start func(ldap.Host, testing.TB) *ldap.Server, password string, section map[string]any) *way {
	s.Helper()
	server := start(ldap.Host{IP: at.Addr().String(), CommandPrefix: []string{"ip", "netns", "exec", at.Name}}, s.T)
	s.write(name+".pem", string(server.Certificate))
	maps.Copy(section, map[string]any{"servers": server.URL, "ca-file": s.file(name + ".pem"), "base": ldap.Base})
	return &way{name: name, section: map[string]any{"directory": section}, user: "anna", password: password}
}

func (s *school) slapd() *way {
	s.write("reader", "look")
	return s.directory("slapd", s.office, ldap.Host.OpenLDAP, "sésame", map[string]any{"bind": ldap.Reader, "password-file": s.file("reader")})
}

func (s *school) samba() *way {
	return s.directory("samba", s.lab.Client(lab.Home("ap")), ldap.Host.ActiveDirectory, ldap.Password, map[string]any{"bind": "{name}@example.org"})
}

// openID is a provider with a form, by npm's oidc-provider in a folder.
func (s *school) openID() *way {
	s.Helper()
	const secret = "s3cret/with=letters"
	s.write("openid", secret)
	address := s.office.Addr().String() + ":9443"
	script, err := filepath.Abs("interop/provider.mjs")
	if err != nil {
		s.Fatal(err)
	}
	p, err := s.office.Start("provider", "node", script, address, s.file("cert.pem"), s.file("key.pem"), secret, "https://"+zoneName+"/api/v1/login/example/callback")
	if err != nil {
		s.Fatal(err)
	}
	if err := p.Ready(20*time.Second, func(ctx context.Context) error {
		c, err := s.office.Dial(ctx, "tcp", address)
		if err == nil {
			err = c.Close()
		}
		return err
	}); err != nil {
		s.Fatal(err)
	}
	return &way{name: "OpenID Connect", user: "ann", password: "geheim", provider: true, section: map[string]any{"openid": map[string]any{
		"name": "Example", "issuer": "https://" + address, "client-id": "atoll", "client-secret-file": s.file("openid"), "scopes": "profile email groups",
	}}}
}

// vault is a key server.
type vault struct {
	mu    sync.Mutex // guards
	key   jose.JSONWebKey
	down  bool
	asked []string // what it answered
}

// rotate has a new key take the place of the old one.
func (v *vault) rotate(t *testing.T) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.key = jose.JSONWebKey{Key: key, KeyID: fmt.Sprintf("of %v", time.Now()), Algorithm: string(jose.ES256), Use: "sig"}
}

// fail has it answer nothing but errors from now on, or no longer.
func (v *vault) fail(down bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.down = down
}

func (v *vault) answers() []string {
	v.mu.Lock()
	defer v.mu.Unlock()
	return slices.Clone(v.asked)
}

func (v *vault) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.down {
		v.asked = append(v.asked, "nothing")
		http.Error(w, "down", http.StatusServiceUnavailable)
		return
	}
	v.asked = append(v.asked, v.key.KeyID)
	_ = json.NewEncoder(w).Encode(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{v.key.Public()}})
}
