package placement

import (
	"net/netip"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/geo/place"
)

func TestFallbackOrigin(t *testing.T) {
	v4, v6 := []netip.Addr{netip.MustParseAddr("192.0.2.1")}, []netip.Addr{netip.MustParseAddr("2001:db8::1")}
	m := member.Meta{HTTP: 80}
	for _, c := range []struct {
		one          place.Node
		scheme, want string
	}{
		{place.Node{IPv4: v4, IPv6: v6}, "http", "http://192.0.2.1"},
		{place.Node{IPv4: v4}, "https", ""},
		{place.Node{IPv6: v6}, "http", ""},
	} {
		if got := fallbackOrigin(c.one, m, c.scheme); got != c.want {
			t.Errorf("%v by %s: %q, want %q", c.one, c.scheme, got, c.want)
		}
	}
}

func TestIPOrigins(t *testing.T) {
	at := func(s string) netip.AddrPort { return netip.MustParseAddrPort(s) }
	m := member.Member{Meta: member.Meta{HTTP: 80, HTTPS: 8443, Media: []netip.AddrPort{at("192.0.2.1:10000")}, Link: []netip.AddrPort{at("192.0.2.1:7947"), at("[2001:db8::1]:7947")}}}
	got := map[string]bool{}
	for _, origin := range ipOrigins(m) {
		got[origin] = true
	}
	for _, want := range []string{"http://192.0.2.1", "https://192.0.2.1:8443", "http://[2001:db8::1]", "https://[2001:db8::1]:8443"} {
		if !got[want] {
			t.Errorf("%s is missing in %v", want, got)
		}
	}
	if len(got) != 4 || len(ipOrigins(member.Member{Meta: member.Meta{Media: m.Media}})) != 0 {
		t.Errorf("%v, want four, and none without a port", got)
	}
}

// A page that was loaded from a node that is gone may connect to other nodes for as long as a meeting can last.
func TestOriginsOutliveTheirNode(t *testing.T) {
	var cache originCache
	start := time.Unix(1e9, 0)
	cache.add(start, []string{"http://a", "http://b"})
	cache.add(start.Add(time.Hour), []string{"http://b"})
	for after, want := range map[time.Duration]int{originTTL: 2, originTTL + time.Minute: 1, originTTL + 2*time.Hour: 0} {
		if got := cache.all(start.Add(after)); len(got) != want {
			t.Errorf("%v later: %v, want %d", after, got, want)
		}
	}
	var many []string
	for i := range maxOrigins {
		many = append(many, strconv.Itoa(i))
	}
	cache.add(start.Add(2*time.Hour), many)
	if got := cache.all(start.Add(2 * time.Hour)); len(got) != maxOrigins || slices.Contains(got, "http://a") || slices.Contains(got, "http://b") {
		t.Errorf("%d are kept, want %d, the latest", len(got), maxOrigins)
	}
}
