package login

import (
	"crypto/ed25519"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-jose/go-jose/v4"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/signaling/stream"
	"github.com/atoll-mesh/atoll/tools/testfile"
	"github.com/atoll-mesh/atoll/tools/testtoken"
)

// A session ends one day after the login, however often its token was renewed.
func TestSessionExpires(t *testing.T) {
	s, _ := withDirectory(t)
	synctest.Test(t, func(t *testing.T) {
		person := plain(t, s, "boss", "of the file").Person
		for _, want := range []bool{true, true, false} {
			_, session := s.SessionToken(person)
			time.Sleep(10 * time.Hour)
			var ok bool
			if person, ok = s.VerifySessionToken(session); ok != want {
				t.Fatalf("at %v the session token is valid: %v", time.Now(), ok)
			}
		}
	})
}

func TestNewPasswordEndsSessions(t *testing.T) {
	s, settings := withDirectory(t)
	person := plain(t, s, "boss", "of the file").Person
	_, before := s.SessionToken(person)
	boss, err := account.New("boss", "another", nil, "")
	if err != nil {
		t.Fatal(err)
	}
	testfile.Write(t, settings.Accounts, boss.String())
	set(t, s, settings)
	_, after := s.SessionToken(person)
	if after != "" || s.User(person) != nil {
		t.Error("an open connection keeps its user")
	}
	_, err = s.Identify(t.Context(), before)
	_, ok := s.VerifySessionToken(before)
	if ok || err == nil {
		t.Errorf("a session token of the old password is valid: as a session %v, as a token %v", ok, err == nil)
	}
}

// While the key server is down, cached keys survive a settings reload, and a node without them lets a stream resume.
// Removing an issuer removes its users' rights.
func TestTokensAcrossSettingsChanges(t *testing.T) {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: key.Public()}}})
	}))
	defer server.Close()
	text := testtoken.Sign(t, jose.SigningKey{Algorithm: jose.EdDSA, Key: key}, map[string]any{"iss": "app", "room": "*", "sub": "*"})
	settings := config.Login{On: true, Tokens: []config.Tokens{{Issuers: []string{"app"}, Keys: server.URL}, {Issuers: []string{"other"}, Keys: server.URL + "/other"}}}
	node := func() *Service {
		s := New("example.org", identity.NewKeyring(identity.Secret{}), slog.New(slog.DiscardHandler))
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
	set(t, s, settings)
	if s.Rights(person, "room").Enter {
		t.Error("a token holder keeps rights after the issuer's removal")
	}
}
