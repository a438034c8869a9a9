package link

import (
	"encoding/binary"
	"net"
	"net/netip"
	"slices"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/net/ipv4"
	"golang.org/x/sys/unix"

	"github.com/atoll-mesh/atoll/tools/testconn"
)

// coalesced returns what the kernel reads with GRO, after a control message of another kind.
func coalesced(data string, size uint32) ipv4.Message {
	gro := make([]byte, unix.CmsgSpace(4))
	h := (*unix.Cmsghdr)(unsafe.Pointer(&gro[0]))
	h.Level, h.Type = unix.SOL_UDP, unix.UDP_GRO
	h.SetLen(unix.CmsgLen(4))
	binary.NativeEndian.PutUint32(gro[unix.CmsgLen(0):], size)
	control := append(unix.PktInfo4(&unix.Inet4Pktinfo{Ifindex: 1}), gro...)
	return ipv4.Message{Buffers: [][]byte{[]byte(data + "stale")}, N: len(data), OOB: control, NN: len(control)}
}

// readQUICPackets reads at least n, two at a time.
func readQUICPackets(t *testing.T, s *udpSocket, n int) (packets []string) {
	t.Helper()
	messages := []ipv4.Message{{Buffers: [][]byte{make([]byte, 8)}}, {Buffers: [][]byte{make([]byte, 8)}}}
	for len(packets) < n {
		kept, err := s.ReadBatch(messages, 0)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range messages[:kept] {
			packets = append(packets, string(m.Buffers[0][:m.N]))
		}
	}
	return packets
}

func TestCoalescedReadsAreSplit(t *testing.T) {
	var others []string
	s := &udpSocket{handle: func(_ netip.AddrPort, datagram []byte) { others = append(others, string(datagram)) }}
	cut := coalesced("Q7Q8", 2)
	cut.NN = len(cut.OOB) - unix.CmsgSpace(4) + unix.SizeofCmsghdr
	s.unread = []ipv4.Message{
		coalesced("Q1a\x20bbQ2aQ3aQ4", 3), coalesced("\x20c\x31d", 2), coalesced("", 2), coalesced("Q5", 9), coalesced("Q6Q6", 0), cut,
	}
	if got, want := readQUICPackets(t, s, 7), []string{"Q1a", "Q2a", "Q3a", "Q4", "Q5", "Q6Q6", "Q7Q8"}; !slices.Equal(got, want) {
		t.Errorf("QUIC %q, want %q", got, want)
	}
	if want := []string{"\x20bb", "\x20c", "\x31d", ""}; !slices.Equal(others, want) {
		t.Errorf("others %q, want %q", others, want)
	}
}

func TestSegmentsArriveAsDatagrams(t *testing.T) {
	for name, prepare := range map[string]func(s *udpSocket){
		"with GSO":    func(*udpSocket) {},
		"without GSO": func(s *udpSocket) { s.gso.Store(false) },
		"GSO fails": func(s *udpSocket) {
			raw, _ := s.SyscallConn()
			_ = raw.Control(func(fd uintptr) { _ = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_NO_CHECK, 1) }) // GSO needs checksums
		},
	} {
		t.Run(name, func(t *testing.T) {
			from, to := newSocket(testconn.ListenUDP(t), nil).(*udpSocket), newSocket(testconn.ListenUDP(t), nil).(*udpSocket)
			prepare(from)
			w := &shimWriter{shim: &shim{peer: &peer{e: &Endpoint{socket: from}, path: to.LocalAddr().(*net.UDPAddr).AddrPort()}}}
			w.sendSegments([]byte("Q1aQ2aQ3"), 3)
			w.sendSegments([]byte("Q4a"), 3)
			_ = to.SetReadDeadline(time.Now().Add(20 * time.Second))
			if got, want := readQUICPackets(t, to, 4), []string{"Q1a", "Q2a", "Q3", "Q4a"}; !slices.Equal(got, want) {
				t.Errorf("%q, want %q", got, want)
			}
		})
	}
}
