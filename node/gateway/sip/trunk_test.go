package sip

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/gateway/sip/transport"
)

func (r *rig) advertise(addresses string) {
	r.server.opts.Public = func() (all []netip.Addr) {
		for address := range strings.FieldsSeq(addresses) {
			all = append(all, netip.MustParseAddr(address))
		}
		return all
	}
}

func (r *rig) flowTo(peer string) transport.Flow {
	return r.server.endpoint.Flow("udp", netip.AddrPortFrom(netip.MustParseAddr(peer), 5060))
}

func TestTrunkAdmitsItsLatest64Servers(t *testing.T) {
	var tr trunk
	server := func(i int) netip.Addr { return netip.MustParseAddr(fmt.Sprint("2001:db8::", i)) }
	for i := range 65 {
		tr.addServer(server(i))
		tr.addServer(server(0))
	}
	equal(t, "admitted", [3]bool{tr.has(server(0).WithZone("eth0")), tr.has(server(1)), tr.has(server(2))}, [3]bool{true, false, true})
}

func TestDialledAccountChoosesAmongTheTrunksOfASource(t *testing.T) {
	s := &Server{trunks: []*trunk{{settings: config.Trunk{Account: config.Account{User: "foreign"}}}}}
	for _, user := range []string{"first", "second", ""} {
		s.trunks = append(s.trunks, &trunk{settings: config.Trunk{Networks: byAddress.Networks, Account: config.Account{User: user}}})
	}
	for dialled, want := range map[string]string{"": "first", "foreign": "first", "second": "second"} {
		equal(t, dialled, s.trunkFor(netip.MustParseAddr("192.0.2.1"), dialled).settings.Account.User, want)
	}
}

func TestContactSuitsThePeer(t *testing.T) {
	run(t, func(r *rig) {
		const local = "198.51.100.1:5060"
		for _, c := range []struct{ peer, seenAs, over, dialled, public, want string }{
			{peer: "192.0.2.1", seenAs: "203.0.113.1:7", over: "udp", dialled: local, want: "203.0.113.1:7"},
			{peer: "192.0.2.1", seenAs: "203.0.113.1:7", over: "tcp", want: local},
			{peer: "10.0.0.2", seenAs: "203.0.113.1:7", over: "udp", want: local},
			{peer: "2001:db8::2", seenAs: "203.0.113.1:7", over: "udp", want: local},
			{peer: "fd00::2", over: "udp", want: local},
			{peer: "192.0.2.1", dialled: "198.51.100.1:0", public: "203.0.113.1", want: local},
			{peer: "192.0.2.1", public: "203.0.113.1 198.51.100.1", want: local},
			{peer: "127.0.0.1", public: "10.0.0.1", want: local},
			{peer: "10.0.0.2", public: "127.0.0.1 10.0.0.1", want: "10.0.0.1:5060"},
		} {
			seenAs, _ := netip.ParseAddrPort(c.seenAs)
			dialled, _ := netip.ParseAddrPort(c.dialled)
			r.advertise(c.public)
			tr := &trunk{seenAs: seenAs, settings: config.Trunk{Account: config.Account{Transport: c.over}}}
			equal(r, fmt.Sprint(c), r.server.contactFor(tr, r.flowTo(c.peer), dialled).String(), c.want)
		}
	})
}

func TestWhereAPeerMayDirectAudio(t *testing.T) {
	run(t, func(r *rig) {
		r.advertise("198.51.100.2")
		d := &dialog{server: r.server, trunk: &trunk{}, contact: netip.MustParseAddrPort("198.51.100.3:5060")}
		d.trunk.addServer(netip.MustParseAddr("10.0.0.9"))
		for way, want := range map[string]bool{
			"192.0.2.1 to 203.0.113.1": true, "192.0.2.1 to 10.0.0.9": true, "10.0.0.2 to 10.0.0.3": true, "127.0.0.1 to 127.0.0.1": true,
			"192.0.2.1 to 10.0.0.3": false, "10.0.0.2 to 127.0.0.1": false, "127.0.0.1 to 10.0.0.3": true,
			"192.0.2.1 to 198.51.100.1": false, "192.0.2.1 to 198.51.100.2": false, "192.0.2.1 to 198.51.100.3": false,
		} {
			peer, address, _ := strings.Cut(way, " to ")
			d.flow = r.flowTo(peer)
			equal(r, way, d.mayReach(netip.MustParseAddr(address)), want)
		}
	})
}
