//go:build lab && long && linux

package lab_test

import (
	"context"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/atoll-mesh/atoll/tools/fake/pebble"
	"github.com/atoll-mesh/atoll/tools/lab"
)

// delegatingResolver is the resolver of a client near a node. It queries the servers to which the manual's page delegates the domain.
type delegatingResolver struct {
	from    *lab.Namespace
	servers []string
	near    string
}

// newDelegatingResolver reads the page's delegation records.
func newDelegatingResolver(t *testing.T, page string, from *lab.Namespace, near string) delegatingResolver {
	t.Helper()
	_, records, _ := strings.Cut(page, "```zone\n")
	records, _, _ = strings.Cut(records, "```")
	d := delegatingResolver{from: from, near: near}
	at := map[string]string{}
	zone := dns.NewZoneParser(strings.NewReader(records), "", "")
	for record, ok := zone.Next(); ok; record, ok = zone.Next() {
		switch r := record.(type) {
		case *dns.NS:
			d.servers = append(d.servers, r.Ns)
		case *dns.A:
			at[r.Hdr.Name] = r.A.String()
		}
	}
	for k, name := range d.servers {
		d.servers[k] = at[name]
	}
	if zone.Err() != nil || len(d.servers) < 2 || slices.Contains(d.servers, "") {
		t.Fatalf("the page delegates the domain to %q: %v", d.servers, zone.Err())
	}
	return d
}

// ServeDNS forwards the first response from those servers.
func (d delegatingResolver) ServeDNS(w dns.ResponseWriter, question *dns.Msg) {
	reply := new(dns.Msg).SetRcode(question, dns.RcodeServerFailure)
	if name := question.Question[0].Name; !dns.IsSubDomain(zoneName+".", strings.ToLower(name)) {
		_ = w.WriteMsg(reply)
		return
	}
	for _, server := range d.servers {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		conn, err := d.from.Dial(ctx, "tcp", server+":53")
		if err == nil {
			answer, _, err := new(dns.Client).ExchangeWithConn(question, &dns.Conn{Conn: conn})
			_ = conn.Close()
			if err == nil {
				reply = answer
				cancel()
				break
			}
		}
		cancel()
	}
	if near := slices.IndexFunc(reply.Answer, func(r dns.RR) bool { a, ok := r.(*dns.A); return ok && a.A.String() == d.near }); near >= 0 {
		reply.Answer = reply.Answer[near : near+1]
	}
	reply.RecursionAvailable = true
	_ = w.WriteMsg(reply)
}

// forwardPort lets a host reach a loopback server of this process at the same address.
func forwardPort(t *testing.T, host *lab.Namespace, address string) {
	t.Helper()
	listener, err := host.Listen(address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			server, err := net.Dial("tcp", address)
			if err != nil {
				_ = conn.Close()
				continue
			}
			for _, direction := range [][2]net.Conn{{conn, server}, {server, conn}} {
				go func() {
					_, _ = io.Copy(direction[0], direction[1])
					_ = direction[0].Close()
				}()
			}
		}
	}()
}

// startACME runs a stand-in for Let's Encrypt that the hosts reach and trust, and that resolves names through the delegation.
func startACME(t *testing.T, hosts map[string]*lab.Namespace, resolver delegatingResolver) (url string) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	go func() { _ = (&dns.Server{Listener: listener, Handler: resolver}).ActivateAndServe() }()
	a := pebble.Start(t, pebble.Config{Resolver: listener.Addr().String(), Lifetime: 90 * 24 * time.Hour})
	for _, host := range hosts {
		forwardPort(t, host, strings.Split(a.URL, "/")[2])
	}
	roots, err := os.ReadFile(a.Root)
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "roots.pem")
	if err := os.WriteFile(file, append(roots, a.Issuer...), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("SSL_CERT_FILE", file)
	return a.URL
}
