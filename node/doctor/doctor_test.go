package doctor

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/cert/acme/issuance"
)

var noon = time.Date(2026, 11, 29, 12, 0, 0, 0, time.UTC)

// healthy returns the facts of a node without problems.
func healthy() Facts {
	public := netip.MustParseAddr("192.0.2.1")
	return Facts{
		Domain: "meet.example.org", Node: "ubiig7mfa4",
		Ports: Ports{LocalAddrs: []netip.Addr{public}, ObservedAddr: public, Observer: "abcdefghij", All: []Port{
			{Name: "media", Protocol: "UDP", Flag: "--media", Addr: netip.AddrPortFrom(public, 10000), ReachedBy: []string{"abcdefghij"}},
		}},
		Links:     []Link{{Node: "abcdefghij", Up: true}},
		Addresses: []netip.Addr{public}, IsPublic: func(ip netip.Addr) bool { return !ip.IsPrivate() && !ip.IsLoopback() },
		Clocks:      []Clock{{Node: "abcdefghij", Offset: 30 * time.Millisecond, Tolerance: 10 * time.Millisecond}},
		Certificate: Certificate{NotAfter: noon.Add(60 * 24 * time.Hour)},
		DNS: DNS{
			Serves: true, Port: 53, SelfTest: map[string]string{}, Servers: []string{"Ubiig7mfa4.meet.example.org"}, Addresses: []netip.Addr{public},
			Nodes:  []string{"ubiig7mfa4.meet.example.org"},
			Listed: []string{"ubiig7mfa4.meet.example.org"}, NodeAddresses: []netip.Addr{public},
		},
	}
}

// addDeadNode makes the domain resolve to a dead node, after the given number of live ones.
func addDeadNode(f *Facts, live int) {
	dead := netip.MustParseAddr("198.51.100.1")
	f.DNS.Addresses, f.DNS.DeadNodes = append(f.DNS.Addresses[:live:live], dead), map[netip.Addr]string{dead: "x"}
}

func TestHealthyNode(t *testing.T) {
	r := Examine(noon, healthy())
	if r.Status != OK || len(r.Checks) != 9 {
		t.Errorf("%+v", r)
	}
	for _, c := range r.Checks {
		if c.Status != OK || c.Remedy != "" || c.Text == "" {
			t.Errorf("%+v", c)
		}
	}
}

func TestFindings(t *testing.T) {
	private, loopback := netip.MustParseAddr("10.0.0.5"), netip.MustParseAddr("127.0.0.1")
	cases := map[string]struct {
		mutate   func(*Facts)
		area     string
		want     Status
		text, do string
	}{
		"no page":                 {func(f *Facts) { f.NoPage = true }, "page", Fail, "without the web client", "make build"},
		"no peer probes":          {func(f *Facts) { f.Ports.ProbeErr = "refused" }, "ports", Warn, "refused", ""},
		"a small MTU":             {func(f *Facts) { f.Links[0] = Link{Node: "x", DownReason: "1200-byte packets do not"} }, "links", Fail, "with x: 1200-byte packets", "1280"},
		"loss without repair":     {func(f *Facts) { f.Links[0].Loss = 0.02 }, "links", Warn, "loses 2.0 %", "upgrade"},
		"a lossy link":            {func(f *Facts) { f.Links[0].Carrier = &Carrier{LossBeforeRepair: 0.2, LossAfterRepair: 0.003} }, "links", Warn, "20.0 % before repair and 0.3 % after", "mtr"},
		"a congested link":        {func(f *Facts) { f.Links[0].Carrier = &Carrier{Estimate: 1e6, ShedLayers: 9, ShedBitrate: 8.5e6} }, "links", Warn, "8.5 Mbit/s shed (layers: 9", "bandwidth"},
		"a link that is dialled":  {func(f *Facts) { f.Links[0].Up = false }, "links", Warn, "abcdefghij yet", "there"},
		"no address":              {func(f *Facts) { f.Addresses = nil }, "addresses", Fail, "no address", "--advertise"},
		"private":                 {func(f *Facts) { f.Addresses = []netip.Addr{private} }, "addresses", Warn, "own network", "--advertise"},
		"private, no domain":      {func(f *Facts) { f.Addresses, f.Domain = []netip.Addr{private}, "localhost" }, "addresses", OK, "own network", ""},
		"an own network's domain": {func(f *Facts) { f.Addresses, f.DNS.Addresses = []netip.Addr{private}, []netip.Addr{private} }, "addresses", OK, "own network", ""},
		"private, configured":     {func(f *Facts) { f.Addresses, f.AdvertiseSet = []netip.Addr{private}, true }, "addresses", OK, "10.0.0.5", ""},
		"loopback":                {func(f *Facts) { f.Addresses = []netip.Addr{loopback} }, "addresses", Fail, "only this machine", "--media"},
		"loopback, no domain":     {func(f *Facts) { f.Addresses, f.Domain = []netip.Addr{loopback}, "localhost" }, "addresses", OK, "only this machine", ""},
		"a clock":                 {func(f *Facts) { f.Clocks[0].Offset = -5 * time.Second }, "clock", Warn, "behind by 5s", "NTP"},
		"a wrong clock":           {func(f *Facts) { f.Clocks[0].Offset = 2 * time.Minute }, "clock", Fail, "refuse", "NTP"},
		"a slow answer":           {func(f *Facts) { f.Clocks[0] = Clock{Node: "x", Offset: 3 * time.Second, Tolerance: 2 * time.Second} }, "clock", OK, "x is ahead", ""},
		"no clock":                {func(f *Facts) { f.Clocks[0].Err = "refused" }, "clock", Warn, "refused", ""},
		"no other clock":          {func(f *Facts) { f.Clocks = nil }, "clock", OK, "no other", ""},
		"no TLS":                  {func(f *Facts) { f.Certificate = Certificate{Off: true} }, "certificate", Warn, "--https is off", "reverse proxy"},
		"no TLS, no domain":       {func(f *Facts) { f.Certificate, f.Domain = Certificate{Off: true}, "localhost" }, "certificate", OK, "localhost", ""},
		"TLS by a proxy":          {func(f *Facts) { f.Certificate, f.Proxy.LastTLS = Certificate{Off: true}, noon.Add(-time.Hour) }, "certificate", OK, "a proxy that terminates TLS", ""},
		"alone in its file":       {func(f *Facts) { f.Certificate.Untrusted, f.Certificate.UnknownIssuer = "unknown authority", "R11" }, "certificate", Warn, "rest of the chain, or its issuer R11", "fullchain.pem"},
		"expired":                 {func(f *Facts) { f.Certificate.NotAfter = noon.Add(-time.Hour) }, "certificate", Fail, "expired on 2026-11-29", "renew"},
		"expires soon":            {func(f *Facts) { f.Certificate.NotAfter = noon.Add(24 * time.Hour) }, "certificate", Warn, "expires soon", "renew"},
		"another domain's": {func(f *Facts) {
			f.Certificate.MissingNames, f.Certificate.Names = []string{f.Domain}, []string{"shop.example.org"}
		}, "certificate", Fail, "for shop.example.org and not for meet.example.org", "*.meet.example.org"},
		"half a chain":   {func(f *Facts) { f.Certificate.MissingIssuer = "R11" }, "certificate", Fail, "chain lacks the certificate of R11", "fullchain.pem"},
		"not the node's": {func(f *Facts) { f.Certificate.MissingNames = []string{"n.meet.example.org"} }, "certificate", Warn, "cannot measure", "*."},
		"self-signed":    {func(f *Facts) { f.Certificate.SelfSigned = true }, "certificate", Warn, "browsers warn", "--tls-cert"},
		"ordered": {func(f *Facts) {
			f.Certificate.SelfSigned, f.ACME.Next = true, issuance.Plan{By: "n", At: noon.Add(time.Minute)}
		}, "certificate", Warn, "n orders one at 12:01 UTC", "minute"},
		"refused": {func(f *Facts) {
			f.Certificate.SelfSigned, f.ACME = true, refused(f.Domain, "unauthorized")
		}, "certificate", Fail, "ca.example issued no new one: the CA's message; n tries again at 13:00 UTC on 2026-11-29", "--https :443"},
		"not renewed": {func(f *Facts) {
			f.Certificate.FromACME, f.ACME = true, refused(f.Domain, issuance.CAUnreachable)
		}, "certificate", Warn, "the certificate was not renewed, and expires on 2027-01-28: ca.example issued no new one", "can reach https://ca.example/dir"},
		"not delegated": {func(f *Facts) {
			f.Certificate.FromACME, f.ACME = true, refused(f.Domain, "dns")
			f.ACME.Last.Names = append(f.ACME.Last.Names, "*."+f.Domain)
		}, "certificate", Warn, "the CA's message", "port 53"},
		"expired, from ACME": {func(f *Facts) {
			f.Certificate.FromACME, f.Certificate.NotAfter = true, noon.Add(-time.Hour)
		}, "certificate", Fail, "expired on 2026-11-29", "--acme"},
		"ACME without a wildcard": {func(f *Facts) {
			f.Certificate.FromACME, f.Certificate.MissingNames = true, []string{"n.meet.example.org"}
		}, "certificate", Warn, "cannot measure", "--dns"},
		"ACME with a name on order": {func(f *Facts) {
			f.Certificate.FromACME, f.Certificate.MissingNames = true, []string{"eu.example.org"}
			f.ACME.Next = issuance.Plan{By: "n", Names: []string{f.Domain, "eu.example.org"}}
		}, "certificate", Warn, "does not cover eu.example.org", "n orders one for meet.example.org, eu.example.org now"},
		"not for --node-url": {func(f *Facts) { f.Certificate.MissingNames = []string{"eu.example.org"} }, "certificate", Warn, "cannot measure", "also covers eu.example.org"},
		"issued by a private CA": {func(f *Facts) {
			f.Certificate.FromACME, f.Certificate.Untrusted, f.Certificate.UnknownIssuer = true, "unknown authority", "Ours"
		}, "certificate", Warn, "unknown authority", "root certificate of the --acme CA"},
		"one-day lifetime, half over": {func(f *Facts) {
			f.Certificate.NotBefore, f.Certificate.NotAfter = noon.Add(-12*time.Hour), noon.Add(12*time.Hour)
		}, "certificate", OK, "is valid", ""},
		"one-day lifetime, nearly over": {func(f *Facts) {
			f.Certificate.NotBefore, f.Certificate.NotAfter = noon.Add(-20*time.Hour), noon.Add(4*time.Hour)
		}, "certificate", Warn, "expires soon", "renew"},
		"records of no effect": {func(f *Facts) { f.DNS.RecordsErr = "zone: line: 3" }, "dns", Warn, "not in effect: zone: line: 3", "correct the file"},
		"untrusted":            {func(f *Facts) { f.Certificate.Untrusted = "unknown authority" }, "certificate", Warn, "unknown authority", "a CA that the clients trust"},
		"a copied disk":        {func(f *Facts) { f.Machine.Clone = netip.MustParseAddrPort("192.0.2.9:7946") }, "machine", Fail, "192.0.2.9:7946 runs with a copy", "node.key"},
		"no media":             {func(f *Facts) { f.Participants, f.WithoutMedia = 5, 2 }, "media", Fail, "2 of 5", "UDP"},
		"no media of late":     {func(f *Facts) { f.FailedSessions = 3 }, "media", Warn, "the last 3 participants", "UDP port 10000"},
		"no media, and alone":  {func(f *Facts) { f.Ports, f.FailedSessions = Ports{Alone: true}, 3 }, "media", Warn, "the last 3 participants", "--advertise"},
		"a full disk":          {func(f *Facts) { f.Machine.DiskErr = "no space left on device" }, "machine", Fail, "no space left", "free space"},
		"no descriptors":       {func(f *Facts) { f.Machine.FilesExhausted = noon.Add(-time.Hour) }, "machine", Warn, "last at 11:00:00", "LimitNOFILE"},
		"the clock was set":    {func(f *Facts) { f.Machine.ClockStepped, f.Machine.ClockStep = noon, -time.Hour }, "machine", Warn, "stepped by -1h0m0s at 12:00:00", "NTP"},
		"a redirect loop": {func(f *Facts) {
			f.Proxy.RedirectLoop = Incident{noon.Add(-time.Hour), private, "https://meet.example.org/standup"}
		}, "proxy", Fail, "redirect loop: 10.0.0.5 requests https://meet.example.org/standup over plain HTTP", "X-Forwarded-Proto"},
		"a proxy is not trusted":      {func(f *Facts) { f.Proxy.UntrustedForwarder = Incident{At: noon, From: private} }, "proxy", Warn, "not trusted", "--proxies 10.0.0.5"},
		"a blocked bridge channel":    {func(f *Facts) { f.Proxy.ChannelBlocked = noon.Add(-time.Hour) }, "proxy", Fail, "bridge channel", "/colibri-ws"},
		"a site frames the page":      {func(f *Facts) { f.Proxy.RefusedFrame = Incident{noon, private, "https://blog.example"} }, "proxy", Warn, "https://blog.example may not embed", "add https://blog.example to --embed"},
		"a hidden site frames it":     {func(f *Facts) { f.Proxy.RefusedFrame = Incident{noon, private, ""} }, "proxy", Warn, "sends no referrer", "--embed"},
		"another name leads here":     {func(f *Facts) { f.Proxy.RefusedOrigin = Incident{noon, private, "https://conf.example.org"} }, "proxy", Warn, "https://conf.example.org leads here", "--origins https://conf.example.org"},
		"no domain":                   {func(f *Facts) { f.Domain = "localhost" }, "dns", OK, "no --domain", ""},
		"own DNS is silent":           {func(f *Facts) { f.DNS.SelfTest["tcp"] = "refused" }, "dns", Fail, "over tcp: refused", "log"},
		"another port":                {func(f *Facts) { f.DNS.Port = 5353 }, "dns", Warn, "port 5353", "--dns :53"},
		"no delegation":               {func(f *Facts) { f.DNS.ServerErr = "no such host" }, "dns", Fail, "no such host", "meet.example.org. NS ubiig7mfa4.meet.example.org."},
		"delegated elsewhere":         {func(f *Facts) { f.DNS.Servers = []string{"ns.example.com"} }, "dns", Fail, "ns.example.com", "NS ubiig7mfa4"},
		"no address records":          {func(f *Facts) { f.DNS.LookupErr = "no such host" }, "dns", Fail, "does not resolve", "point A"},
		"foreign address":             {func(f *Facts) { f.DNS.Addresses = []netip.Addr{netip.MustParseAddr("198.51.100.1")} }, "dns", Fail, "which is not a node", "point A"},
		"a dead node":                 {func(f *Facts) { addDeadNode(f, 1) }, "dns", Warn, "198.51.100.1, where the node x is dead", "remove 198.51.100.1 from"},
		"dead nodes only":             {func(f *Facts) { addDeadNode(f, 0) }, "dns", Fail, "is dead", "restart that node"},
		"one foreign address":         {func(f *Facts) { f.DNS.Addresses = append(f.DNS.Addresses, netip.MustParseAddr("198.51.100.1")) }, "dns", Warn, "some of them", "point A"},
		"only private node addresses": {func(f *Facts) { f.DNS.NodeAddresses = []netip.Addr{private} }, "dns", Warn, "may be right", "--advertise"},
		"records served by others":    {func(f *Facts) { f.DNS = DNS{Addresses: f.Addresses, NodeAddresses: f.Addresses} }, "dns", OK, "resolves to 192.0.2.1", ""},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			f := healthy()
			c.mutate(&f)
			r := Examine(noon, f)
			found := slices.ContainsFunc(r.Checks, func(got Check) bool {
				return got.Area == c.area && got.Status == c.want && strings.Contains(got.Text, c.text) && strings.Contains(got.Remedy, c.do)
			})
			worst := slices.ContainsFunc(r.Checks, func(got Check) bool { return got.Status == Fail })
			if !found || worst != (r.Status == Fail) || c.want == Fail && r.Status != Fail {
				t.Errorf("want %s %s %q, got %+v", c.area, c.want, c.text, r)
			}
		})
	}
}

// refused returns a failed order.
func refused(domain, problem string) ACME {
	return ACME{
		Last: issuance.Order{Directory: "https://ca.example/dir", Names: []string{domain}, Failures: 2, Problem: problem, Error: "the CA's message"},
		Next: issuance.Plan{By: "n", At: noon.Add(time.Hour)},
	}
}

func TestExposedAdmin(t *testing.T) {
	for _, addr := range []string{"", ":9090"} {
		warned := slices.ContainsFunc(Examine(time.Time{}, Facts{ExposedAdmin: addr}).Checks, func(c Check) bool {
			return c.Area == "admin" && c.Status == Warn && strings.Contains(c.Remedy, "--metrics")
		})
		if warned != (addr != "") {
			t.Errorf("%q: warned %t", addr, warned)
		}
	}
}

func TestOrderOfFeatures(t *testing.T) {
	audit := Check{Area: "history", Text: "audit"}
	calls := Check{Area: "history", Text: "calls"}
	got := sortFeatures(time.Time{}, Facts{Features: []Check{audit, calls, {Area: "recordings"}, {Area: "quiz"}}})
	if want := []Check{{Area: "quiz"}, {Area: "recordings"}, audit, calls}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
