package keys

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"log/slog"
	"math/big"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-jose/go-jose/v4"

	"github.com/atoll-mesh/atoll/node/login/token"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

func newKey(t *testing.T) *ecdsa.PrivateKey {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

func publicPEM(t *testing.T, key any) []byte {
	t.Helper()
	der, err := x509.MarshalPKIXPublicKey(key)
	if err != nil {
		t.Fatal(err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der})
}

func setOf(t *testing.T, keys ...jose.JSONWebKey) []byte {
	t.Helper()
	text, err := json.Marshal(jose.JSONWebKeySet{Keys: keys})
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func TestKeyFiles(t *testing.T) {
	key := newKey(t)
	der, err := x509.MarshalECPrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	weak := &rsa.PublicKey{N: new(big.Int).SetBit(big.NewInt(1), 1023, 1), E: 65537}
	for _, c := range []struct {
		name, text string
		keys       int
		err        string
	}{
		{"PEM", "\ufeffhere it is\r\n" + strings.ReplaceAll(string(publicPEM(t, &key.PublicKey)), "\n", "\r\n"), 1, ""},
		{"two", string(publicPEM(t, &key.PublicKey)) + string(publicPEM(t, &newKey(t).PublicKey)), 2, ""},
		{"a set", string(setOf(t, jose.JSONWebKey{KeyID: "a", Key: &key.PublicKey}, jose.JSONWebKey{KeyID: "b", Key: &key.PublicKey, Use: "enc"})), 1, ""},
		{"one JWK", `{"kty":"EC","crv":"P-256","x":"MKBCTNIcKUSDii11ySs3526iDZ8AiTo7Tu6KPAqv7D4","y":"4Etl6SRW2YiLUrN5vfvVHuhp7x8PxltmWWlbbM4IFyM"}`, 1, ""},
		{"a secret in a set", `{"keys":[{"kty":"oct","k":"AAAA"}]}`, 0, "no public key"},
		{"the private key", string(pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: der})), 0, "only the issuer"},
		{"a weak key", string(publicPEM(t, weak)), 0, "cannot verify tokens"},
		{"nothing", "", 0, "no key found"},
	} {
		path := testfile.Temp(t, "key", c.text)
		f, err := OpenPublic(path)
		if c.err != "" {
			if err == nil || !strings.Contains(err.Error(), c.err) || !strings.Contains(err.Error(), path) {
				t.Errorf("%s: %v, want %q", c.name, err, c.err)
			}
			continue
		}
		if got, keysErr := f.Keys(context.Background(), ""); err != nil || keysErr != nil || len(got) != c.keys {
			t.Errorf("%s: %d keys, %v", c.name, len(got), err)
		}
	}
	path := testfile.Temp(t, "secret", "\"s3cret\" \r\n")
	f, err := OpenSecret(path)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := f.Keys(context.Background(), "any"); err != nil || string(got[0].Key.(token.Secret)) != "s3cret" { //nolint:forcetypeassert // a test
		t.Errorf("%v, %v", got, err)
	}
}

// fakeKeyServer is a key server whose keys a test changes.
type fakeKeyServer struct {
	body     atomic.Pointer[[]byte] // nil while the server is down
	requests atomic.Int32
}

func (p *fakeKeyServer) RoundTrip(r *http.Request) (*http.Response, error) {
	p.requests.Add(1)
	response := p.body.Load()
	if response == nil {
		return nil, fmt.Errorf("%s does not answer", r.URL.Host)
	}
	w := httptest.NewRecorder()
	_, _ = w.Write(*response)
	return w.Result(), nil
}

func TestJWKSRotation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		old, next := newKey(t), newKey(t)
		p := &fakeKeyServer{}
		put := func(keys ...jose.JSONWebKey) { b := setOf(t, keys...); p.body.Store(&b) }
		put(jose.JSONWebKey{KeyID: "old", Key: &old.PublicKey})
		s := NewJWKSServer("https://id.example.org/jwks", slog.New(slog.DiscardHandler))
		s.client.Transport = p
		has := func(id string) bool {
			keys, err := s.Keys(t.Context(), id)
			for _, k := range keys {
				if err == nil && k.ID == id {
					return true
				}
			}
			return false
		}
		for range 100 {
			if !has("old") {
				t.Fatal("the first key is not there")
			}
		}
		if n := p.requests.Load(); n != 1 {
			t.Errorf("%d requests", n)
		}
		put(jose.JSONWebKey{KeyID: "old", Key: &old.PublicKey}, jose.JSONWebKey{KeyID: "next", Key: &next.PublicKey})
		time.Sleep(retryInterval)
		if !has("next") {
			t.Error("a new key is not accepted immediately")
		}
		for range 100 { // tokens with keys that do not exist
			has("forged")
		}
		if n := p.requests.Load(); n != 2 {
			t.Errorf("%d requests", n)
		}
		p.body.Store(nil)
		time.Sleep(2 * refreshInterval)
		if !has("next") || !has("old") {
			t.Error("cached keys are lost while the server is down")
		}
		put(jose.JSONWebKey{KeyID: "next", Key: &next.PublicKey})
		time.Sleep(retryInterval)
		has("old") // triggers a fetch
		synctest.Wait()
		if has("old") {
			t.Error("a removed key is still accepted")
		}
	})
}

func TestJitsiKeyServer(t *testing.T) {
	key := newKey(t)
	hash := sha256.Sum256([]byte("app/2026"))
	var requests atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		if r.URL.Path != "/asap/"+hex.EncodeToString(hash[:])+".pem" {
			http.NotFound(w, r)
			return
		}
		_, _ = w.Write(publicPEM(t, &key.PublicKey))
	}))
	defer server.Close()
	s := NewPEMServer(server.URL+"/asap/", slog.New(slog.DiscardHandler))
	for range 3 {
		if keys, err := s.Keys(t.Context(), "app/2026"); err != nil || len(keys) != 1 {
			t.Errorf("%v, %v", keys, err)
		}
		if keys, err := s.Keys(t.Context(), "../../etc"); err == nil || len(keys) > 0 {
			t.Errorf("a key that does not exist: %v", keys)
		}
	}
	if n := requests.Load(); n != 2 {
		t.Errorf("%d requests", n)
	}
	if _, err := s.Keys(t.Context(), ""); err == nil {
		t.Error("a token without kid has a key")
	}
	for i := range 2 * maxCachedKeys {
		_, _ = s.Keys(t.Context(), fmt.Sprint(i))
	}
	if n := len(s.cache); n > maxCachedKeys {
		t.Errorf("%d keys are cached", n)
	}
	if keys, err := s.Keys(t.Context(), "app/2026"); err != nil || len(keys) != 1 {
		t.Errorf("a known key among many: %v, %v", keys, err)
	}
	one := s.cache[server.URL+"/asap/"+hex.EncodeToString(hash[:])+".pem"]
	one.fetching = make(chan struct{})
	s.fetch(one, server.URL+"/withdrawn")
	if keys, err := s.Keys(t.Context(), "app/2026"); err == nil {
		t.Errorf("a key that the server has removed: %v", keys)
	}
}
