package login

import (
	"log/slog"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/xdg-go/scram"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/signaling/stream"
	"github.com/atoll-mesh/atoll/tools/fake/ldap"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

var secureClient = stream.Visitor{Network: netip.MustParsePrefix("192.0.2.1/32"), Secure: true}

// plain logs in with SASL PLAIN.
func plain(t *testing.T, s *Service, name, password string) stream.Verdict {
	t.Helper()
	exchange := s.Begin("PLAIN", secureClient)
	if exchange == nil {
		t.Fatal("PLAIN is not offered")
	}
	return exchange.Next(t.Context(), []byte("\x00"+name+"\x00"+password))
}

// withDirectory returns a service with the account boss, and an LDAP server that has anna and boss.
func withDirectory(t *testing.T) (*Service, config.Login) {
	t.Helper()
	const base = "dc=example,dc=org"
	groups := make([]string, 200)
	for i := range groups {
		groups[i] = "cn=one of very many groups,ou=" + strings.Repeat("x", i) + "," + base
	}
	server := ldap.Start(t,
		ldap.Entry{DN: "uid=anna," + base, Attributes: map[string][]string{"uid": {"anna"}, "userPassword": {"a"}, "memberOf": append(groups, "cn=Teachers,"+base)}},
		ldap.Entry{DN: "uid=boss," + base, Attributes: map[string][]string{"uid": {"boss"}, "userPassword": {"b"}}},
	)
	server.Anonymous.Store(true)
	folder := t.TempDir()
	ca, accounts := filepath.Join(folder, "ca"), filepath.Join(folder, "accounts")
	boss, err := account.New("boss", "of the file", []string{"admins"}, "")
	if err != nil {
		t.Fatal(err)
	}
	for path, text := range map[string]string{ca: string(server.Certificate), accounts: boss.String()} {
		testfile.Write(t, path, text)
	}
	settings := config.Login{On: true, Accounts: accounts, Rules: rights.Rules{{Moderate: []string{"teachers"}}}, Directory: &config.Directory{
		Servers: []string{server.URL}, StartTLS: true, CAFile: ca, Base: base, Filter: "(uid={name})", GroupBase: base, GroupFilter: "(member={dn})",
	}}
	s := New("example.org", identity.NewKeyring(identity.Secret{}), slog.New(slog.DiscardHandler))
	set(t, s, settings)
	return s, settings
}

func TestAccountsFileThenLDAP(t *testing.T) {
	s, settings := withDirectory(t)
	if got := s.Mechanisms(secureClient); !slices.Equal(got, []string{"PLAIN"}) {
		t.Errorf("offers %q", got)
	}
	if got := s.Mechanisms(stream.Visitor{}); len(got) > 0 {
		t.Errorf("offers %q on an unencrypted connection", got)
	}
	for _, c := range []struct{ name, password, method string }{
		{"boss", "of the file", "account"}, {"boss", "b", "directory"}, {"anna", "a", "directory"}, {"anna", "b", ""}, {"anna", "", ""}, {"carl", "a", ""},
	} {
		v := plain(t, s, c.name, c.password)
		p, err := rights.Parse(v.Person)
		if c.method == "" && v.Refused != "not-authorized" || c.method != "" && (!v.Done || err != nil || p.Method != c.method) {
			t.Errorf("%s, %s: %+v, want %q", c.name, c.password, v, c.method)
		}
	}

	anna := plain(t, s, "anna", "a").Person
	if !s.Rights(anna, "room").Host {
		t.Error("the group that a rule names is lost among others")
	}
	_, session := s.SessionToken(anna)
	back, ok := s.VerifySessionToken(session)
	withoutProof, _, _ := strings.Cut(back, `,"proof"`)
	if !ok || withoutProof+"}" != anna || len(session) > 4<<10 {
		t.Errorf("a session token of %d bytes is for %s", len(session), back)
	}
	settings.Directory = nil
	set(t, s, settings)
	if _, ok := s.VerifySessionToken(session); ok {
		t.Error("an LDAP user's session outlives the directory's removal")
	}
}

func TestLDAPOutage(t *testing.T) {
	s, settings := withDirectory(t)
	down := *settings.Directory
	down.Servers = []string{"ldap://127.0.0.1:1"}
	settings.Directory = &down
	set(t, s, settings)
	for range 10 {
		if v := plain(t, s, "anna", "a"); v.Refused != "temporary-auth-failure" || !strings.Contains(v.Text, "does not answer") {
			t.Fatalf("%+v", v)
		}
	}
	if v := plain(t, s, "boss", "of the file"); !v.Done {
		t.Errorf("an account of the file: %+v", v)
	}
}

func TestLDAPLoginsAreThrottled(t *testing.T) {
	s, _ := withDirectory(t)
	for _, name := range []string{"anna", "ANNA", " anna", "Anna", "AnnA", "anNA", "anna ", "annA", "aNNa", "ANNa"} {
		if v := plain(t, s, name, "wrong"); v.Refused != "not-authorized" {
			t.Fatalf("%s: %+v", name, v)
		}
	}
	if v := plain(t, s, "aNna", "a"); v.Refused != "temporary-auth-failure" || !strings.Contains(v.Text, "too many attempts") {
		t.Errorf("after ten guesses: %+v", v)
	}
	if v := plain(t, s, "boss", "b"); !v.Done {
		t.Errorf("somebody else: %+v", v)
	}
}

// Wrong passwords for the accounts file are throttled even if LDAP has the same name or is down.
func TestAccountLoginsAreThrottledBesideLDAP(t *testing.T) {
	for _, down := range []bool{false, true} {
		s, settings := withDirectory(t)
		if down {
			settings.Directory.Servers = []string{"ldap://127.0.0.1:1"}
			set(t, s, settings)
		}
		for range 12 {
			plain(t, s, "boss", "wrong")
		}
		if v := plain(t, s, "boss", "of the file"); !strings.Contains(v.Text, "too many attempts") {
			t.Errorf("directory down %v, after twelve guesses: %+v", down, v)
		}
	}
}

// Exchanges that all begin before the first one fails get no more attempts than sequential ones. Right passwords are
// not counted.
func TestConcurrentLoginsAreThrottled(t *testing.T) {
	for password, want := range map[string]int{"wrong": 10, "of the file": 50} {
		s, settings := withDirectory(t)
		settings.Directory = nil
		set(t, s, settings)
		client, err := scram.SHA256.NewClient("boss", password, "")
		if err != nil {
			t.Fatal(err)
		}
		proofs := map[stream.Exchange]string{}
		for range 50 {
			conversation, exchange := client.NewConversation(), s.Begin("SCRAM-SHA-256", secureClient)
			first, _ := conversation.Step("")
			if proofs[exchange], err = conversation.Step(string(exchange.Next(t.Context(), []byte(first)).Data)); err != nil {
				t.Fatal(err)
			}
		}
		verified := 0
		for exchange, proof := range proofs {
			if v := exchange.Next(t.Context(), []byte(proof)); v.Refused != "temporary-auth-failure" {
				verified++
			}
		}
		if verified != want {
			t.Errorf("%s: %d verified, want %d", password, verified, want)
		}
	}
}

func set(t *testing.T, s *Service, settings config.Login) {
	t.Helper()
	if err := s.Set(settings); err != nil {
		t.Fatal(err)
	}
}
