package address

import (
	"fmt"
	"maps"
	"net/netip"
	"strings"
	"testing"
)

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
		if got := strings.Trim(fmt.Sprint(Translated(parseAll(c.mine), parseAll(c.told))), "[]"); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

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
		if got := strings.Trim(fmt.Sprint(Answering(parseAll(c.told), listens)), "[]"); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

// TestMediaBehindNAT has an address advertised that this machine does not have.
func TestMediaBehindNAT(t *testing.T) {
	at := netip.MustParseAddrPort
	local := at("127.0.0.1:10000")
	got := machine("lo 127.0.0.1; eth0 10.0.0.5").BehindNAT([]netip.AddrPort{at("198.51.100.1:20000"), at("[2001:db8::1]:10000"), at("127.0.0.1:10000")}, at("[::]:10000"))
	want := map[netip.AddrPort]netip.AddrPort{at("198.51.100.1:20000"): local, at("[2001:db8::1]:10000"): at("[::1]:10000")}
	if !maps.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
	got = machine("lo 127.0.0.1; eth0 10.0.0.5").BehindNAT([]netip.AddrPort{at("198.51.100.1:20000"), at("[2001:db8::1]:10000")}, at("10.0.0.5:10000"))
	if want := map[netip.AddrPort]netip.AddrPort{at("198.51.100.1:20000"): at("10.0.0.5:10000")}; !maps.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}
