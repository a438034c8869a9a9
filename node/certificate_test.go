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
	"github.com/atoll-mesh/atoll/node/web/listeners"
	"github.com/atoll-mesh/atoll/tools/fake/pebble"
	"github.com/atoll-mesh/atoll/tools/freeport"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

// servedCertificate returns the certificate that a node presents for the domain.
func servedCertificate(t *testing.T, n *Node) *x509.Certificate {
	t.Helper()
	conn, err := tls.Dial("tcp", n.listeners.Addr(listeners.HTTPS).String(), &tls.Config{ServerName: "meet.example.org", InsecureSkipVerify: true})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	return conn.ConnectionState().PeerCertificates[0]
}

// In a cluster of three nodes, only the second orders certificates and only the third serves the dns-01 challenge. Two further nodes without DNS
// are validated by http-01 and tls-alpn-01.
func TestCertificates(t *testing.T) {
	if testing.Short() {
		t.Skip("takes ten seconds")
	}
	resolver, httpAddr, httpsAddr := freeport.Get(t), freeport.Get(t), freeport.Get(t)
	port := func(address string) int { return int(netip.MustParseAddrPort(address).Port()) }
	wild := pebble.Start(t, pebble.Config{HTTP: port(httpAddr), TLS: port(httpsAddr), Resolver: resolver})
	// On the port of the other challenge type, each CA finds a node that does not know its challenge.
	key, keyFile := make([]byte, 32), filepath.Join(t.TempDir(), "eab-key")
	testfile.Write(t, keyFile, base64.StdEncoding.EncodeToString(key))
	byFile := pebble.Start(t, pebble.Config{HTTP: port(httpAddr), TLS: port(httpsAddr), Resolver: pebble.Resolver(t), Bindings: map[string][]byte{"kid": key}})
	byTLS := pebble.Start(t, pebble.Config{HTTP: port(httpAddr), TLS: port(httpsAddr), Resolver: pebble.Resolver(t)})
	secret := testfile.Temp(t, "secret", identity.NewSecret().Reveal())
	run := func(more ...string) *Node {
		return startUnnamedNode(t, append([]string{"--https", "127.0.0.1:0", "--turn", "off"}, more...)...)
	}
	data := t.TempDir()
	single := run("--http", httpAddr, "--domain", "meet.example.org", "--acme", byFile.URL, "--data", data,
		"--acme-eab-id", "kid", "--acme-eab-key-file", keyFile, "--acme-ca-file", byFile.Root, "--acme-email", "ann@example.org", "--acme-profile", "default")
	other := run("--http", "off", "--https", httpsAddr, "--turn", "127.0.0.1:0", "--domain", "meet.example.org")
	withACME := other.cfg
	withACME.ACME = byTLS.URL
	if err := other.apply(&withACME); err != nil {
		t.Fatal(err)
	}
	first := run("--http", "off", "--domain", "meet.example.org", "--secret-file", secret)
	more := []string{"--http", "off", "--secret-file", secret, "--join", first.mesh.Addr().String()}
	records := testfile.Temp(t, "zone", "@ MX 10 mail.example.org.\r\n_acme-challenge CNAME elsewhere.example.\r\n")
	third := run(append(more, "--dns", resolver)...)
	second := run(append(more, "--acme", wild.URL, "--records", records)...) // it starts last, so that it knows of the DNS node when it orders
	if c := servedCertificate(t, single); c.Issuer.String() != c.Subject.String() {
		t.Errorf("before the first order the issuer is %v, want self-signed", c.Issuer)
	}
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	for _, n := range []*Node{single, other} {
		eventually(ctx, t, "the domain", func() bool { return slices.Equal(servedCertificate(t, n).DNSNames, []string{"meet.example.org"}) })
	}
	if sent := strings.Join(byFile.Payloads(), ""); !strings.Contains(sent, "mailto:ann@example.org") || !strings.Contains(sent, `"profile":"default"`) {
		t.Errorf("the CA received no contact or no profile: %s", sent)
	}
	before := servedCertificate(t, single)
	if err := single.Stop(ctx); err != nil {
		t.Error(err)
	}
	if again := run("--http", "off", "--data", data, "--domain", "meet.example.org"); !servedCertificate(t, again).Equal(before) {
		t.Error("a restart loses the certificate")
	}
	wildcard := func(n *Node) func() bool {
		return func() bool { return servedCertificate(t, n).VerifyHostname("node.meet.example.org") == nil }
	}
	for _, n := range []*Node{first, second, third} {
		eventually(ctx, t, "a wildcard", wildcard(n))
	}
	eventually(ctx, t, "a wildcard at a new node", wildcard(run(more...)))
	mail := func(want string) func() bool { // queries a node without a records file
		return func() bool {
			reply, _, err := new(dns.Client).ExchangeContext(ctx, new(dns.Msg).SetQuestion("meet.example.org.", dns.TypeMX), resolver)
			return err == nil && len(reply.Answer) == 1 && reply.Answer[0].(*dns.MX).Mx == want
		}
	}
	eventually(ctx, t, "the operator's record", mail("mail.example.org."))
	for _, text := range []string{"@ MX mail", "@ MX 10 post.example.org."} { // an invalid file changes nothing
		testfile.Write(t, records, text)
		if err := os.Chtimes(records, time.Time{}, time.Now().Add(-time.Hour)); err != nil { // like a restored backup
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
	for _, a := range []*pebble.Authority{wild, byFile, byTLS} {
		if orders := a.Orders.Load(); orders > 2 { // the other challenge type may be tried first, and fail
			t.Errorf("%d orders", orders)
		}
	}
}
