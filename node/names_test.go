package node

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/geo/dns/zone"
	"github.com/atoll-mesh/atoll/geo/place"
	"github.com/atoll-mesh/atoll/node/dns/namecheck"
	"github.com/atoll-mesh/atoll/node/web"
	"github.com/atoll-mesh/atoll/node/web/listeners"
)

// staticResolver returns a resolver that answers from a table.
func staticResolver(table map[string]string) namecheck.Resolver {
	return func(_ context.Context, _, host string) ([]netip.Addr, error) {
		if table[host] == "" {
			return nil, &net.DNSError{Name: host, IsNotFound: true}
		}
		return parseAll(table[host]), nil
	}
}

// The certificate covers the node's name in every case.
func TestOnlyNamesThatResolveAreAdvertised(t *testing.T) {
	t.Parallel()
	n := startUnnamedNode(t, "--domain", "meet.test", "--http", "off", "--https", "127.0.0.1:0", "--turn", "127.0.0.1:0", "--advertise", "192.0.2.7", "--mesh", "off")
	own := string(n.name) + ".meet.test"
	for _, c := range []struct{ record, turns, page string }{{"", "meet.test", ""}, {"192.0.2.7", own, "https://" + own}, {"203.0.113.9", "meet.test", ""}} {
		n.sites.Check(t.Context(), namecheck.NewCache(staticResolver(map[string]string{"meet.test": "192.0.2.7", own: c.record})))
		var turns []string
		for _, s := range n.offers.Services("x") {
			if s.Type == "turns" {
				turns = append(turns, s.Host)
			}
		}
		if page := n.placement.Nodes()[0].URL; !slices.Equal(turns, []string{c.turns}) || page != c.page {
			t.Errorf("the name resolves to %q: TURN over TLS at %v, the page at %q", c.record, turns, page)
		}
	}
}

// A node URL includes the HTTPS port unless the client's request shows that port 443 is forwarded.
func TestNodeURLsHaveThePortOfHTTPS(t *testing.T) {
	t.Parallel()
	n := startUnnamedNode(t, "--domain", "meet.test", "--http", "off", "--https", "127.0.0.1:0", "--turn", "off")
	for _, port := range []string{"", fmt.Sprint(":", n.listeners.Addr(listeners.HTTPS).Port())} {
		r, w := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/api/v1/nearest", nil), httptest.NewRecorder()
		r.Host, r.TLS = "meet.test"+port, &tls.ConnectionState{}
		n.public.ServeHTTP(w, r)
		var got web.Nearest
		want := "https://" + string(n.name) + ".meet.test" + port
		if err := json.Unmarshal(w.Body.Bytes(), &got); err != nil || len(got.Candidates) != 1 || got.Candidates[0].URL != want {
			t.Errorf("%s, %v; want %s", w.Body, err, want)
		}
		if !slices.Contains(n.placement.URLs(), want) {
			t.Errorf("%s is not an allowed origin: %v", want, n.placement.URLs())
		}
	}
}

// One node has more addresses than gossip carries, and the other has only a private address.
func TestPeersAdvertisePublicAddresses(t *testing.T) {
	if !inNetworkNamespace(t) {
		return
	}
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	runCommand(ctx, t, "ip link set lo up")
	for ip := range strings.FieldsSeq("10.0.0.1 10.0.0.2 10.0.0.3 10.0.0.4 10.0.0.5 192.0.2.7 2001:db8::7") {
		runCommand(ctx, t, "ip addr add "+ip+" dev lo")
	}
	common := []string{"--secret", identity.NewSecret().Reveal(), "--http", "127.0.0.1:0"}
	many := startUnnamedNode(t, append(common, "--media", ":10000", "--mesh", ":7946", "--turn", ":3478")...)
	private := startUnnamedNode(t, append(common, "--media", "10.0.0.2:10002", "--mesh", "10.0.0.2:8946", "--turn", "10.0.0.2:3479", "--join", "192.0.2.7")...)
	awaitLinked(ctx, t, many, private)
	relays := func(n *Node) (all []string) {
		for _, s := range n.offers.Services("x") {
			if s.Type == "turn" && s.Transport == "udp" {
				all = append(all, s.Host)
			}
		}
		return all
	}
	eventually(ctx, t, "the peer's TURN server is offered at its public addresses", func() bool {
		return slices.Equal(relays(private), []string{"192.0.2.7", "[2001:db8::7]", "10.0.0.2"})
	})
	if got := relays(many); !slices.Equal(got, []string{"192.0.2.7", "[2001:db8::7]"}) {
		t.Errorf("clients of the public node are offered TURN at %v", got)
	}
	z := zone.New("meet.test", 1, private.zone.Nodes())
	for kind, want := range map[uint16]string{zone.TypeA: "192.0.2.7", zone.TypeAAAA: "2001:db8::7"} {
		got := z.Answer(zone.Question{Labels: []string{"meet", "test"}, Type: kind}, func() (place.Client, int) { return place.Client{}, 0 }).Answer
		if len(got) != 1 || got[0].Addr.String() != want {
			t.Errorf("the domain resolves to %+v, want %s", got, want)
		}
	}
}
