//go:build linux && !race

package edge

import (
	"encoding/binary"
	"fmt"
	"net"
	"net/netip"
	"testing"

	"github.com/pion/srtp/v3"

	"github.com/atoll-mesh/atoll/node/edge/socket"
	"github.com/atoll-mesh/atoll/tools/testconn"
)

// cipherPair returns a protector and an unprotector with the same key.
func cipherPair(t testing.TB) (*protector, *unprotector) {
	t.Helper()
	const profile = srtp.ProtectionProfileAeadAes128Gcm
	key, salt := make([]byte, 16), make([]byte, 12)
	protect, err := newProtector(key, salt, profile)
	if err != nil {
		t.Fatal(err)
	}
	unprotect, err := newUnprotector(key, salt, profile)
	if err != nil {
		t.Fatal(err)
	}
	return protect, unprotect
}

// BenchmarkProtectInPlace measures index reservation and protection of 1100 bytes, and nothing else.
func BenchmarkProtectInPlace(b *testing.B) {
	protect, _ := cipherPair(b)
	buf := make([]byte, 1100, bufferSize)
	buf[0], buf[1] = 0x80, 100
	seq := uint16(0)
	b.ReportAllocs()
	for b.Loop() {
		seq++
		binary.BigEndian.PutUint16(buf[2:], seq)
		if _, err := protect.protectRTP(buf); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkUnprotect measures the replay check and unprotection of 1100 bytes. Half of the time goes to protecting the
// next packet.
func BenchmarkUnprotect(b *testing.B) {
	protect, unprotect := cipherPair(b)
	buf := make([]byte, 1100, bufferSize)
	seq := uint16(0)
	b.ReportAllocs()
	for b.Loop() {
		seq++
		buf[0], buf[1] = 0x80, 100
		binary.BigEndian.PutUint16(buf[2:], seq)
		protected, err := protect.protectRTP(buf)
		if err != nil {
			b.Fatal(err)
		}
		if _, err := unprotect.unprotectRTP(protected); err != nil {
			b.Fatal(err)
		}
	}
}

func TestUnprotectDoesNotAllocate(t *testing.T) {
	protect, unprotect := cipherPair(t)
	buf := make([]byte, 1100, bufferSize)
	seq := uint16(0)
	once := func() {
		seq++
		buf[0], buf[1] = 0x80, 100
		binary.BigEndian.PutUint16(buf[2:], seq)
		protected, err := protect.protectRTP(buf)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := unprotect.unprotectRTP(protected); err != nil {
			t.Fatal(err)
		}
	}
	once()
	if n := allocations(1000, once); n != 0 {
		t.Errorf("%v allocations to protect and unprotect a packet", n)
	}
}

// BenchmarkSendRun sends protected packets to 50 clients that do not read, singly and in GSO runs.
func BenchmarkSendRun(b *testing.B) {
	for _, length := range []int{1, 3, 6, 10} {
		b.Run(fmt.Sprintf("length=%d", length), func(b *testing.B) {
			listening := testconn.ListenUDP(b)
			sock, err := socket.Open(listening)
			if err != nil {
				b.Fatal(err)
			}
			defer sock.Close()
			tx := sock.Sender()
			defer tx.Close()
			var routes []*socket.Route
			for range 50 {
				conn := testconn.ListenUDP(b)
				conn.SetReadBuffer(4096)
				routes = append(routes, sock.Route(conn.LocalAddr().(*net.UDPAddr).AddrPort(), netip.Addr{}))
			}
			packet := make([]byte, 1116)
			b.ReportAllocs()
			for b.Loop() {
				for _, r := range routes {
					for range length {
						if tx.Full() {
							tx.Send()
						}
						tx.Push(r, packet)
					}
				}
				tx.Send()
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*len(routes)*length), "ns/packet")
		})
	}
}

// A frame for many clients in one batch is indexed, padded, protected and sent without allocating.
func TestSendingFramesDoesNotAllocate(t *testing.T) {
	e := listen(t)
	var transports []*Transport
	for range 10 {
		tr, conn, _ := connectDirectly(t, e, forwarder{})
		conn.SetReadBuffer(4096)
		transports = append(transports, tr)
	}
	seq := uint16(0)
	frame := func() {
		transports[0].shard.Hold()
		for range 6 {
			seq++
			for _, tr := range transports {
				b := append(tr.Buffer(), make([]byte, 1000+seq%2)...)
				b[0], b[1], b[11] = 0x80, 100, 1
				binary.BigEndian.PutUint16(b[2:], seq)
				if err := tr.SendRTP(b); err != nil {
					t.Fatal(err)
				}
			}
		}
		transports[0].shard.Release()
	}
	for range 50 {
		frame() // lets the lists grow to their final size
	}
	if n := allocations(200, frame); n != 0 {
		t.Errorf("%v allocations in 60 packets", n)
	}
}
