package node

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/internal/listeners"
	"github.com/atoll-mesh/atoll/tools/authority"
	"github.com/atoll-mesh/atoll/tools/freeport"
)

// shownBy returns the certificate that HTTPS of a node shows to who comes by the domain.
func shownBy(t *testing.T, n *Node) *x509.Certificate {
	t.Helper()
	conn, err := tls.Dial("tcp", n.listeners.Addr(listeners.HTTPS).String(), &tls.Config{ServerName: "meet.example.org", InsecureSkipVerify: true})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	return conn.ConnectionState().PeerCertificates[0]
}

// TestCertificates runs three nodes, of which the second one alone orders certificates and the third one alone is asked for the challenge, and
// beside them two nodes without DNS: at one the authority asks for a file, at the other for a certificate.
func TestCertificates(t *testing.T) {
	if testing.Short() {
		t.Skip("it waits for most of its ten seconds")
	}
	resolver, clear, secure := freeport.Get(t), freeport.Get(t), freeport.Get(t)
	port := func(address string) int { return int(netip.MustParseAddrPort(address).Port()) }
	wild := authority.Start(t, authority.Config{HTTP: port(clear), TLS: port(secure), Resolver: resolver})
	// Each finds at the other port a node that knows nothing of its challenge.
	key, keyFile := make([]byte, 32), filepath.Join(t.TempDir(), "eab-key")
	if err := os.WriteFile(keyFile, []byte(base64.StdEncoding.EncodeToString(key)), 0o600); err != nil {
		t.Fatal(err)
	}
	byFile := authority.Start(t, authority.Config{HTTP: port(clear), TLS: port(secure), Resolver: authority.Resolver(t), Bindings: map[string][]byte{"kid": key}})
	byTLS := authority.Start(t, authority.Config{HTTP: port(clear), TLS: port(secure), Resolver: authority.Resolver(t)})
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte(identity.NewSecret().Reveal()), 0o600); err != nil {
		t.Fatal(err)
	}
	run := func(more ...string) *Node {
		return startPlain(t, append([]string{"--https", "127.0.0.1:0", "--turn", "off"}, more...)...)
	}
	data := t.TempDir()
	single := run("--http", clear, "--domain", "meet.example.org", "--acme", byFile.URL, "--data", data,
		"--acme-eab-id", "kid", "--acme-eab-key-file", keyFile, "--acme-ca-file", byFile.Root, "--acme-email", "ann@example.org", "--acme-profile", "default")
	other := run("--http", "off", "--https", secure, "--turn", "127.0.0.1:0", "--domain", "meet.example.org", "--acme", byTLS.URL)
	first := run("--http", "off", "--domain", "meet.example.org", "--secret-file", secret)
	more := []string{"--http", "off", "--secret-file", secret, "--join", first.mesh.Addr().String()}
	records := filepath.Join(t.TempDir(), "zone")
	if err := os.WriteFile(records, []byte("@ MX 10 mail.example.org.\r\n_acme-challenge CNAME elsewhere.example.\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	third := run(append(more, "--dns", resolver)...)
	second := run(append(more, "--acme", wild.URL, "--records", records)...) // it orders: the last one, so that it knows of DNS
	if c := shownBy(t, single); c.Issuer.String() != c.Subject.String() {
		t.Errorf("before there is a certificate it shows one of %v", c.Issuer)
	}
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	for _, n := range []*Node{single, other} {
		eventually(ctx, t, "the domain", func() bool { return slices.Equal(shownBy(t, n).DNSNames, []string{"meet.example.org"}) })
	}
	if sent := strings.Join(byFile.Payloads(), ""); !strings.Contains(sent, "mailto:ann@example.org") || !strings.Contains(sent, `"profile":"default"`) {
		t.Errorf("the authority was told no contact or no profile: %s", sent)
	}
	before := shownBy(t, single)
	if err := single.Stop(ctx); err != nil {
		t.Error(err)
	}
	if again := run("--http", "off", "--data", data, "--domain", "meet.example.org"); !shownBy(t, again).Equal(before) {
		t.Error("a start loses the certificate")
	}
	wildcard := func(n *Node) func() bool {
		return func() bool { return shownBy(t, n).VerifyHostname("node.meet.example.org") == nil }
	}
	for _, n := range []*Node{first, second, third} {
		eventually(ctx, t, "a wildcard", wildcard(n))
	}
	eventually(ctx, t, "a wildcard of a newcomer", wildcard(run(more...)))
	mail := func(want string) func() bool { // asked of a node that has no file
		return func() bool {
			reply, _, err := new(dns.Client).ExchangeContext(ctx, new(dns.Msg).SetQuestion("meet.example.org.", dns.TypeMX), resolver)
			return err == nil && len(reply.Answer) == 1 && reply.Answer[0].(*dns.MX).Mx == want
		}
	}
	eventually(ctx, t, "a record of the organisation", mail("mail.example.org."))
	for _, text := range []string{"@ MX mail", "@ MX 10 post.example.org."} { // what is wrong changes nothing
		if err := os.WriteFile(records, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(records, time.Time{}, time.Now().Add(-time.Hour)); err != nil { // as a copy that is put back
			t.Fatal(err)
		}
		if err := second.records.Load(); (err == nil) != (text != "@ MX mail") || (second.records.Problem() == "") != (err == nil) {
			t.Errorf("%s: %v, %q", text, err, second.records.Problem())
		}
	}
	second.store.Broadcast(ctx)
	if !mail("post.example.org.")() {
		t.Error("a record that was changed is not in effect")
	}
	for _, a := range []*authority.Authority{wild, byFile, byTLS} {
		if orders := a.Orders.Load(); orders > 2 { // the other kind of challenge may be tried first, in vain
			t.Errorf("%d orders", orders)
		}
	}
}
