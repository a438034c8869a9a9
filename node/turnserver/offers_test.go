package turnserver

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/address"
	"github.com/atoll-mesh/atoll/node/policy/binding"
)

// peers is a cluster of nodes without names in DNS.
type peers struct {
	members []member.Member
	links   []link.Report
}

func (p *peers) add(name identity.Name, region, media string, rtt time.Duration) {
	meta := member.Meta{Region: region, Media: []netip.AddrPort{netip.MustParseAddrPort(media)}, TURN: 3478}
	p.members = append(p.members, member.Member{Name: name, State: member.Alive, Meta: meta})
	var l link.Report
	l.Name, l.Alive, l.RTT = name, true, rtt
	p.links = append(p.links, l)
}

func (p *peers) Gossiped() []member.Member                   { return p.members }
func (p *peers) Links() []link.Report                        { return p.links }
func (*peers) Policy() *binding.Policy                       { return nil }
func (*peers) Own() address.Site                             { return address.Site{} }
func (*peers) Site(member.Member) address.Site               { return address.Site{} }
func (*peers) TURNS(address.Site, uint16) []address.HostPort { return nil }

func TestNearStandbyIsOfferedFirst(t *testing.T) {
	cluster := &peers{}
	cluster.add("nearest", "eu", "192.0.2.1:10000", time.Millisecond)
	cluster.add("regional", "eu", "192.0.2.2:10000", 20*time.Millisecond)
	cluster.add("abroad", "uk", "192.0.2.3:10000", 20*time.Millisecond)
	offers := Offers{
		Name: "own", Region: "eu", Keyring: identity.NewKeyring(identity.NewSecret()), Cluster: cluster, Sites: cluster,
		Candidates: func() []netip.AddrPort { return []netip.AddrPort{netip.MustParseAddrPort("192.0.2.9:10000")} },
		Standby:    func(client string) identity.Name { return identity.Name(client) },
	}
	for standby, want := range map[string][]string{
		"regional": {"192.0.2.2", "192.0.2.1"},
		"abroad":   {"192.0.2.1", "192.0.2.3"},
		"":         {"192.0.2.1", "192.0.2.3"},
	} {
		var hosts []string
		for _, s := range offers.Services(standby) {
			if s.Type == "turn" && s.Transport == "udp" {
				hosts = append(hosts, s.Host)
			}
		}
		if !slices.Equal(hosts, want) {
			t.Errorf("with the standby %q the servers are %v, want %v", standby, hosts, want)
		}
	}
}
