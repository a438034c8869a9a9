package login

import (
	"crypto/ed25519"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/signaling/stream"
)

// TestAPassEnds a day after the log-in, however often it was traded for another.
func TestAPassEnds(t *testing.T) {
	s, _ := withDirectory(t)
	synctest.Test(t, func(t *testing.T) {
		person := plain(t, s, "boss", "of the file").Person
		for _, want := range []bool{true, true, false} {
			_, pass := s.SessionToken(person)
			time.Sleep(10 * time.Hour)
			var ok bool
			if person, ok = s.VerifySessionToken(pass); ok != want {
				t.Fatalf("at %v the pass counts: %v", time.Now(), ok)
			}
		}
	})
}

func TestANewPasswordEndsPasses(t *testing.T) {
	s, settings := withDirectory(t)
	person := plain(t, s, "boss", "of the file").Person
	_, before := s.SessionToken(person)
	boss, err := account.New("boss", "another", nil, "")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(settings.Accounts, []byte(boss.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	set(t, s, settings)
	_, after := s.SessionToken(person)
	for _, pass := range []string{before, after} {
		_, err := s.Identify(t.Context(), pass)
		if _, ok := s.VerifySessionToken(pass); ok || err == nil {
			t.Errorf("a pass of the old password counts: as a session %v, as a token %v", ok, err == nil)
		}
	}
}

// TestTokensOverChanges of settings while the key server is away: known keys go on counting, a node without them lets a session be resumed,
// and the people of an issuer go with it.
func TestTokensOverChanges(t *testing.T) {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: key.Public()}}})
	}))
	defer server.Close()
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.EdDSA, Key: key}, nil)
	if err != nil {
		t.Fatal(err)
	}
	text, err := jwt.Signed(signer).Claims(map[string]any{"iss": "app", "room": "*", "sub": "*"}).Serialize()
	if err != nil {
		t.Fatal(err)
	}
	settings := config.Login{On: true, Tokens: []config.Tokens{{Issuers: []string{"app"}, Keys: server.URL}, {Issuers: []string{"other"}, Keys: server.URL + "/other"}}}
	node := func() *Service {
		s := New("example.org", make([]byte, 32), slog.New(slog.DiscardHandler))
		set(t, s, settings)
		return s
	}
	s := node()
	person, err := s.Identify(t.Context(), text)
	if err != nil || !s.Rights(person, "room").Enter {
		t.Fatalf("%s does not get in: %v", person, err)
	}
	server.Close()
	set(t, s, settings)
	if _, err := s.Identify(t.Context(), text); err != nil {
		t.Errorf("after the settings were read again: %v", err)
	}
	for _, resumes := range []bool{true, false} {
		v := node().Begin("ANONYMOUS", stream.Visitor{Token: text, Resumes: resumes}).Next(t.Context(), nil)
		if v.Done != resumes || v.Late != resumes || v.Person != "" {
			t.Errorf("at a node without the key, resumes %v: %+v", resumes, v)
		}
	}
	settings.Tokens = settings.Tokens[1:]
	if set(t, s, settings); s.Rights(person, "room").Enter {
		t.Error("the issuer is gone, and its people are not")
	}
}
