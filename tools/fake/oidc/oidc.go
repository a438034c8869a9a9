// Package oidc is a small OpenID Connect provider for tests: discovery, the authorization code flow with PKCE (S256),
// and userinfo. It logs every browser in as the same user without a prompt. Like a real provider, it enforces a single
// redirect URI, single-use codes, the client secret and the code verifier.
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

// Credentials of the only registered client.
const (
	ClientID = "atoll"
	Secret   = "s3cret/with=letters"
)

// Provider is an identity provider. Its fields may be changed between logins.
type Provider struct {
	URL      string         // issuer
	Callback string         // registered redirect URI; "" allows any
	Claims   map[string]any // added to the ID token's required claims
	Info     map[string]any // added to userinfo
	Nonce    string         // replaces the correct nonce
	Error    string         // returned instead of a code
	HS256    bool           // sign with a shared secret, as Authentik does without a signing key
	Discover func()         // called for each discovery; may be nil

	key   *ecdsa.PrivateKey
	mu    sync.Mutex
	codes map[string]url.Values
}

// New returns a provider that the caller serves at the given URL.
func New(t testing.TB, issuer string) *Provider {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return &Provider{URL: issuer, key: key, codes: make(map[string]url.Values)}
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

// ServeHTTP implements the provider's endpoints.
func (p *Provider) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	writeJSON := func(v any) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(v)
	}
	switch r.URL.Path {
	case "/.well-known/openid-configuration":
		if p.Discover != nil {
			p.Discover()
		}
		writeJSON(map[string]any{
			"issuer": p.URL, "authorization_endpoint": p.URL + "/authorize", "token_endpoint": p.URL + "/token", "jwks_uri": p.URL + "/keys", "userinfo_endpoint": p.URL + "/userinfo",
			"id_token_signing_alg_values_supported": []string{"ES256"},
		})
	case "/keys":
		writeJSON(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: p.key.Public(), KeyID: "one", Algorithm: "ES256", Use: "sig"}}})
	case "/authorize":
		p.authorize(w, r)
	case "/token":
		id, secret, _ := r.BasicAuth()
		secret, _ = url.QueryUnescape(secret) // RFC 6749 2.3.1
		w.Header().Set("Content-Type", "application/json")
		if id != ClientID || secret != Secret {
			w.WriteHeader(http.StatusUnauthorized)
			writeJSON(map[string]string{"error": "invalid_client"})
		} else if token := p.token(r); token == "" {
			w.WriteHeader(http.StatusBadRequest)
			writeJSON(map[string]string{"error": "invalid_grant"})
		} else {
			writeJSON(map[string]any{"access_token": "access", "token_type": "Bearer", "id_token": token})
		}
	case "/userinfo":
		info := map[string]any{"sub": "1234"}
		maps.Copy(info, p.Info)
		writeJSON(info)
	default:
		http.NotFound(w, r)
	}
}

func (p *Provider) authorize(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	redirect, err := url.Parse(query.Get("redirect_uri"))
	if err != nil || p.Callback != "" && redirect.String() != p.Callback || query.Get("client_id") != ClientID || query.Get("code_challenge_method") != "S256" {
		http.Error(w, "this client is not known: "+r.URL.RawQuery, http.StatusBadRequest)
		return
	}
	answer := url.Values{"state": {query.Get("state")}}
	if p.Error != "" {
		answer.Set("error", p.Error)
	} else {
		code := rand.Text()
		p.codes[code] = query
		answer.Set("code", code)
	}
	redirect.RawQuery = answer.Encode()
	http.Redirect(w, r, redirect.String(), http.StatusFound)
}

// token redeems a code for an ID token, or returns "" if the request is invalid.
func (p *Provider) token(r *http.Request) string {
	code := r.PostFormValue("code")
	query, ok := p.codes[code]
	delete(p.codes, code)
	sum := sha256.Sum256([]byte(r.PostFormValue("code_verifier")))
	if !ok || base64.RawURLEncoding.EncodeToString(sum[:]) != query.Get("code_challenge") || r.PostFormValue("redirect_uri") != query.Get("redirect_uri") {
		return ""
	}
	claims := map[string]any{
		"iss": p.URL, "aud": ClientID, "sub": "1234", "nonce": query.Get("nonce"), "iat": time.Now().Unix(), "exp": time.Now().Add(time.Minute).Unix(),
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
