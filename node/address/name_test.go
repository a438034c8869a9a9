package address

import (
	"strings"
	"testing"
)

func TestJudge(t *testing.T) {
	const own, other, proxy = "192.0.2.7", "192.0.2.8", "203.0.113.9"
	at := func(text string) Lookup { return Lookup{Addresses: parseAll(text)} }
	notFound, failed := Lookup{NotFound: true}, Lookup{Failed: true}
	for name, c := range map[string]struct {
		name, domain Lookup
		served       bool
		want         Verdict
	}{
		"a record of its own":      {at(own), at(own + " " + other), false, Here},
		"the domain's alone":       {notFound, at(own), false, Missing},
		"the domain in /etc/hosts": {failed, at(own), false, Missing},
		"not asked yet":            {Lookup{}, at(own), false, Unknown},
		"no resolver":              {failed, failed, false, Unknown},
		"an inside resolver":       {notFound, notFound, false, Unknown},
		"the host name":            {at("127.0.1.1"), at(own), false, Unknown},
		"split DNS":                {at("10.0.0.5"), at(own), false, Unknown},
		"a wildcard for all nodes": {at(own + " " + other), at(own + " " + other), false, OtherNode},
		"a wildcard for the proxy": {at(proxy), at(proxy), false, Proxy},
		"a registrar's wildcard":   {at(proxy), at(own), false, Elsewhere},
		"served, no resolver":      {failed, at(own), true, Here},
		"served, an old answer":    {at(proxy), at(own), true, Here},
		"served, not delegated":    {notFound, at(own), true, Missing},
	} {
		if got := Judge(Evidence{c.name, c.domain, parseAll(own), parseAll(own + " " + other), c.served}); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}

func TestSite(t *testing.T) {
	const domain, url = "meet.test", "https://one.test"
	wildcard := func(string) bool { return true }
	plain := func(host string) bool { return host == domain }
	others := func(host string) bool { return host != domain }
	for name, c := range map[string]struct {
		site                Site
		port                uint16
		covers              func(string) bool
		page, socket, turns string
	}{
		"the name leads here":    {Site{"n", domain, "", Here}, 443, wildcard, "https://n.meet.test", "wss://n.meet.test", "n.meet.test 443"},
		"it does not resolve":    {Site{"n", domain, "", Missing}, 443, wildcard, "", "", "meet.test 443"},
		"it leads elsewhere":     {Site{"n", domain, "", Elsewhere}, 443, wildcard, "", "", "meet.test 443"},
		"it leads to any node":   {Site{"n", domain, "", OtherNode}, 443, wildcard, "", "", "meet.test 443"},
		"it leads to the proxy":  {Site{"n", domain, "", Proxy}, 0, wildcard, "https://n.meet.test", "", ""},
		"nobody knows":           {Site{"n", domain, "", Unknown}, 443, wildcard, "https://n.meet.test", "", "n.meet.test 443, meet.test 443"},
		"no wildcard":            {Site{"n", domain, "", Here}, 443, plain, "https://n.meet.test", "", "meet.test 443"},
		"another port":           {Site{"n", domain, "", Here}, 8443, wildcard, "https://n.meet.test", "", "n.meet.test 8443"},
		"localhost":              {Site{"n", "localhost", "", Unknown}, 443, wildcard, "", "", ""},
		"a URL":                  {Site{"n", domain, url, Here}, 443, wildcard, url, "wss://one.test", "one.test 443"},
		"a URL without a domain": {Site{"n", "localhost", "http://192.0.2.7:8080", Unknown}, 0, wildcard, "http://192.0.2.7:8080", "ws://192.0.2.7:8080", ""},
		"a URL with a typo":      {Site{"n", domain, url, Missing}, 443, wildcard, url, "", "meet.test 443"},
		"a URL of a proxy":       {Site{"n", domain, url, Elsewhere}, 443, wildcard, url, "wss://one.test", "one.test 443, meet.test 443"},
		"a forwarded port":       {Site{"n", domain, url, Here}, 8443, wildcard, url, "wss://one.test", "one.test 443, one.test 8443"},
		"no other name":          {Site{"n", domain, url, Missing}, 443, others, url, "", "one.test 443"},
	} {
		turns := strings.NewReplacer("} {", ", ", "{", "", "}", "").Replace(list(c.site.TURNS(c.port, c.covers)))
		if got, want := [3]string{c.site.Page(), c.site.Socket(c.port, c.covers), turns}, [3]string{c.page, c.socket, c.turns}; got != want {
			t.Errorf("%s:\n got %q\nwant %q", name, got, want)
		}
	}
}
