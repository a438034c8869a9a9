package address

import (
	"fmt"
	"net/netip"
	"testing"
)

func advertise(text string) (all []netip.AddrPort) {
	for _, ip := range parseAll(text) {
		all = append(all, netip.AddrPortFrom(ip, 0))
	}
	return all
}

func TestDecide(t *testing.T) {
	const (
		server = "lan 10.0.0.5; wan 192.0.2.7 default; wan 192.0.2.8 default; wan 2001:db8::7 default"
		all    = "192.0.2.7 192.0.2.8 10.0.0.5 2001:db8::7"
		cloud  = "eth0 10.0.0.5 default; wg0 10.8.0.2"
	)
	ip := netip.MustParseAddr
	nat := Observed{Public: parseAll("203.0.113.9")}
	for name, c := range map[string]struct {
		machine                  string
		cfg                      Config
		seen                     Observed
		media, turn, https, mesh string
	}{
		"nothing set":          {server, Config{}, Observed{}, all, "192.0.2.7 2001:db8::7", "", all},
		"gossip on the LAN":    {server, Config{}, Observed{Gossip: ip("10.0.0.5")}, all, "192.0.2.7 2001:db8::7", "", "10.0.0.5 192.0.2.7 192.0.2.8 2001:db8::7"},
		"that address is gone": {server, Config{}, Observed{Gossip: ip("10.8.0.2")}, all, "192.0.2.7 2001:db8::7", "", all},
		"the domain's address": {
			server, Config{}, Observed{Domain: parseAll("192.0.2.8")}, "192.0.2.8 192.0.2.7 10.0.0.5 2001:db8::7", "192.0.2.8 2001:db8::7", "", all,
		},
		"the domain in /etc/hosts": {server, Config{}, Observed{Domain: parseAll("10.0.0.5 127.0.1.1")}, all, "192.0.2.7 2001:db8::7", "", all},
		"a site inside the VPN":    {cloud, Config{}, Observed{Domain: parseAll("10.8.0.2")}, "10.8.0.2 10.0.0.5", "10.8.0.2", "", "10.0.0.5 10.8.0.2"},
		"a deprecated service address": {
			"eth0 2001:db8::5; eth0 2001:db8::443 deprecated", Config{}, Observed{Domain: parseAll("2001:db8::443")}, "2001:db8::443 2001:db8::5", "2001:db8::443", "", "2001:db8::5",
		},
		"TURN bound":  {server, Config{TURN: ip("192.0.2.8")}, Observed{}, "192.0.2.8 192.0.2.7 10.0.0.5 2001:db8::7", "192.0.2.8", "", all},
		"media bound": {server, Config{Media: ip("192.0.2.8")}, Observed{}, "192.0.2.8", "192.0.2.8", "", all},
		"HTTPS bound": {server, Config{HTTPS: ip("192.0.2.8")}, Observed{}, "192.0.2.8 192.0.2.7 10.0.0.5 2001:db8::7", "192.0.2.8 2001:db8::7", "192.0.2.8", all},
		"mesh bound":  {server, Config{Mesh: ip("10.0.0.5")}, Observed{}, all, "192.0.2.7 2001:db8::7", "", "10.0.0.5"},
		"behind a proxy on this machine": {
			server, Config{TURN: ip("127.0.0.1"), HTTPS: ip("10.0.0.5")}, Observed{}, all, "192.0.2.7 2001:db8::7", "", all,
		},
		"behind NAT":         {cloud, Config{}, nat, "203.0.113.9 10.0.0.5 10.8.0.2", "203.0.113.9", "", "203.0.113.9 10.0.0.5 10.8.0.2"},
		"bound behind NAT":   {cloud, Config{TURN: ip("10.0.0.5"), Mesh: ip("10.0.0.5")}, nat, "203.0.113.9 10.0.0.5 10.8.0.2", "203.0.113.9", "", "203.0.113.9 10.0.0.5"},
		"mesh in a VPN, NAT": {cloud, Config{Mesh: ip("10.8.0.2")}, nat, "203.0.113.9 10.0.0.5 10.8.0.2", "203.0.113.9", "", "10.8.0.2"},
		"one family advertised": {
			server, Config{Advertise: advertise("2001:db8::7")}, Observed{}, "2001:db8::7", "2001:db8::7", "", "2001:db8::7",
		},
		"private advertised first": {
			cloud, Config{Advertise: advertise("10.0.0.5 203.0.113.9")}, Observed{}, "10.0.0.5 203.0.113.9", "203.0.113.9 10.0.0.5", "", "10.0.0.5 203.0.113.9",
		},
		"advertised, mesh on the LAN": {
			server, Config{Advertise: advertise("192.0.2.7"), Mesh: ip("10.0.0.5")}, Observed{}, "192.0.2.7", "192.0.2.7", "", "10.0.0.5",
		},
		"advertised, bound behind NAT": {
			cloud, Config{Advertise: advertise("203.0.113.9"), Mesh: ip("10.0.0.5"), TURN: ip("10.0.0.5")}, Observed{}, "203.0.113.9", "203.0.113.9", "", "203.0.113.9 10.0.0.5",
		},
	} {
		p := Decide(c.cfg, machine(c.machine), c.seen)
		if got, want := [4]string{list(IPs(p.Media)), list(p.TURN), list(p.HTTPS), list(p.Mesh)}, [4]string{c.media, c.turn, c.https, c.mesh}; got != want {
			t.Errorf("%s:\n got %q\nwant %q", name, got, want)
		}
	}
}

func TestAnAdvertisedPortIsThatOfMedia(t *testing.T) {
	ports := []netip.AddrPort{netip.MustParseAddrPort("203.0.113.9:20000"), netip.MustParseAddrPort("203.0.113.9:443")}
	p := Decide(Config{Advertise: ports}, machine("eth0 10.0.0.5"), Observed{})
	if list(p.Media) != list(ports) || list(p.TURN) != "203.0.113.9" || list(p.Mesh) != "203.0.113.9" {
		t.Errorf("%+v", p)
	}
}

func TestCandidatesAreBounded(t *testing.T) {
	text := "eth0 2001:db8::7;"
	for i := range 250 {
		text += fmt.Sprintf("eth0 192.0.2.%d;", i+1)
	}
	p := Decide(Config{}, machine(text), Observed{Domain: parseAll("192.0.2.200")})
	if len(p.Media) != 16 || list(p.TURN) != "192.0.2.200 2001:db8::7" {
		t.Errorf("%d candidates, TURN at %v", len(p.Media), p.TURN)
	}
}

func TestDNSLeadsToTheListener(t *testing.T) {
	const all = "192.0.2.8 192.0.2.7 2001:db8::7"
	for _, c := range []struct{ https, nameServer, want string }{
		{"", all, all}, {"192.0.2.8", all, "192.0.2.8"}, {"192.0.2.8", "", "192.0.2.8"}, {"192.0.2.8", "192.0.2.7", "192.0.2.8 192.0.2.7"},
	} {
		if got := list(Plan{HTTPS: parseAll(c.https)}.Serving(parseAll(all), parseAll(c.nameServer))); got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func TestInternal(t *testing.T) {
	for _, c := range []struct {
		node, cluster string
		want          bool
	}{
		{"10.0.0.5 fd00::5", "10.0.0.5 192.0.2.7", true},
		{"10.0.0.5", "10.0.0.5 10.0.0.6", false},
		{"10.0.0.5", "10.0.0.5 2001:db8::6", false},
		{"10.0.0.5 2001:db8::5", "192.0.2.7", false},
	} {
		if got := Internal(parseAll(c.node), parseAll(c.cluster)); got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}
