package doctor

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/node/address"
)

func TestWrongAdvertisedAddresses(t *testing.T) {
	private, public := netip.MustParseAddr("10.0.0.6"), netip.MustParseAddr("192.0.2.2")
	site := func(url string, verdict address.Verdict, turns string) func(*Facts) {
		return func(f *Facts) {
			f.Advertised = Advertised{Site: address.Site{Node: f.Node, Domain: f.Domain, URL: url, Verdict: verdict}, TURNS: []address.HostPort{{Host: turns, Port: 443}}}
		}
	}
	for name, c := range map[string]struct {
		mutate   func(*Facts)
		want     Status
		text, do string
	}{
		"no record for the node": {site("", address.Missing, "meet.example.org"), OK, "ubiig7mfa4.meet.example.org does not resolve; TURN over TLS is advertised at meet.example.org", ""},
		"a typo in the URL":      {site("https://one.test", address.Missing, "meet.example.org"), Warn, "--node-url, one.test, does not resolve", "correct --node-url"},
		"another node's URL":     {site("https://one.test", address.OtherNode, "one.test"), Warn, "resolves to another node", "correct --node-url"},
		"TURN on the LAN":        {func(f *Facts) { f.Advertised.TURN = []netip.Addr{private} }, Warn, "TURN listens only at 10.0.0.6", "--turn"},
		"another gossips on its LAN": {func(f *Facts) {
			f.Advertised.Mismatches, f.Clocks[0].Err = []AddressMismatch{{Node: "abcdefghij", Gossip: private, Link: public}}, "no route to host"
		}, Fail, "abcdefghij gossips at 10.0.0.6", "--advertise 192.0.2.2"},
		"this node advertises its LAN": {func(f *Facts) {
			*f = withPorts("10.0.0.6", "10.0.0.6", "192.0.2.2", "media", "turn")
			f.Ports.LocalAddrs = append(f.Ports.LocalAddrs, public)
		}, Fail, "advertises 10.0.0.6, which is private", "--advertise 192.0.2.2"},
	} {
		f := healthy()
		c.mutate(&f)
		r := Examine(noon, f)
		found := false
		for _, one := range r.Checks {
			found = found || one.Status == c.want && strings.Contains(one.Text, c.text) && strings.Contains(one.Remedy, c.do)
		}
		if !found || r.Status != c.want || len(problems(r)) > 1 {
			t.Errorf("%s: %+v", name, r)
		}
	}
	f := healthy()
	f.Advertised.Mismatches = []AddressMismatch{{Node: "abcdefghij", Gossip: private, Link: public}}
	if r := Examine(noon, f); r.Status != OK {
		t.Errorf("gossip on a shared LAN, links over the Internet: %+v", problems(r))
	}
}
