package socket

import (
	"errors"
	"net"
	"net/netip"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/atoll-mesh/atoll/tools/testconn"
)

// RTCP arrives on the second socket of the port and everything else on the first, at any size and in both address
// families.
func TestRTCPIsSteeredToSecondSocket(t *testing.T) {
	for _, network := range []string{"udp4", "udp6", "udp"} {
		conn, err := net.ListenUDP(network, nil)
		if err != nil {
			t.Logf("no %s here: %v", network, err)
			continue
		}
		s, err := openBatch(conn)
		if err != nil {
			t.Fatal(err)
		}
		if s.rtcp == nil {
			t.Fatalf("%s: there is no second socket", network)
		}
		for _, from := range []string{"127.0.0.1", "::1"} {
			if network == "udp4" && from == "::1" || network == "udp6" && from == "127.0.0.1" {
				continue
			}
			client, err := net.DialUDP("udp", nil, &net.UDPAddr{IP: net.ParseIP(from), Port: int(s.Addr().Port())})
			if err != nil {
				t.Fatal(err)
			}
			sent := []struct {
				data []byte
				rtcp bool
			}{
				{data: []byte{0x80, 111, 1}},
				{data: []byte{0x90, 111 | 0x80, 2}},
				{data: []byte{0x80, 191, 3}},
				{[]byte{0x80, 192, 4}, true},
				{[]byte{0xbf, 205, 5}, true},
				{[]byte{0x81, 223, 6}, true},
				{data: []byte{0x81, 224, 7}},
				{data: []byte{0, 201, 8}},
				{data: []byte{22, 201, 9}},
				{data: []byte{0xc0, 201, 10}},
				{data: []byte{0x80}},
				{},
			}
			var want [2][]byte
			for _, p := range sent {
				if _, err := client.Write(p.data); err != nil {
					t.Fatal(err)
				}
				if p.rtcp {
					want[1] = append(want[1], p.data...)
				} else {
					want[0] = append(want[0], p.data...)
				}
			}
			client.Close()
			var got [2][]byte
			take := func(i int, in *recvBuffers) {
				for j := range in.n {
					data, _, to, at, ok := in.Datagram(j)
					if !ok || at.IsZero() || to.String() != from {
						t.Errorf("%s: arrived at %v, to %v", network, at, to)
					}
					got[i] = append(got[i], data...)
				}
			}
			for end := time.Now().Add(testTimeout); len(got[0])+len(got[1]) < len(want[0])+len(want[1]) && time.Now().Before(end); {
				if n, err := s.Receive(time.Millisecond); err != nil {
					t.Fatal(err)
				} else if n > 0 {
					take(0, s.media)
				}
				if s.ReceiveRTCP() > 0 {
					take(1, s.rtcp)
				}
			}
			for i := range want {
				if !slices.Equal(got[i], want[i]) {
					t.Errorf("%s from %s: socket %d got %v, want %v", network, from, i, got[i], want[i])
				}
			}
		}
		s.Stop()
		s.Close()
	}
}

// The reader is woken by datagrams for its socket, and not by those that leave, arrive on the other socket or arrived
// earlier.
func TestReaderWakesOnlyForItsSocket(t *testing.T) {
	conn := testconn.ListenUDP(t)
	s, err := openBatch(conn)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	client := testconn.DialUDP(t, "udp4", net.UDPAddrFromAddrPort(s.Addr()))
	type got struct {
		n   int
		err error
	}
	results, next := make(chan got), make(chan struct{})
	go func() {
		for range next {
			n, err := s.Receive(testTimeout)
			results <- got{n, err}
		}
	}()
	defer close(next)
	for i := range 100 {
		next <- struct{}{}
		client.Write([]byte{0x80, 205})
		client.Write([]byte{0x80, 111})
		if g := <-results; g.n != 1 || g.err != nil {
			t.Fatalf("read %d, %v", g.n, g.err)
		}
		client.Write([]byte{0x80, 112}) // no goroutine is reading now
		time.Sleep(time.Duration(i%3) * 100 * time.Microsecond)
		next <- struct{}{}
		if g := <-results; g.n != 1 || g.err != nil {
			t.Fatalf("read %d, %v", g.n, g.err)
		}
	}
	for _, d := range []time.Duration{-1, 0, 5 * time.Millisecond} {
		client.Write([]byte{0x80, 205})
		begin := time.Now()
		if n, err := s.Receive(d); n != 0 || err != nil || time.Since(begin) < d {
			t.Errorf("read %d within %v, %v", n, time.Since(begin), err)
		}
	}
	next <- struct{}{}
	s.Stop()
	if g := <-results; !errors.Is(g.err, net.ErrClosed) {
		t.Errorf("after Stop: %v", g.err)
	}
}

// RTCP is steered correctly with IP options, and without a checksum.
func TestRTCPIsFoundBehindIPOptions(t *testing.T) {
	nops := "\x01\x01\x01\x00"
	for _, c := range []struct {
		name, to string
		set      func(fd int) error
	}{
		{"IPv4 options", "127.0.0.1", func(fd int) error { return unix.SetsockoptString(fd, unix.IPPROTO_IP, unix.IP_OPTIONS, nops) }},
		{"no checksum", "127.0.0.1", func(fd int) error { return unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_NO_CHECK, 1) }},
	} {
		conn, err := net.ListenUDP("udp", nil)
		if err != nil {
			t.Fatal(err)
		}
		s, err := openBatch(conn)
		if err != nil {
			t.Fatal(err)
		}
		client, err := net.DialUDP("udp", nil, &net.UDPAddr{IP: net.ParseIP(c.to), Port: int(s.Addr().Port())})
		if err != nil {
			t.Fatal(err)
		}
		raw, err := client.SyscallConn()
		if err != nil {
			t.Fatal(err)
		}
		raw.Control(func(fd uintptr) { err = c.set(int(fd)) })
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		for _, b := range [][]byte{{0x80, 205, 1}, {0x80, 111, 2}, {0x80, 201, 3}, {0, 1, 4}, {22, 254, 5}} {
			if _, err := client.Write(b); err != nil {
				t.Fatal(err)
			}
		}
		var media, rtcp int
		for end := time.Now().Add(testTimeout); media+rtcp < 5 && time.Now().Before(end); {
			n, err := s.Receive(time.Millisecond)
			if err != nil {
				t.Fatal(err)
			}
			media += n
			rtcp += s.ReceiveRTCP()
		}
		if media != 3 || rtcp != 2 {
			t.Errorf("%s: %d and %d of RTCP, want 3 and 2", c.name, media, rtcp)
		}
		client.Close()
		s.Stop()
		s.Close()
	}
}

// Clients reach their sockets with media and RTCP, in both address families. When there are too many to list, the others spread evenly.
func TestClientsAreSteeredToSiblings(t *testing.T) {
	for _, to := range []string{"127.0.0.1", "::1"} {
		for _, clients := range []int{2, maxRanges, 800} {
			sockets := openSiblings(t, 5)
			owners, want := make(map[netip.AddrPort]int), make([][]uint16, len(sockets))
			var conns []*net.UDPConn
			for i := range clients {
				client, err := net.DialUDP("udp", nil, &net.UDPAddr{IP: net.ParseIP(to), Port: int(sockets[0].Addr().Port())})
				if err != nil {
					t.Skipf("no route to %s: %v", to, err)
				}
				from, owner := client.LocalAddr().(*net.UDPAddr).AddrPort(), 1+i%4
				conns, owners[from], want[owner] = append(conns, client), owner, append(want[owner], from.Port())
			}
			if err := sockets[0].Steer(owners); err != nil {
				t.Fatal(err)
			}
			for _, client := range conns {
				client.Write([]byte{0x80, 100})
				client.Write([]byte{0x80, 200})
				client.Close()
			}
			for i, s := range sockets {
				media := sourcePorts(s.Media(), func() int { n, _ := s.Receive(10 * time.Millisecond); return n })
				rtcp := sourcePorts(s.RTCP(), s.ReceiveRTCP)
				slices.Sort(want[i])
				if !slices.Equal(media, rtcp) || clients <= maxRanges && !slices.Equal(media, want[i]) || len(media) < len(want[i])/2 || i == 0 && len(media) > 0 {
					t.Errorf("%s: socket %d has the media of %d clients and the RTCP of %d, want %d", to, i, len(media), len(rtcp), len(want[i]))
				}
			}
		}
	}
}

func openSiblings(t *testing.T, n int) []Socket {
	t.Helper()
	conn, err := net.ListenUDP("udp", nil)
	if err != nil {
		t.Fatal(err)
	}
	first, err := Open(conn)
	var all []Socket
	for s := first; ; s, err = first.Sibling() {
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { s.Stop(); s.Close() })
		if all = append(all, s); len(all) == n {
			return all
		}
	}
}

func sourcePorts(in RecvBatch, receive func() int) (ports []uint16) {
	for n := receive(); n > 0; n = receive() {
		for i := range n {
			_, from, _, _, _ := in.Datagram(i)
			ports = append(ports, from.Port())
		}
	}
	slices.Sort(ports)
	return ports
}
