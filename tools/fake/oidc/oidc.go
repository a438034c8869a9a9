// Package oidc is a small provider of OpenID Connect for tests: discovery, the flow with a code and PKCE (S256), and userinfo. Whoever comes is the same
// person, without being asked. It is as strict as real ones: one address to lead back to, each code once, the secret of the client and the verifier right.
package oidc

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"sync"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
)

// The client that it knows.
const (
	ClientID = "atoll"
	Secret   = "s3cret/with=letters"
)

// Provider is one. Its fields may be changed between two log-ins.
type Provider struct {
	URL      string         // issuer
	Callback string         // that the client has registered; "": any
	Claims   map[string]any // of the token beside those that have to be there
	Info     map[string]any // of userinfo
	Nonce    string         // in place of the right one
	Error    string         // said in place of a code
	HS256    bool           // it signs with a shared secret, as Authentik does without a signing key
	Discover func()         // called for each discovery; may be nil

	key  *ecdsa.PrivateKey
	mu   sync.Mutex // guards
	open map[string]url.Values
}

// New returns a provider that is to be served at a URL.
func New(t testing.TB, at string) *Provider {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return &Provider{URL: at, key: key, open: make(map[string]url.Values)}
}

// Start starts a provider on loopback.
func Start(t testing.TB) *Provider {
	t.Helper()
	p := New(t, "")
	s := httptest.NewServer(p)
	t.Cleanup(s.Close)
	p.URL = s.URL
	return p
}

// ServeHTTP answers browsers and clients.
func (p *Provider) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	say := func(v any) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(v)
	}
	switch r.URL.Path {
	case "/.well-known/openid-configuration":
		if p.Discover != nil {
			p.Discover()
		}
		say(map[string]any{
			"issuer": p.URL, "authorization_endpoint": p.URL + "/authorize", "token_endpoint": p.URL + "/token", "jwks_uri": p.URL + "/keys", "userinfo_endpoint": p.URL + "/userinfo",
			"id_token_signing_alg_values_supported": []string{"ES256"},
		})
	case "/keys":
		say(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: p.key.Public(), KeyID: "one", Algorithm: "ES256", Use: "sig"}}})
	case "/authorize":
		p.authorize(w, r)
	case "/token":
		id, secret, _ := r.BasicAuth()
		secret, _ = url.QueryUnescape(secret) // RFC 6749 2.3.1
		w.Header().Set("Content-Type", "application/json")
		if id != ClientID || secret != Secret {
			w.WriteHeader(http.StatusUnauthorized)
			say(map[string]string{"error": "invalid_client"})
		} else if token := p.token(r); token == "" {
			w.WriteHeader(http.StatusBadRequest)
			say(map[string]string{"error": "invalid_grant"})
		} else {
			say(map[string]any{"access_token": "access", "token_type": "Bearer", "id_token": token})
		}
	case "/userinfo":
		info := map[string]any{"sub": "1234"}
		maps.Copy(info, p.Info)
		say(info)
	default:
		http.NotFound(w, r)
	}
}

func (p *Provider) authorize(w http.ResponseWriter, r *http.Request) {
	asked := r.URL.Query()
	back, err := url.Parse(asked.Get("redirect_uri"))
	if err != nil || p.Callback != "" && back.String() != p.Callback || asked.Get("client_id") != ClientID || asked.Get("code_challenge_method") != "S256" {
		http.Error(w, "this client is not known: "+r.URL.RawQuery, http.StatusBadRequest)
		return
	}
	answer := url.Values{"state": {asked.Get("state")}}
	if p.Error != "" {
		answer.Set("error", p.Error)
	} else {
		code := rand.Text()
		p.open[code] = asked
		answer.Set("code", code)
	}
	back.RawQuery = answer.Encode()
	http.Redirect(w, r, back.String(), http.StatusFound)
}

// token returns the token for a code, "" when something is wrong.
func (p *Provider) token(r *http.Request) string {
	code := r.PostFormValue("code")
	asked, ok := p.open[code]
	delete(p.open, code)
	sum := sha256.Sum256([]byte(r.PostFormValue("code_verifier")))
	if !ok || base64.RawURLEncoding.EncodeToString(sum[:]) != asked.Get("code_challenge") || r.PostFormValue("redirect_uri") != asked.Get("redirect_uri") {
		return ""
	}
	claims := map[string]any{
		"iss": p.URL, "aud": ClientID, "sub": "1234", "nonce": asked.Get("nonce"), "iat": time.Now().Unix(), "exp": time.Now().Add(time.Minute).Unix(),
	}
	if p.Nonce != "" {
		claims["nonce"] = p.Nonce
	}
	maps.Copy(claims, p.Claims)
	key := jose.SigningKey{Algorithm: jose.ES256, Key: jose.JSONWebKey{Key: p.key, KeyID: "one"}}
	if p.HS256 {
		key = jose.SigningKey{Algorithm: jose.HS256, Key: []byte(Secret + Secret)} // go-jose wants 32 bytes
	}
	signer, err := jose.NewSigner(key, nil)
	if err != nil {
		return ""
	}
	text, _ := jwt.Signed(signer).Claims(claims).Serialize()
	return text
}
