package tlsport

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/testcert"
)

// certificate is created once, with an expiry that suits virtual time.
var certificate = testcert.Issue(&x509.Certificate{NotBefore: time.Unix(0, 0), NotAfter: time.Unix(1<<33, 0), DNSNames: []string{"meet.test"}}, nil).TLS()

const serverAddr = "192.0.2.1:443"

// fixture is a Port with an HTTP server and a TURN stub.
type fixture struct {
	*testing.T
	net      *simnet.Network
	port     *Port
	client   *simnet.Host
	turn     chan string // the first bytes of each TURN connection
	requests chan *http.Request
}

func withPort(t *testing.T, f func(r *fixture)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		r := &fixture{T: t, net: simnet.New(1), turn: make(chan string, 100), requests: make(chan *http.Request, 100)}
		defer r.net.Close()
		r.client = r.net.Host("192.0.2.9")
		base, err := r.net.Host("192.0.2.1").Listen("tcp", ":443")
		if err != nil {
			t.Fatal(err)
		}
		r.port = Listen(base, &tls.Config{Certificates: []tls.Certificate{certificate}, NextProtos: []string{"h2", "http/1.1"}}, nil)
		server := &http.Server{
			Handler:     http.HandlerFunc(func(_ http.ResponseWriter, q *http.Request) { r.requests <- q }),
			ErrorLog:    log.New(io.Discard, "", 0),
			IdleTimeout: time.Minute,
		}
		go func() { _ = server.Serve(r.port.HTTP()) }()
		go func() {
			for {
				c, err := r.port.TURN().Accept()
				if err != nil {
					return
				}
				go func() {
					defer c.Close()
					b := make([]byte, 100)
					n, _ := io.ReadFull(c, b[:4])
					r.turn <- string(b[:n])
				}()
			}
		}()
		f(r)
		if err := server.Close(); err != nil {
			t.Error(err)
		}
		if err := r.port.Close(); err != nil {
			t.Error(err)
		}
	})
}

func (r *fixture) connect() net.Conn {
	r.Helper()
	c, err := r.client.Dial("tcp", serverAddr)
	if err != nil {
		r.Fatal(err)
	}
	return c
}

func (r *fixture) handshake(protocols ...string) *tls.Conn {
	r.Helper()
	c := tls.Client(r.connect(), &tls.Config{InsecureSkipVerify: true, NextProtos: protocols, ServerName: "meet.test"})
	if err := c.Handshake(); err != nil {
		r.Fatal(err)
	}
	return c
}

// receive waits up to a second for a value.
func receive[T any](t *testing.T, c chan T) (v T, ok bool) {
	t.Helper()
	select {
	case v = <-c:
		return v, true
	case <-time.After(time.Second):
		return v, false
	}
}

func TestProtocolDetection(t *testing.T) {
	const request = "GET /x HTTP/1.1\r\nHost: meet.test\r\n\r\n"
	for name, c := range map[string]struct {
		protocols []string
		say       string
		turn      bool
	}{
		"TURN by ALPN":             {[]string{ALPN}, "\x00\x03\x00\x00", true},
		"TURN by ALPN, among some": {[]string{"stun.nat-discovery", ALPN}, "\x00\x01\x00\x00", true},
		"TURN by its first byte":   {nil, "\x00\x03\x00\x00", true},
		"HTTP by ALPN":             {[]string{"http/1.1"}, request, false},
		"HTTP by its first byte":   {nil, request, false},
		"HTTP, and no less so":     {[]string{"http/1.1", ALPN}, request, false},
	} {
		t.Run(name, func(t *testing.T) {
			withPort(t, func(r *fixture) {
				conn := r.handshake(c.protocols...)
				defer conn.Close()
				if _, err := io.WriteString(conn, c.say); err != nil {
					t.Fatal(err)
				}
				if c.turn {
					if received, ok := receive(t, r.turn); !ok || received != c.say {
						t.Errorf("TURN got %q (%v), want %q", received, ok, c.say)
					}
					return
				}
				q, ok := receive(t, r.requests)
				if !ok || q.URL.Path != "/x" || q.Host != "meet.test" {
					t.Fatalf("HTTP got %+v", q)
				}
				answer := make([]byte, 12)
				if _, err := io.ReadFull(conn, answer); err != nil || string(answer) != "HTTP/1.1 200" {
					t.Errorf("answered %q, %v", answer, err)
				}
			})
		})
	}
}

func TestHTTP2(t *testing.T) {
	withPort(t, func(r *fixture) {
		transport := &http.Transport{
			ForceAttemptHTTP2: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true},
			DialContext: func(context.Context, string, string) (net.Conn, error) { return r.client.Dial("tcp", serverAddr) },
		}
		defer transport.CloseIdleConnections()
		answer, err := (&http.Client{Transport: transport}).Get("https://meet.test/x")
		if err != nil {
			t.Fatal(err)
		}
		_ = answer.Body.Close()
		if q, ok := receive(t, r.requests); !ok || answer.ProtoMajor != 2 || q.TLS == nil {
			t.Errorf("HTTP/%d, %+v", answer.ProtoMajor, q)
		}
	})
}

// A client is disconnected if it does not complete the handshake, or sends nothing after it.
func TestSilentClientsTimeOut(t *testing.T) {
	for name, begin := range map[string]func(r *fixture) net.Conn{
		"says nothing":               func(r *fixture) net.Conn { return r.connect() },
		"shakes hands and is silent": func(r *fixture) net.Conn { return r.handshake() },
		"begins to shake hands": func(r *fixture) net.Conn {
			c := r.connect()
			_, _ = c.Write([]byte{22, 3, 1, 0, 200, 1})
			return c
		},
	} {
		t.Run(name, func(t *testing.T) {
			withPort(t, func(r *fixture) {
				c := begin(r)
				defer c.Close()
				started := time.Now()
				_ = c.SetReadDeadline(started.Add(time.Minute))
				_, err := io.Copy(io.Discard, c)
				var netErr net.Error
				if elapsed := time.Since(started); errors.As(err, &netErr) && netErr.Timeout() || elapsed > handshakeTimeout+time.Second || elapsed < handshakeTimeout-time.Second {
					t.Errorf("closed after %v: %v", elapsed, err)
				}
				synctest.Wait()
				if s := r.port.Stats(); s != (Stats{TimedOut: 1}) {
					t.Errorf("%+v", s)
				}
			})
		})
	}
}

func TestOtherProtocols(t *testing.T) {
	withPort(t, func(r *fixture) {
		c := r.connect()
		defer c.Close()
		_, _ = io.WriteString(c, "GET / HTTP/1.1\r\n\r\n")
		if _, err := io.Copy(io.Discard, c); err != nil {
			t.Error(err)
		}
		synctest.Wait()
		if s := r.port.Stats(); s != (Stats{Failed: 1}) {
			t.Errorf("%+v", s)
		}
	})
}

func TestHandshakesAreBoundedPerAddress(t *testing.T) {
	withPort(t, func(r *fixture) {
		var crowd []net.Conn
		for range maxHandshakesPerAddress + 10 {
			if c, err := r.client.Dial("tcp", serverAddr); err == nil { // an excess connection may be reset before Dial returns
				crowd = append(crowd, c)
			}
			synctest.Wait() // the simulated accept backlog is limited
		}
		time.Sleep(time.Second)
		if s := r.port.Stats(); s.TooMany != 10 {
			t.Errorf("%+v", s)
		}
		r.client = r.net.Host("192.0.2.10")
		conn := r.handshake(ALPN)
		defer conn.Close()
		_, _ = conn.Write([]byte("\x00\x03\x00\x00"))
		if _, ok := receive(t, r.turn); !ok {
			t.Error("another address is locked out")
		}
		time.Sleep(handshakeTimeout)
		synctest.Wait()
		r.port.mu.Lock()
		defer r.port.mu.Unlock()
		if s := r.port.Stats(); s.TimedOut != maxHandshakesPerAddress || len(r.port.byAddress) != 0 || r.port.total != 0 {
			t.Errorf("%+v, left %v", s, r.port.byAddress)
		}
		for _, c := range crowd {
			_ = c.Close()
		}
	})
}

func TestListenersCloseIndependently(t *testing.T) {
	withPort(t, func(r *fixture) {
		if err := r.port.TURN().Close(); err != nil {
			t.Fatal(err)
		}
		turn := r.handshake(ALPN)
		defer turn.Close()
		if _, err := io.Copy(io.Discard, turn); err != nil && !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Errorf("TURN: %v", err)
		}
		web := r.handshake("http/1.1")
		defer web.Close()
		_, _ = io.WriteString(web, "GET /x HTTP/1.1\r\nHost: meet.test\r\n\r\n")
		if _, ok := receive(t, r.requests); !ok {
			t.Error("closing TURN closed HTTP")
		}
	})
}

func TestCloseInterruptsHandshakes(t *testing.T) {
	withPort(t, func(r *fixture) {
		conns := []net.Conn{r.connect(), r.handshake()}
		started := time.Now()
		if err := r.port.Close(); err != nil {
			t.Error(err)
		}
		if elapsed := time.Since(started); elapsed > time.Second {
			t.Errorf("it took %v", elapsed)
		}
		for _, c := range conns {
			_ = c.Close()
		}
	})
}
