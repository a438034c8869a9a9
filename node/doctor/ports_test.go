package doctor

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"
)

// withPorts returns a node with four ports at the address at, on a machine with the address machine. The closed ports
// are unreachable.
func withPorts(at, machine, seen string, closed ...string) Facts {
	f := healthy()
	f.Ports = Ports{LocalAddrs: []netip.Addr{netip.MustParseAddr(machine)}, ObservedAddr: netip.MustParseAddr(seen), Observer: "abcdefghij"}
	for _, p := range []Port{
		{Name: "media", Protocol: "UDP", Flag: "--media", Addr: netip.MustParseAddrPort(at + ":10000")},
		{Name: "turn", Protocol: "UDP", Flag: "--turn", Addr: netip.MustParseAddrPort(at + ":3478")},
		{Name: "turn", Protocol: "TCP", Flag: "--turn", Addr: netip.MustParseAddrPort(at + ":3478")},
		{Name: "mesh links", Protocol: "UDP", Flag: "--mesh", Addr: netip.MustParseAddrPort(at + ":7947")},
	} {
		if slices.Contains(closed, p.Name) {
			p.MissedBy, p.Err = []string{"abcdefghij"}, "no answer"
		} else {
			p.ReachedBy = []string{"abcdefghij"}
		}
		f.Ports.All = append(f.Ports.All, p)
	}
	return f
}

// problems returns the checks that are not ok.
func problems(r Report) (all []Check) {
	for _, c := range r.Checks {
		if c.Status != OK {
			all = append(all, c)
		}
	}
	return all
}

// Everything that fails for one cause is reported once, with its remedy.
func TestOneFindingPerCause(t *testing.T) {
	const public, private, router = "192.0.2.1", "10.0.0.5", "198.51.100.7"
	refused := withPorts(router, private, router, "media")
	refused.Ports.All[0].OtherHost = true
	people := withPorts(public, public, public, "media")
	people.Participants, people.WithoutMedia = 5, 2
	both := withPorts(public, public, public, "media", "turn")
	both.Ports.All = append(both.Ports.All, Port{Name: "http", Protocol: "TCP", Addr: netip.MustParseAddrPort(public + ":8080"), ReachedBy: []string{"abcdefghij"}})
	others := withPorts(router, public, public, "media") // the address of another node
	others.Ports.All = append(others.Ports.All, Port{Name: "mesh", Protocol: "TCP", Addr: netip.MustParseAddrPort(router + ":7946"), MissedBy: []string{"x"}, OtherHost: true})
	some := withPorts(public, public, public)
	some.Ports.All[0].MissedBy, some.Ports.All[0].Err = []string{"other"}, "no answer"
	for name, c := range map[string]struct {
		facts    Facts
		text, do string
	}{
		"a closed port":                {withPorts(public, public, public, "media"), "abcdefghij does not reach media UDP 192.0.2.1:10000: no answer", "open UDP port 10000 (--media) in the firewall"},
		"media and TURN":               {both, "nobody at this node has audio or video: abcdefghij does not reach media UDP 192.0.2.1:10000, turn UDP and TCP 192.0.2.1:3478", "open UDP ports 3478, 10000 and TCP port 3478 ("},
		"two ports of one name":        {withPorts(public, public, public, "turn"), "turn UDP and TCP", "open UDP port 3478 and TCP port 3478 ("},
		"participants without media":   {people, "2 of 5 participants here have no audio and video: abcdefghij does not reach media", "open UDP port 10000 ("},
		"a port that is not forwarded": {withPorts(router, private, router, "media"), "does not reach media", "at the router forward UDP port 10000 to 10.0.0.5"},
		"forwarded elsewhere":          {refused, "the router forwards it to another machine", "forward UDP port 10000 to 10.0.0.5"},
		"a wrong address":              {withPorts(router, public, public, "media", "turn"), "advertises 198.51.100.7, but is unreachable there: abcdefghij sees it at 192.0.2.1", "--advertise 192.0.2.1"},
		"another node's address":       {others, "advertises 198.51.100.7, but is unreachable there", "--advertise 192.0.2.1"},
		"a private address":            {withPorts(private, private, router, "media", "turn"), "behind NAT: it advertises 10.0.0.5", "--advertise 198.51.100.7"},
		"NAT without forwarding":       {withPorts(router, private, router, "media", "turn"), "router at 198.51.100.7 forwards none", "UDP ports 3478, 7947, 10000 and TCP port 3478 to 10.0.0.5"},
		"a firewall":                   {withPorts(public, public, public, "media", "turn"), "blocks every port", "in the firewalls of this machine"},
		"open to some peers":           {some, "abcdefghij reaches it, other does not", "to all sources"},
	} {
		t.Run(name, func(t *testing.T) {
			got := problems(Examine(noon, c.facts))
			if len(got) != 1 || got[0].Area != "ports" || !strings.Contains(got[0].Text, c.text) || !strings.Contains(got[0].Remedy, c.do) {
				t.Errorf("want %q and %q, got %+v", c.text, c.do, got)
			}
		})
	}
}

// The verb agrees with the number of peers.
func TestWithVerb(t *testing.T) {
	for _, c := range []struct {
		nodes []string
		want  string
	}{{[]string{"a"}, "a reaches"}, {[]string{"a", "b"}, "a, b reach"}} {
		if got := withVerb(c.nodes, "reaches", "reach"); got != c.want {
			t.Errorf("%q, want %q", got, c.want)
		}
	}
}

// A peer on the same network sees a private address although the router's is advertised. Either may be the wrong one.
func TestObserverOnTheSameNetwork(t *testing.T) {
	got := problems(Examine(noon, withPorts("198.51.100.7", "10.0.0.5", "10.0.0.5", "media", "turn")))
	if len(got) != 1 || !strings.Contains(got[0].Remedy, "--advertise 10.0.0.5") || !strings.Contains(got[0].Remedy, "if 198.51.100.7 is the router's, forward UDP ports 3478, 7947, 10000") {
		t.Errorf("%+v", got)
	}
}

func TestFailedJoinIsExplained(t *testing.T) {
	seen := netip.MustParseAddr("192.0.2.8")
	for name, c := range map[string]struct {
		mutate         func(*Facts)
		area, text, do string
	}{
		"another's address": {func(f *Facts) { f.AdvertiseSet, f.Ports.ObservedAddr = true, seen }, "ports", "advertises 192.0.2.1, but abcdefghij, which answers at 192.0.2.9, sees it at 192.0.2.8", "--advertise 192.0.2.8"},
		"a firewall":        {func(*Facts) {}, "ports", "abcdefghij answers at 192.0.2.9", "--mesh"},
		"its clock":         {func(f *Facts) { f.Clocks[0].Offset = 2 * time.Minute }, "clock", "refuse each other", "NTP"},
	} {
		f := healthy()
		f.Ports = Ports{Alone: true, Seeds: "192.0.2.9", Observer: "abcdefghij", ObservedAddr: f.Addresses[0]}
		c.mutate(&f)
		if got := problems(Examine(noon, f)); len(got) != 1 || got[0].Area != c.area || !strings.Contains(got[0].Text, c.text) || !strings.Contains(got[0].Remedy, c.do) {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

// The missing delegation and the failed lookup have one cause.
func TestMissingDelegationIsOneFinding(t *testing.T) {
	f := healthy()
	f.DNS.ServerErr, f.DNS.LookupErr, f.DNS.Addresses = "no such host", "no such host", nil
	if got := problems(Examine(noon, f)); len(got) != 1 || !strings.Contains(got[0].Text, "not delegated") {
		t.Errorf("%+v", got)
	}
}

// The peers talk to the clone instead of this node.
func TestClonedKeyIsOneFinding(t *testing.T) {
	f := withPorts("192.0.2.1", "192.0.2.1", "192.0.2.1", "mesh links")
	f.Machine.Clone, f.Links = netip.MustParseAddrPort("192.0.2.9:7946"), []Link{{Node: "abcdefghij"}}
	if got := problems(Examine(noon, f)); len(got) != 1 || got[0].Area != "machine" {
		t.Errorf("%+v", got)
	}
}

// No peer can probe the ports of a single node, which is no problem.
func TestSingleNodeHasNoPortFindings(t *testing.T) {
	f := healthy()
	f.Ports = Ports{Alone: true}
	f.Certificate.MissingNames = []string{"n.meet.example.org"} // needed only to choose between nodes
	if got := problems(Examine(noon, f)); len(got) > 0 {
		t.Errorf("%+v", got)
	}
}

// Each result of the HTTP probe gives one finding.
func TestProxyFindings(t *testing.T) {
	const site = "https://meet.example.org"
	fine := SiteProbe{Site: site, IsCluster: true, WebSocketURL: "wss://meet.example.org/xmpp-websocket", UpgradeStatus: 101}
	loop := Incident{At: noon.Add(-time.Hour), From: netip.MustParseAddr("10.0.0.9"), URL: site}
	for name, c := range map[string]struct {
		mutate   func(*SiteProbe)
		text, do string // "" if nothing is wrong
	}{
		"none":               {func(*SiteProbe) {}, "", ""},
		"a foreign site":     {func(v *SiteProbe) { *v = SiteProbe{Site: site} }, "redirect loop: 10.0.0.9", ""}, // the earlier incident is reported
		"a loop":             {func(v *SiteProbe) { *v = SiteProbe{Site: site, RedirectLoop: true} }, "redirect loop: " + site, "X-Forwarded-Proto"},
		"reports http":       {func(v *SiteProbe) { v.WebSocketURL = "ws://meet.example.org/xmpp-websocket" }, "given ws://meet", "X-Forwarded-Proto"},
		"hides the host":     {func(v *SiteProbe) { v.WebSocketURL = "wss://10.0.0.5:8080/xmpp-websocket" }, "given wss://10.0.0.5:8080", "Host"},
		"no upgrades":        {func(v *SiteProbe) { v.UpgradeStatus = 200 }, "blocks WebSockets (status 200)", "Upgrade"},
		"a foreign origin":   {func(v *SiteProbe) { v.UpgradeStatus = 403 }, "may not open WebSockets", "--origins " + site},
		"no bridge channel":  {func(v *SiteProbe) { v.ChannelBlocked = true }, "for the bridge channel", "/colibri-ws"},
		"short idle timeout": {func(v *SiteProbe) { v.IdleTimeout = 5*time.Second + 3*time.Millisecond }, "idle for 5s", "proxy_read_timeout"},
		"untrusted":          {func(v *SiteProbe) { v.Untrusted = "expired" }, "certificate of the proxy at " + site + ": expired", "certificate"},
	} {
		t.Run(name, func(t *testing.T) {
			f, v := healthy(), fine
			c.mutate(&v)
			f.Certificate, f.Proxy = Certificate{Off: true}, Proxy{Probes: []SiteProbe{v}, RedirectLoop: loop}
			if !v.responded() {
				f.Certificate = healthy().Certificate
			}
			got := problems(Examine(noon, f))
			if c.text == "" && len(got) == 0 {
				return
			}
			if len(got) != 1 || c.text == "" || got[0].Area != "proxy" || !strings.Contains(got[0].Text, c.text) || !strings.Contains(got[0].Remedy, c.do) {
				t.Errorf("want %q and %q, got %+v", c.text, c.do, got)
			}
		})
	}
}
