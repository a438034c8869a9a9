package edge

import (
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/atoll-mesh/atoll/node/edge/socket"
	"github.com/atoll-mesh/atoll/tools/testconn"
)

// On a multi-homed machine the reply comes from the address that the request was sent to, in both address families.
func TestReplySourceIsRequestDestination(t *testing.T) {
	e, err := Listen(Config{Listen: ":0"})
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	tr := openTransport(t, e, newRecorder(t))
	for _, to := range []string{"127.0.0.1", "127.0.0.2", "::1"} {
		conn, err := net.ListenUDP("udp", nil)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		b := &manualICE{t: t, local: tr.LocalCredentials(), ufrag: "u", pwd: "p"}
		addr := netip.AddrPortFrom(netip.MustParseAddr(to), e.Addr().Port())
		if _, err := conn.WriteToUDPAddrPort(b.request(b.local.Pwd), addr); err != nil {
			if addr.Addr().Is6() {
				t.Logf("no IPv6 here: %v", err)
				continue
			}
			t.Fatal(err)
		}
		conn.SetReadDeadline(time.Now().Add(testTimeout))
		_, from, err := conn.ReadFromUDPAddrPort(make([]byte, 2000))
		if err != nil {
			t.Fatalf("%s: %v", to, err)
		}
		if got := netip.AddrPortFrom(from.Addr().Unmap(), from.Port()); got != addr {
			t.Errorf("sent to %v, reply from %v", addr, got)
		}
	}
}

func TestAdvertisedAddressesAreTheCandidates(t *testing.T) {
	e, err := Listen(Config{Listen: "127.0.0.1:0", Advertise: []string{"192.0.2.1", "[2001:db8::1]:443", "::ffff:192.0.2.2"}})
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	port := e.Addr().Port()
	want := []Candidate{
		{netip.AddrPortFrom(netip.MustParseAddr("192.0.2.1"), port), 2130706431, "1"},
		{netip.MustParseAddrPort("[2001:db8::1]:443"), 2130706175, "2"},
		{netip.AddrPortFrom(netip.MustParseAddr("192.0.2.2"), port), 2130705919, "3"},
	}
	if diff := cmp.Diff(want, e.Candidates(), cmpopts.EquateComparable(netip.AddrPort{})); diff != "" {
		t.Error(diff)
	}
	if _, err := Listen(Config{Listen: "127.0.0.1:0", Advertise: []string{"example.org"}}); err == nil {
		t.Error("a host name was accepted as an address")
	}
}

func TestSetAdvertisedChangesCandidates(t *testing.T) {
	e := listen(t)
	before := e.Candidates()
	if changed, err := e.SetAdvertised(nil); changed || err != nil {
		t.Errorf("nothing is new: %v, %v", changed, err)
	}
	changed, err := e.SetAdvertised([]string{"192.0.2.7"})
	if got := e.Candidates(); !changed || err != nil || len(got) != 1 || got[0].Addr != netip.AddrPortFrom(netip.MustParseAddr("192.0.2.7"), e.Addr().Port()) {
		t.Errorf("%v, %v, %v", got, changed, err)
	}
	if _, err := e.SetAdvertised([]string{"nowhere"}); err == nil || len(e.Candidates()) != 1 {
		t.Errorf("a name: %v, %v", err, e.Candidates())
	}
	if changed, err := e.SetAdvertised(nil); !changed || err != nil || !slices.Equal(e.Candidates(), before) {
		t.Errorf("back: %v, %v, %v", e.Candidates(), changed, err)
	}
}

func TestUnspecifiedAddressAdvertisesLoopback(t *testing.T) {
	list, err := hostCandidates(netip.MustParseAddrPort("[::]:5"), nil)
	if err != nil || len(list) != 1 || list[0].Addr != netip.MustParseAddrPort("127.0.0.1:5") {
		t.Errorf("%v, %v", list, err)
	}
}

func TestPortInUseIsAnError(t *testing.T) {
	e := listen(t)
	_, err := Listen(Config{Listen: e.Addr().String()})
	if err == nil || !strings.Contains(err.Error(), e.Addr().String()) {
		t.Errorf("the error is %v", err)
	}
}

// A datagram that arrives during the wait for a frame is returned at once, and an empty wait lasts its full time.
func TestReceiveWaitsForRestOfFrame(t *testing.T) {
	conn := testconn.ListenUDP(t)
	s, err := socket.Open(conn)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	defer s.Stop()
	client := testconn.DialUDP(t, "udp4", net.UDPAddrFromAddrPort(s.Addr()))
	if _, err := client.Write([]byte{0x80, 111}); err != nil {
		t.Fatal(err)
	}
	if n, err := s.Receive(testTimeout); n != 1 || err != nil {
		t.Errorf("received %d, %v", n, err)
	}
	begin := time.Now()
	if n, err := s.Receive(maxFrameWait); n != 0 || err != nil || time.Since(begin) < maxFrameWait {
		t.Errorf("received %d within %v, %v", n, time.Since(begin), err)
	}
}
