//go:build load

package load_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/atoll-mesh/atoll/tools/fake/pebble"
	"github.com/atoll-mesh/atoll/tools/freeport"
	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/participant"
)

const certDomain = "meet.example.org"

// site is one of three nodes that order certificates.
type site struct {
	*load.Process
	http, https, dns string
	dead             bool
}

// TestRenewal has three nodes obtain and renew a wildcard certificate during a call, and kills the ordering node, both
// between two orders and during one. It takes six minutes.
func TestRenewal(t *testing.T) {
	for name, c := range map[string]struct {
		lifetime time.Duration // of a certificate, which is renewed after half of it
		amid     bool
	}{"between orders": {40 * time.Second, false}, "amid an order": {225 * time.Second, true}} {
		t.Run(name, func(t *testing.T) { renewal(t, c.lifetime, c.amid) })
	}
}

func renewal(t *testing.T, lifetime time.Duration, amid bool) {
	ctx, cancel := context.WithTimeout(t.Context(), 8*time.Minute)
	defer cancel()
	var sites []*site
	var mu sync.Mutex
	a := pebble.Start(t, pebble.Config{Lifetime: lifetime, Resolver: resolver(t, func() []string {
		mu.Lock()
		defer mu.Unlock()
		var all []string
		for _, s := range sites {
			if !s.dead {
				all = append(all, s.dns)
			}
		}
		return all
	})})
	t.Setenv("SSL_CERT_FILE", a.Root) // for the nodes
	began := time.Now()
	started := startSites(ctx, t, a.URL)
	mu.Lock()
	sites = started
	mu.Unlock()
	first := awaitNew(ctx, t, sites, nil)
	t.Logf("all three have a wildcard %v after the first start", time.Since(began).Round(100*time.Millisecond))
	if elapsed := time.Since(began); elapsed > time.Minute {
		t.Errorf("it took %v", elapsed)
	}
	mu.Lock()
	slices.SortStableFunc(sites, func(a, b *site) int { return b.orders() - a.orders() }) // the node that ordered the first certificate orders the next
	mu.Unlock()

	talk, hang := context.WithCancel(ctx)
	defer hang()
	var talking sync.WaitGroup
	heard := []*load.Receiver{load.NewReceiver(), load.NewReceiver()}
	for k, s := range sites[1:] {
		ssrc := uint32(1000 * (k + 1))
		p, err := participant.Join(ctx, participant.Config{
			URL: "ws://" + s.http + "/xmpp-websocket", Domain: certDomain, Room: "renewal", Name: fmt.Sprint(k),
			SSRCs: participant.SSRCs{Audio: ssrc, Video: []uint32{ssrc + 1}, RTX: []uint32{ssrc + 2}}, OnRTP: heard[k].RTP,
		})
		if err != nil {
			t.Fatal(err)
		}
		defer p.Leave()
		defer func() {
			if err := p.Err(); err != nil {
				t.Errorf("a participant: %v", err)
			}
		}()
		talking.Go(func() {
			if p.AwaitMedia(talk) == nil {
				_ = load.Publish(talk, load.NewPublisher(ssrc, ssrc+1, 1), p.Transport(), nil, func(time.Time) {})
			}
		})
	}

	orders := a.Orders.Load()
	if !amid {
		second := awaitNew(ctx, t, sites, first)
		t.Logf("renewed %v before the previous certificate expired", time.Until(first.NotAfter).Round(time.Second))
		first, orders = second, a.Orders.Load()
	}
	for amid && a.Orders.Load() == orders {
		pause(t, time.Millisecond)
	}
	mu.Lock()
	sites[0].dead = true
	mu.Unlock()
	if err := syscall.Kill(sites[0].PID(), syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	<-sites[0].Ended()
	awaitNew(ctx, t, sites[1:], first)
	if again := a.Orders.Load() - orders; amid != (again > 1) {
		t.Errorf("%d orders", again)
	}
	t.Logf("renewed by another node %v before the previous certificate expired, after %d orders", time.Until(first.NotAfter).Round(time.Second), a.Orders.Load()-orders)
	if time.Now().After(first.NotAfter) {
		t.Error("the certificate had expired")
	}
	before := []int64{heard[0].Tally().Packets, heard[1].Tally().Packets}
	pause(t, time.Second)
	for k, h := range heard {
		if now := h.Tally(); now.Packets < before[k]+50 {
			t.Errorf("participant %d has received %+v, and %d packets a second earlier", k, now, before[k])
		}
	}
	hang()
	talking.Wait()
}

// orders is how many certificates the node has begun to order.
func (s *site) orders() int { return strings.Count(s.Log(), "ordering a certificate") }

func startSites(ctx context.Context, t *testing.T, url string) (all []*site) {
	t.Helper()
	secret, err := exec.CommandContext(ctx, binary(t), "secret").Output()
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(file, secret, 0o600); err != nil {
		t.Fatal(err)
	}
	var join []string
	for k := range 3 {
		s := &site{http: freeport.Get(t), https: freeport.Get(t), dns: freeport.Get(t)}
		mesh := freeport.Get(t)
		s.Process, err = load.Spawn(fmt.Sprint("node ", k), nil, append([]string{
			binary(t), "run", "--http", s.http, "--https", s.https, "--dns", s.dns, "--media", "127.0.0.1:0", "--mesh", mesh, "--turn", "off", "--admin", "off",
			"--data", t.TempDir(), "--domain", certDomain, "--secret-file", file, "--acme", url, "--log", "info",
		}, join...)...)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if err := s.Stop(); err != nil {
				t.Error(err)
			}
			if t.Failed() {
				t.Logf("log of node %d:\n%s", k, s.Log())
			}
		})
		if all = append(all, s); k == 0 {
			join = []string{"--join", mesh}
		}
	}
	return all
}

// awaitNew waits until all nodes present the same wildcard certificate, other than before.
func awaitNew(ctx context.Context, t *testing.T, sites []*site, before *x509.Certificate) *x509.Certificate {
	t.Helper()
	for {
		var shown []*x509.Certificate
		for _, s := range sites {
			dialer := tls.Dialer{Config: &tls.Config{ServerName: certDomain, InsecureSkipVerify: true}}
			conn, err := dialer.DialContext(ctx, "tcp", s.https)
			if err != nil {
				continue
			}
			one := conn.(*tls.Conn).ConnectionState().PeerCertificates[0]
			_ = conn.Close()
			if one.VerifyHostname("node."+certDomain) == nil && one.Issuer.String() != one.Subject.String() && (before == nil || !one.Equal(before)) {
				shown = append(shown, one)
			}
		}
		if len(shown) == len(sites) && !slices.ContainsFunc(shown, func(c *x509.Certificate) bool { return !c.Equal(shown[0]) }) {
			return shown[0]
		}
		select {
		case <-time.After(100 * time.Millisecond):
		case <-ctx.Done():
			t.Fatalf("%d of %d nodes have a new certificate", len(shown), len(sites))
		}
	}
}

// resolver runs a resolver that queries the domain's name servers in turn, and returns its address.
func resolver(t *testing.T, servers func() []string) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var turn atomic.Int32
	server := &dns.Server{Listener: listener, Handler: dns.HandlerFunc(func(w dns.ResponseWriter, query *dns.Msg) {
		all := servers()
		if len(all) == 0 || !strings.HasSuffix(query.Question[0].Name, certDomain+".") {
			_ = w.WriteMsg(new(dns.Msg).SetRcode(query, dns.RcodeServerFailure))
			return
		}

		client := dns.Client{Net: "tcp"}
		reply, _, err := client.Exchange(query, all[int(turn.Add(1))%len(all)])
		if err != nil {
			reply = new(dns.Msg).SetRcode(query, dns.RcodeServerFailure)
		}
		_ = w.WriteMsg(reply)
	})}
	go func() { _ = server.ActivateAndServe() }()
	t.Cleanup(func() { _ = listener.Close() })
	return listener.Addr().String()
}
