package streamproxy

import (
	"crypto/tls"
	"net/netip"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
)

// anyPeer is a cluster in which every peer has a TLS configuration.
type anyPeer struct{ Cluster }

func (anyPeer) ClientTLS(identity.Name) *tls.Config { return &tls.Config{} }

// A connection that arrived over TLS does not continue over the Internet without it.
func TestUpstreamsOfAPeer(t *testing.T) {
	p := &Proxy{Cluster: anyPeer{}}
	private, public := netip.MustParseAddrPort("10.0.0.7:7946"), netip.MustParseAddrPort("203.0.113.7:7946")
	for _, c := range []struct {
		at          netip.AddrPort
		https, http uint16
		nodeURL     string
		secure      bool
		want        string
	}{
		{public, 443, 8080, "https://x.example.org", true, "203.0.113.7:443 with TLS, x.example.org:443 with TLS"},
		{public, 0, 8080, "http://x.example.org:81", true, ""},
		{public, 0, 8080, "http://x.example.org", false, "203.0.113.7:8080, x.example.org:80"},
		{private, 0, 8080, "", true, "10.0.0.7:8080"},
		{private, 0, 0, "", false, ""},
		{private, 0, 0, "https://[2001:db8::7]:8443", true, "[2001:db8::7]:8443 with TLS"},
	} {
		var got []string
		for _, u := range p.upstreamsOf(member.Member{Addr: c.at, Meta: member.Meta{HTTPS: c.https, HTTP: c.http}}, c.nodeURL, c.secure) {
			if u.TLS != nil {
				u.Addr += " with TLS"
			}
			got = append(got, u.Addr)
		}
		if all := strings.Join(got, ", "); all != c.want {
			t.Errorf("%+v: %s", c, all)
		}
	}
}
