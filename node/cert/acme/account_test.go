package acme

import (
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/lww"
	"github.com/atoll-mesh/atoll/node/cert/acme/issuance"
	"github.com/atoll-mesh/atoll/tools/fake/pebble"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

func requests(a *pebble.Authority, containing string) int {
	return len(slices.DeleteFunc(a.Payloads(), func(payload string) bool { return !strings.Contains(payload, containing) }))
}

func TestExternalAccountBinding(t *testing.T) {
	key, other := []byte(strings.Repeat("\xfb\xff", 16)), []byte(strings.Repeat("o", 32))
	w := &sharedStore{entries: lww.Map{}}
	clear, secure := serve(t, service(w, "b", ""), true, true)
	a := pebble.Start(t, pebble.Config{
		HTTP: clear, TLS: secure, Resolver: pebble.Resolver(t), Bindings: map[string][]byte{"first": key, "second": other}, Profile: "shortlived",
	})
	var log strings.Builder
	for _, step := range []struct {
		name           string
		binding        Binding
		email, profile string
		remedy         string // "" if the order succeeds
		bindings       int    // sent to the CA so far
	}{
		{name: "without a binding", remedy: "create an account on the CA's site"},
		{name: "a wrong key", binding: Binding{"first", other}, remedy: "compare --acme-eab-id", bindings: 1},
		{name: "an unknown identifier", binding: Binding{"third", key}, remedy: "compare --acme-eab-id", bindings: 2},
		{name: "an unknown profile", binding: Binding{"first", key}, profile: "classic", remedy: "--acme-profile", bindings: 2},
		{name: "right", binding: Binding{"first", key}, email: "ann@example.org", profile: "shortlived", bindings: 3},
		{name: "a renewal, with a new contact", binding: Binding{"first", key}, email: "bob@example.org", bindings: 3},
		{name: "a node without the binding", email: "bob@example.org", bindings: 3},
		{name: "another external account", binding: Binding{"second", other}, bindings: 4},
	} {
		s := service(w, "a", a.URL)
		s.cfg.Binding, s.cfg.Email, s.cfg.Profile, s.cfg.Log = step.binding, step.email, step.profile, slog.New(slog.NewTextHandler(&log, nil))
		last := order(t, s, domain)
		if (last.Failures == 0) != (step.remedy == "") || !strings.Contains(last.Remedy(), step.remedy) {
			t.Fatalf("%s: %+v: %s", step.name, last, last.Remedy())
		}
		if got := requests(a, "externalAccountBinding"); got != step.bindings {
			t.Fatalf("%s: %d bindings were sent, want %d", step.name, got, step.bindings)
		}
		if last.Failures > 0 && !slices.Equal(last.CAA, []string{pebble.CAAIdentity}) {
			t.Errorf("%s: the CA's CAA identities are %q", step.name, last.CAA)
		}
	}
	for _, once := range []string{`"mailto:ann@example.org"`, `"mailto:bob@example.org"`, `"profile":"shortlived"`} {
		if got := requests(a, once); got != 1 {
			t.Errorf("%s was sent %d times", once, got)
		}
	}
	shared, err := json.Marshal(w.entries)
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(log.String(), "does not accept") {
		t.Errorf("the new contact is refused: %s", &log)
	}
	for _, encoding := range []*base64.Encoding{base64.RawURLEncoding, base64.RawStdEncoding} {
		if strings.Contains(log.String()+string(shared), encoding.EncodeToString(key)) {
			t.Error("the HMAC key is in the log or in the store")
		}
	}
}

// The system does not trust the directory's root, and later the CA has lost the account.
func TestPrivateCA(t *testing.T) {
	system := http.DefaultTransport
	w := &sharedStore{entries: lww.Map{}}
	clear, secure := serve(t, service(w, "b", ""), true, true)
	a := pebble.Start(t, pebble.Config{HTTP: clear, TLS: secure, Resolver: pebble.Resolver(t)})
	http.DefaultTransport = system
	s := service(w, "a", a.URL)
	if last := order(t, s, domain); last.Problem != issuance.CAUntrusted || !strings.Contains(last.Remedy(), "--acme-ca-file") {
		t.Errorf("%+v: %s", last, last.Remedy())
	}
	root := testfile.Read(t, a.Root)
	s.cfg.Roots = x509.NewCertPool()
	s.cfg.Roots.AppendCertsFromPEM(root)
	if last := order(t, s, domain); last.Failures != 0 {
		t.Fatalf("%+v", last)
	}
	s.write(accountEntry, storedAccount{Directory: a.URL, Key: s.State().Current.Key})
	if last := order(t, s, domain); last.Failures != 0 {
		t.Errorf("with an account that the CA does not know: %+v", last)
	}
}

// The domain can be validated only by DNS, and the other names only by other means. No challenge may fail.
func TestWildcardWithOtherNames(t *testing.T) {
	w := &sharedStore{entries: lww.Map{}}
	answering := service(w, "b", "")
	clear, secure := serve(t, answering, true, true)
	a := pebble.Start(t, pebble.Config{HTTP: clear, TLS: secure, Resolver: txt(t, answering)})
	names := []string{domain, "*." + domain, "eu.example.org"}
	if last := order(t, service(w, "a", a.URL), names...); last.Failures != 0 || a.Orders.Load() != 1 {
		t.Fatalf("%+v after %d orders", last, a.Orders.Load())
	}
	if got := answering.Certificate().Leaf.DNSNames; !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(names))) {
		t.Errorf("the certificate is for %q", got)
	}
}
