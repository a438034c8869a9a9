package node

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/geo/dns"
	"github.com/atoll-mesh/atoll/geo/dns/zone"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// TestNameServersAreAskedWhereTheyListen has what --dns listens at, and which of the told addresses resolvers are sent to.
func TestNameServersAreAskedWhereTheyListen(t *testing.T) {
	for name, c := range map[string]struct{ told, listens, want string }{
		"one family":             {"192.0.2.1 2001:db8::1", "192.0.2.1:53", "192.0.2.1"},
		"both":                   {"192.0.2.1 2001:db8::1", "192.0.2.1:53 [2001:db8::1]:53", "192.0.2.1 2001:db8::1"},
		"everywhere":             {"192.0.2.1 2001:db8::1", "[::]:53", "192.0.2.1 2001:db8::1"},
		"everywhere in IPv4":     {"192.0.2.1 2001:db8::1", "0.0.0.0:53", "192.0.2.1"},
		"one of several":         {"192.0.2.1 192.0.2.2", "192.0.2.2:53", "192.0.2.2"},
		"behind translation":     {"192.0.2.1 2001:db8::1", "10.0.0.1:53", "192.0.2.1"},
		"of the other family":    {"2001:db8::1", "192.0.2.1:53", ""},
		"of one, in another way": {"192.0.2.1", "[::ffff:192.0.2.1]:53", "192.0.2.1"},
	} {
		var listens []netip.AddrPort
		for _, text := range strings.Fields(c.listens) {
			listens = append(listens, netip.MustParseAddrPort(text))
		}
		if got := strings.Trim(fmt.Sprint(answering(parseAll(c.told), listens)), "[]"); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

// TestTranslatedAddresses has what a machine has and what others tell of it: only what can be nothing else is taken.
func TestTranslatedAddresses(t *testing.T) {
	for name, c := range map[string]struct{ mine, told, want string }{
		"a cloud":         {"10.0.0.1", "192.0.2.1", "192.0.2.1"},
		"both families":   {"10.0.0.1 fd00::1", "192.0.2.1 2001:db8::1", "192.0.2.1 2001:db8::1"},
		"one family":      {"10.0.0.1 2001:db8::9", "192.0.2.1 2001:db8::1", "192.0.2.1"},
		"it has no such":  {"10.0.0.1", "2001:db8::1", ""},
		"public itself":   {"192.0.2.9", "192.0.2.1", ""},
		"its own network": {"10.0.0.1", "10.0.0.1 100.64.0.1", ""},
		"several":         {"10.0.0.1", "192.0.2.1 192.0.2.2", ""},
		"no network":      {"127.0.0.1 ::1", "192.0.2.1", ""},
		"mapped":          {"10.0.0.1", "::ffff:192.0.2.1", "192.0.2.1"},
	} {
		if got := strings.Trim(fmt.Sprint(translated(parseAll(c.mine), parseAll(c.told))), "[]"); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

func parseAll(text string) (all []netip.Addr) {
	for _, one := range strings.Fields(text) {
		all = append(all, netip.MustParseAddr(one))
	}
	return all
}

// TestADrainingNodeLeavesTheAnswers asks two nodes, of which one says that it drains: it keeps its own name.
func TestADrainingNodeLeavesTheAnswers(t *testing.T) {
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte(identity.NewSecret().Reveal()), 0o600); err != nil {
		t.Fatal(err)
	}
	run := func(ip string, more ...string) *Node {
		cfg, err := config.Load(append([]string{
			"--http", ip + ":0", "--https", "off", "--turn", "off", "--admin", "off", "--media", ip + ":0", "--mesh", ip + ":0", "--dns", ip + ":0",
			"--domain", "meet.example.org", "--secret-file", secret, "--data", t.TempDir(),
		}, more...), nil)
		if err != nil {
			t.Fatal(err)
		}
		n, err := Start(cfg, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			ctx, cancel := context.WithTimeout(context.Background(), patience)
			defer cancel()
			if err := n.Stop(ctx); err != nil {
				t.Error(err)
			}
		})
		return n
	}
	stays := run("127.0.0.5")
	drains := run("127.0.0.6", "--join", stays.mesh.Addr().String())
	answers := func(n *Node, name string) []netip.Addr {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		reply, _ := dns.Ask(ctx, "udp", n.dns.Addrs()[0], name, zone.TypeA)
		return reply.Addresses
	}
	wait := func(what string, holds func() bool) {
		t.Helper()
		start := time.Now()
		for ; !holds(); time.Sleep(10 * time.Millisecond) {
			if time.Since(start) > patience {
				t.Fatalf("%s: not within %v", what, patience)
			}
		}
		t.Logf("%s: %v", what, time.Since(start))
	}
	for _, n := range []*Node{stays, drains} {
		wait("both are given", func() bool { return len(answers(n, "meet.example.org")) == 2 })
	}
	if err := drains.mesh.SetDraining(true); err != nil {
		t.Fatal(err)
	}
	only := []netip.Addr{netip.MustParseAddr("127.0.0.5")}
	for _, n := range []*Node{stays, drains} {
		begun := time.Now()
		wait("the draining one is in no answer", func() bool { return slices.Equal(answers(n, "meet.example.org"), only) })
		if took := time.Since(begun); took > 2*time.Second && tier.Long() {
			t.Errorf("it is given for %v", took)
		}
		var own []netip.Addr
		wait("its own name is answered", func() bool { own = answers(n, string(drains.name)+".meet.example.org"); return len(own) > 0 })
		if !slices.Equal(own, []netip.Addr{netip.MustParseAddr("127.0.0.6")}) {
			t.Errorf("its own name: %v", own)
		}
	}
}
