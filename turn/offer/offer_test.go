package offer

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/pion/stun/v4"
)

const ms = time.Millisecond

func node(name string, rtt time.Duration, addresses ...string) Node {
	n := Node{Name: name, RTT: rtt, TURN: 3478}
	for _, a := range addresses {
		n.Addresses = append(n.Addresses, netip.MustParseAddr(a))
	}
	return n
}

func own() Node {
	n := node("own", 0, "192.0.2.1")
	n.Self = true
	return n
}

func names(all []Node) (names []string) {
	for _, n := range all {
		names = append(names, n.Name)
	}
	return names
}

func TestOrder(t *testing.T) {
	far, near, next := node("far", 150*ms, "192.0.2.4"), node("near", 8*ms, "192.0.2.2"), node("next", 9*ms, "192.0.2.3")
	draining, silent, without := node("draining", ms, "192.0.2.5"), node("silent", 0, "192.0.2.6"), node("without", ms, "192.0.2.7")
	draining.Draining, without.TURN = true, 0
	edge, beyond := node("edge", nearRTT, "192.0.2.8"), node("beyond", nearRTT+ms, "192.0.2.9")
	regional, coast := node("regional", nearRegionRTT, "192.0.2.10"), node("coast", nearRegionRTT+ms, "192.0.2.11")
	regional.SameRegion, coast.SameRegion = true, true
	standby := func(n Node) Node { n.Standby = true; return n }
	off := own()
	off.TURN = 0
	for name, c := range map[string]struct {
		all  []Node
		want []string
	}{
		"alone":                      {[]Node{own()}, []string{"own"}},
		"the nearest other first":    {[]Node{far, next, own(), near}, []string{"near", "own"}},
		"a far one second":           {[]Node{own(), far}, []string{"own", "far"}},
		"at the edge":                {[]Node{own(), edge}, []string{"edge", "own"}},
		"beyond the edge":            {[]Node{own(), beyond}, []string{"own", "beyond"}},
		"farther within the region":  {[]Node{own(), beyond, regional}, []string{"regional", "own"}},
		"across a large region":      {[]Node{own(), coast}, []string{"own", "coast"}},
		"the standby first":          {[]Node{own(), near, standby(regional)}, []string{"regional", "own"}},
		"but not a far one":          {[]Node{own(), near, standby(far)}, []string{"near", "own"}},
		"nor a draining one":         {[]Node{own(), near, standby(draining)}, []string{"near", "own"}},
		"who drains is left out":     {[]Node{draining, own()}, []string{"own"}},
		"who is silent is left out":  {[]Node{silent, own()}, []string{"own"}},
		"who has none is left out":   {[]Node{without, own()}, []string{"own"}},
		"own one is off":             {[]Node{off, far, next, near}, []string{"near", "next"}},
		"nobody":                     {nil, nil},
		"the same distance, by name": {[]Node{node("b", ms, "192.0.2.2"), node("a", ms, "192.0.2.3"), own()}, []string{"a", "own"}},
	} {
		if d := cmp.Diff(c.want, names(choose(c.all, true))); d != "" {
			t.Errorf("%s: %s", name, d)
		}
	}
	if d := cmp.Diff([]string{"own", "near"}, names(choose([]Node{near, own()}, false))); d != "" {
		t.Errorf("without failover: %s", d)
	}
	if d := own(); true {
		d.Draining = true
		if got := names(choose([]Node{d, far}, true)); got[0] != "own" {
			t.Errorf("a client of a draining node is offered %v", got)
		}
	}
}

func TestServersOfANode(t *testing.T) {
	n := node("a", ms, "192.0.2.2", "2001:db8::2")
	n.TURNS, n.Names = 443, []Name{{"a.meet.test", 443}, {"a.meet.test", 443}}
	self := own()
	self.TURN, self.TURNS = 0, 8443
	got := Servers([]Node{self, n}, true)
	want := []Server{
		{"turn", "192.0.2.2", 3478, "udp"},
		{"turn", "[2001:db8::2]", 3478, "udp"},
		{"turn", "192.0.2.2", 3478, "tcp"},
		{"turn", "[2001:db8::2]", 3478, "tcp"},
		{"turns", "a.meet.test", 443, "tcp"},
		{"turns", "192.0.2.1", 8443, "tcp"},
		{"stun", "192.0.2.2", 3478, "udp"},
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
}

// The dialed address is listed last for each transport.
func TestDialedAddress(t *testing.T) {
	self := own()
	self.Dialed, self.TURNS = netip.MustParseAddr("198.51.100.7"), 443
	want := []Server{
		{"turn", "192.0.2.1", 3478, "udp"},
		{"turn", "198.51.100.7", 3478, "udp"},
		{"turn", "192.0.2.1", 3478, "tcp"},
		{"turn", "198.51.100.7", 3478, "tcp"},
		{"turns", "192.0.2.1", 443, "tcp"},
		{"turns", "198.51.100.7", 443, "tcp"},
		{"stun", "192.0.2.1", 3478, "udp"},
		{"stun", "198.51.100.7", 3478, "udp"},
	}
	if d := cmp.Diff(want, Servers([]Node{self}, true)); d != "" {
		t.Error(d)
	}
	self.Names, self.TURN = []Name{{"own.meet.test", 443}}, 0
	if d := cmp.Diff([]Server{{"turns", "own.meet.test", 443, "tcp"}}, Servers([]Node{self}, true)); d != "" {
		t.Error(d)
	}
}

// Type, host and port must form a valid URI for every kind of host.
func TestHostsAreValidInURIs(t *testing.T) {
	for _, host := range []string{"", "a.meet.test", "192.0.2.1", "2001:db8::9"} {
		n := node("a", ms, "2001:db8::2", "192.0.2.2")
		if n.TURNS = 443; host != "" {
			n.Names = []Name{{host, 443}}
		}
		for _, s := range Servers([]Node{n}, true) {
			text := fmt.Sprintf("%s:%s:%d", s.Type, s.Host, s.Port)
			if u, err := stun.ParseURI(text); err != nil || u.Port != int(s.Port) {
				t.Errorf("%s: %v", text, err)
			}
		}
	}
}
