package turnserver

import (
	"crypto/tls"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/pion/stun/v4"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/address"
	"github.com/atoll-mesh/atoll/node/address/discovery"
	"github.com/atoll-mesh/atoll/tools/testconn"
	"github.com/atoll-mesh/atoll/turn"
)

// The client uses one of several addresses of the machine, and its connected socket accepts responses from no other.
func TestTURNRespondsFromTheRequestedAddress(t *testing.T) {
	sockets, err := Listen("", 0, 0)
	if err != nil {
		t.Fatal(err)
	}
	server, err := turn.Start(turn.Config{Realm: "meet.test", Keys: identity.Derived(identity.NewKeyring(identity.NewSecret()), CredentialKey), UDP: sockets.udp, TCP: sockets.tcp})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = server.Close() }()
	for _, ip := range []string{"127.0.0.1", "127.0.0.7"} {
		conn := testconn.Dial(t, "udp", net.JoinHostPort(ip, strconv.Itoa(int(sockets.Ports().Plain))))
		if _, err := conn.Write(stun.MustBuild(stun.TransactionID, stun.BindingRequest).Raw); err != nil {
			t.Fatal(err)
		}
		_ = conn.SetReadDeadline(time.Now().Add(2 * time.Minute))
		b := make([]byte, 1500)
		n, err := conn.Read(b)
		if err != nil {
			t.Fatalf("%s: %v", ip, err)
		}
		var mapped stun.XORMappedAddress
		if m := (&stun.Message{Raw: b[:n]}); m.Decode() != nil || mapped.GetFrom(m) != nil || mapped.String() != conn.LocalAddr().String() {
			t.Errorf("%s: %v is mapped to %v", ip, conn.LocalAddr(), mapped)
		}
	}
}

// unshared are listeners without limits and without an HTTPS port.
type unshared struct{}

func (unshared) WrapPublic(l net.Listener) net.Listener { return l }

func (unshared) ShareHTTPS(func(net.Listener, *tls.Config) net.Listener) {}

func TestPeersAreTheMediaPortsOfLiveNodes(t *testing.T) {
	own, alive, dead := netip.MustParseAddrPort("127.0.0.1:10000"), netip.MustParseAddrPort("127.0.0.2:10000"), netip.MustParseAddrPort("127.0.0.3:10000")
	server, err := Listen("127.0.0.1", 0, 0)
	if err != nil {
		t.Fatal(err)
	}
	err = server.Start(Config{
		Realm: "meet.test", Keyring: identity.NewKeyring(identity.NewSecret()), Listeners: unshared{}, Addresses: discovery.NewAddresses(address.Config{}, nil),
		MediaSocket: own, Candidates: func() []netip.AddrPort { return []netip.AddrPort{own} },
		Members: func() []member.Member {
			return []member.Member{
				{Self: true, Meta: member.Meta{Media: []netip.AddrPort{own}}},
				{State: member.Alive, Meta: member.Meta{Media: []netip.AddrPort{alive}}},
				{State: member.Dead, Meta: member.Meta{Media: []netip.AddrPort{dead}}},
			}
		},
	})
	if err := errors.Join(err, server.Close()); err != nil {
		t.Fatal(err)
	}
	if want := []netip.AddrPort{own, alive}; !slices.Equal(server.peers, want) {
		t.Errorf("peers are %v, want %v", server.peers, want)
	}
}
