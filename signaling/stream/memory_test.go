package stream

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"testing"
	"time"
)

// BenchmarkIdleSession reports what a bound session takes while nothing happens, without kernel and TLS.
func BenchmarkIdleSession(b *testing.B) {
	const sessions = 500
	s := NewServer(Config{Domain: "meet.test", Node: "n1", Handler: silent{}})
	h := httptest.NewServer(s)
	defer h.Close()
	defer s.Close()
	for b.Loop() {
		before := memory()
		var conns []net.Conn
		for range sessions {
			conns = append(conns, plainClient(b, h.Listener.Addr().String()))
		}
		b.ReportMetric(float64(memory()-before)/sessions, "B/session")
		for _, c := range conns {
			_ = c.Close()
		}
		for s.Stats().Sockets > 0 {
			runtime.Gosched()
		}
	}
}

type silent struct{ Handler }

func (silent) Bound(*Session)         {}
func (silent) Closed(*Session, Cause) {}

func memory() uint64 {
	runtime.GC()
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc + m.StackInuse
}

// BenchmarkIdleSocket reports what a socket at the standby takes after a ping, without the kernel. Only the client's TCP socket is counted too.
func BenchmarkIdleSocket(b *testing.B) {
	for _, scheme := range []string{"ws", "wss"} {
		b.Run(scheme, func(b *testing.B) {
			s := NewServer(Config{Domain: "meet.test", Node: "n1", Standby: everyStandby{}, Limits: Limits{Ping: 3 * time.Second}})
			h := httptest.NewUnstartedServer(s)
			var secure *tls.Config
			if scheme == "wss" {
				h.StartTLS()
				secure = h.Client().Transport.(*http.Transport).TLSClientConfig.Clone()
				secure.ServerName = "example.com"
			} else {
				h.Start()
			}
			defer h.Close()
			defer s.Close()
			for b.Loop() {
				const sockets = 500
				before := memory()
				conns := idleClients(b, h.Listener.Addr().String(), secure, sockets)
				b.ReportMetric(float64(memory()-before)/sockets, "B/socket")
				for _, c := range conns {
					_ = c.Close()
				}
				for s.Stats().Idle > 0 {
					runtime.Gosched()
				}
			}
		})
	}
}

type everyStandby struct{ Standby }

func (everyStandby) Watch(string, func(bool)) (func(), bool) { return func() {}, true }

// idleClients opens idle sockets, answers one ping on each, and returns their TCP connections.
func idleClients(b *testing.B, address string, secure *tls.Config, count int) (conns []net.Conn) {
	b.Helper()
	var pending []*bufio.ReadWriter
	for range count {
		conn := dialTCP(b, address)
		conns = append(conns, conn)
		if secure != nil {
			conn = tls.Client(conn, secure)
		}
		pending = append(pending, bufio.NewReadWriter(upgrade(b, conn, "/?standby=1&previd="+newToken("n2").String()), bufio.NewWriter(conn)))
	}
	for _, rw := range pending {
		if _, err := rw.ReadBytes(0x89); err != nil {
			b.Fatal(err)
		}
		_, _ = rw.Write([]byte{0x8a, 0x81, 0, 0, 0, 0, '1'})
		if err := rw.Flush(); err != nil {
			b.Fatal(err)
		}
	}
	time.Sleep(100 * time.Millisecond)
	return conns
}

func dialTCP(b *testing.B, address string) net.Conn {
	b.Helper()
	conn, err := net.Dial("tcp", address)
	if err != nil {
		b.Fatal(err)
	}
	return conn
}

func upgrade(b *testing.B, conn net.Conn, path string) *bufio.Reader {
	b.Helper()
	r := bufio.NewReader(conn)
	fmt.Fprint(conn, "GET "+path+" HTTP/1.1\r\nHost: meet.test\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"+
		"Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Protocol: xmpp\r\n\r\n")
	if a, err := http.ReadResponse(r, nil); err != nil || a.StatusCode != http.StatusSwitchingProtocols { //nolint:bodyclose // the connection is the body
		b.Fatal("no upgrade", err)
	}
	return r
}

// plainClient binds with as little memory of its own as can be.
func plainClient(b *testing.B, address string) net.Conn {
	b.Helper()
	conn := dialTCP(b, address)
	r := upgrade(b, conn, "/")
	for _, m := range []string{openXML, authXML, openXML, bindXML} {
		frame := []byte{0x81, 0x80 | byte(len(m)), 0, 0, 0, 0}
		if len(m) > 125 {
			b.Fatal("the message does not fit the short frame")
		}
		if _, err := conn.Write(append(frame, m...)); err != nil {
			b.Fatal(err)
		}
	}
	var got strings.Builder
	for !strings.Contains(got.String(), "</jid>") {
		if _, err := io.CopyN(&got, r, 1); err != nil {
			b.Fatal(err)
		}
	}
	return conn
}
