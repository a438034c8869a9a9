package edge

import (
	"bytes"
	"encoding/binary"
	"net"
	"net/netip"
	"syscall"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/edge/socket"
	"github.com/atoll-mesh/atoll/tools/testconn"
)

// Packets of all sizes for several clients, sent in one batch, arrive intact, in order and as separate datagrams, with
// and without GSO.
func TestBatchArrivesAsSeparateDatagrams(t *testing.T) {
	for _, segmentation := range []bool{true, false} {
		e := listen(t)
		for _, shard := range e.shards {
			s := &shard.egress
			s.sending.Lock()
			if !s.tx.GSOEnabled() {
				t.Error("the kernel does not support GSO")
			}
			if !segmentation {
				s.tx.DisableGSO()
			}
			s.sending.Unlock()
		}
		const clients, packets = 3, 60
		var sessions []*ICESession
		var conns []*net.UDPConn
		for range clients {
			tr, conn, _ := connectDirectly(t, e, forwarder{})
			sessions, conns = append(sessions, tr.ICESession()), append(conns, conn)
		}
		body := func(client, i int) []byte {
			b := bytes.Repeat([]byte{byte(client)}, []int{1100, 1100, 1099, 1100, 1, 1200}[i%6])
			return append(b, byte(i))
		}
		sessions[0].shard.Hold()
		for i := range packets {
			for c, p := range sessions {
				if err := p.Send(body(c, i)); err != nil {
					t.Fatal(err)
				}
			}
		}
		sessions[0].shard.Release()
		for c, conn := range conns {
			b := make([]byte, 65536)
			conn.SetReadDeadline(time.Now().Add(testTimeout))
			for i := range packets {
				n, err := conn.Read(b)
				if err != nil {
					t.Fatalf("client %d, packet %d: %v", c, i, err)
				}
				if !bytes.Equal(b[:n], body(c, i)) {
					t.Fatalf("client %d, packet %d: %d bytes of %d, number %d", c, i, n, b[0], b[n-1])
				}
			}
		}
		if s := e.Stats(); s.Sent != clients*packets || s.SendFailed != 0 {
			t.Errorf("%d sent, %d failed", s.Sent, s.SendFailed)
		}
	}
}

func TestPacketsWaitOnlyForABatch(t *testing.T) {
	conn := testconn.ListenUDP(t)
	sock, err := socket.Open(conn)
	if err != nil {
		t.Fatal(err)
	}
	defer sock.Close()
	s := &shard{egress: egress{stats: &counters{}, tx: sock.Sender()}}
	g := &s.egress
	defer g.close()
	p := &ICESession{shard: s}
	p.route.Store(sock.Route(conn.LocalAddr().(*net.UDPAddr).AddrPort(), netip.Addr{}))
	step := func(what string, sent uint64, do func()) {
		t.Helper()
		do()
		if got := g.stats.sent.Load(); got != sent {
			t.Errorf("%s: %d sent, want %d", what, got, sent)
		}
	}
	send := func() { g.queue(&p.queue, p, outgoing{packet: append(newBuffer(), 0x80)}) }
	step("outside a batch", 1, send)
	step("in a batch", 1, func() { g.beginBatch(); g.beginBatch(); send(); send() })
	step("at the end of one of two", 3, g.endBatch)
	step("in the other", 3, send)
	step("at its end", 4, g.endBatch)
	step("held", 4, func() { s.Hold(); send() })
	step("released in a batch", 4, func() { g.beginBatch(); s.Release() })
	step("at the end of that batch", 5, g.endBatch)
	step("released", 6, func() { s.Hold(); send(); s.Release() })
	step("a batch without end", 6+maxQueuedPackets, func() {
		g.beginBatch()
		for range maxQueuedPackets + 1 {
			send()
		}
	})
	p.route.Store(nil)
	step("without a route", 6+maxQueuedPackets, g.endBatch)
	step("without a route", 6+maxQueuedPackets, send)
	if failed := g.stats.sendFailed.Load(); failed != 2 {
		t.Errorf("%d failed, want 2", failed)
	}
}

// BenchmarkForward fans one incoming packet out to fifty clients, rewriting and protecting each copy. The clients do
// not read. CPU time is that of the process, including the kernel's share.
func BenchmarkForward(b *testing.B) {
	for name, burst := range map[string]int{"audio": 1, "video": 4} {
		b.Run(name, func(b *testing.B) {
			e := listen(b)
			const receivers = 50
			var out []*Transport
			for range receivers {
				tr, conn, _ := connectDirectly(b, e, forwarder{})
				conn.SetReadBuffer(4096)
				out = append(out, tr)
			}
			_, conn, up := connectDirectly(b, e, forwarder{func(packet []byte) {
				for i, tr := range out {
					p := append(tr.Buffer(), packet...)
					binary.BigEndian.PutUint32(p[8:], uint32(i))
					if err := tr.SendRTP(p); err != nil {
						b.Error(err)
					}
				}
			}})
			plain := make([]byte, 1100)
			plain[0], plain[1] = 0x80, 100
			seq := uint16(0)
			protected := make([]byte, 0, 1200)
			var before syscall.Rusage
			syscall.Getrusage(syscall.RUSAGE_SELF, &before)
			b.ResetTimer()
			for i := 0; i < b.N; i += burst {
				want := e.Stats().Sent + uint64(burst*receivers)
				for range burst {
					binary.BigEndian.PutUint16(plain[2:], seq)
					seq++
					s, err := up.EncryptRTP(protected, plain, nil)
					if err != nil {
						b.Fatal(err)
					}
					conn.Write(s)
				}
				for deadline := time.Now().Add(time.Second); e.Stats().Sent < want; {
					if time.Now().After(deadline) {
						b.Fatal("packets are missing")
					}
					time.Sleep(20 * time.Microsecond)
				}
			}
			var after syscall.Rusage
			syscall.Getrusage(syscall.RUSAGE_SELF, &after)
			cpu := after.Utime.Nano() + after.Stime.Nano() - before.Utime.Nano() - before.Stime.Nano()
			b.ReportMetric(float64(cpu)/float64(b.N*receivers), "cpu-ns/forward")
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*receivers), "ns/forward")
		})
	}
}

func BenchmarkProtect(b *testing.B) {
	e := listen(b)
	tr, _, _ := connectDirectly(b, e, forwarder{})
	tr.SetPipe(discard{})
	plain := make([]byte, 1100)
	plain[0], plain[1] = 0x80, 100
	for i := range b.N {
		binary.BigEndian.PutUint16(plain[2:], uint16(i))
		if err := tr.SendRTP(append(tr.Buffer(), plain...)); err != nil {
			b.Fatal(err)
		}
	}
}
