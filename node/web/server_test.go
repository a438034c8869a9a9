package web

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/testconn"
)

// serve runs a server until the test ends.
func serve(t *testing.T, s *Server, l net.Listener) {
	t.Helper()
	done := make(chan error, 1)
	go func() { done <- s.Serve(l) }()
	t.Cleanup(func() {
		if err := s.Shutdown(context.Background()); err != nil {
			t.Errorf("shut down: %v", err)
		}
		if err := <-done; err != nil {
			t.Errorf("serve: %v", err)
		}
	})
}

func TestServerHasLimits(t *testing.T) {
	for _, slow := range []bool{false, true} {
		s := NewServer(http.NotFoundHandler(), nil, slow, discardLog).http
		if s.ReadHeaderTimeout == 0 || s.ReadTimeout == 0 || s.WriteTimeout == 0 || s.IdleTimeout == 0 || s.MaxHeaderBytes == 0 {
			t.Errorf("a limit is missing: %+v", s)
		}
		if slow != (s.WriteTimeout > 60*time.Second+writeTimeout) {
			t.Errorf("slow %v: write timeout %v", slow, s.WriteTimeout)
		}
	}
}

func TestLargeHeaderIsRejected(t *testing.T) {
	l := testconn.Listen(t)
	serve(t, NewServer(echo("x"), nil, false, discardLog), l)
	for size, want := range map[int]int{8 << 10: 200, 64 << 10: 431} {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+l.Addr().String()+"/", nil)
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("X-Large", strings.Repeat("a", size))
		response, err := http.DefaultTransport.RoundTrip(request)
		if err != nil {
			t.Fatal(err)
		}
		_ = response.Body.Close()
		if response.StatusCode != want {
			t.Errorf("header of %d bytes: %d, want %d", size, response.StatusCode, want)
		}
	}
	http.DefaultTransport.(*http.Transport).CloseIdleConnections()
}

func TestLimitListenerRejectsExcessConnections(t *testing.T) {
	inner := testconn.Listen(t)
	var refused atomic.Int32
	l := LimitListener(inner, 2, func() { refused.Add(1) })
	accepted := make(chan net.Conn, 8)
	go func() {
		defer close(accepted)
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			accepted <- c
		}
	}()
	t.Cleanup(func() {
		_ = l.Close()
		for c := range accepted {
			_ = c.Close()
		}
	})
	dial := func() net.Conn {
		return testconn.Dial(t, "tcp", inner.Addr().String())
	}
	dial()
	first := <-accepted
	dial()
	<-accepted
	if _, err := bufio.NewReader(dial()).ReadByte(); err == nil || refused.Load() != 1 {
		t.Errorf("third connection: %v, %d refused", err, refused.Load())
	}
	_ = first.Close()
	_ = first.Close() // frees only one slot
	dial()
	<-accepted
	if _, err := bufio.NewReader(dial()).ReadByte(); err == nil || refused.Load() != 2 {
		t.Errorf("third connection after one has gone: %v, %d refused", err, refused.Load())
	}
}

// One client is connected to each of two local addresses, and the machine loses one of them.
func TestConnectionsToLostAddressAreReset(t *testing.T) {
	inner, err := net.Listen("tcp", ":0")
	if err != nil {
		t.Fatal(err)
	}
	l := LimitListener(inner, 2, nil)
	defer l.Close()
	_, port, _ := net.SplitHostPort(l.Addr().String())
	var clients []net.Conn
	for _, ip := range []string{"127.0.0.7", "127.0.0.8"} {
		c := testconn.Dial(t, "tcp", net.JoinHostPort(ip, port))
		served, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		defer served.Close()
		clients = append(clients, c)
	}
	l.ResetConns([]netip.Addr{netip.MustParseAddr("127.0.0.7")})
	if _, err := clients[0].Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("at the lost address: %v", err)
	}
	_ = clients[1].SetReadDeadline(time.Now().Add(50 * time.Millisecond))
	if _, err := clients[1].Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("at the other one: %v", err)
	}
}

func TestShutdownClosesHangingRequests(t *testing.T) {
	l, entered, release := testconn.Listen(t), make(chan struct{}), make(chan struct{})
	s := NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		close(entered)
		<-release
	}), nil, false, discardLog)
	done := make(chan error, 1)
	go func() { done <- s.Serve(l) }()
	c := testconn.Dial(t, "tcp", l.Addr().String())
	if _, err := io.WriteString(c, "GET / HTTP/1.1\r\nHost: x\r\n\r\n"); err != nil {
		t.Fatal(err)
	}
	<-entered
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if err := s.Shutdown(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("shut down: %v", err)
	}
	if _, err := c.Read(make([]byte, 1)); err == nil {
		t.Error("the connection is still open")
	}
	close(release)
	if err := <-done; err != nil {
		t.Errorf("serve: %v", err)
	}
}

func TestTLSNeedsACertificate(t *testing.T) {
	err := NewServer(http.NotFoundHandler(), &tls.Config{MinVersion: tls.VersionTLS12}, false, discardLog).Serve(testconn.Listen(t))
	if err == nil {
		t.Error("served TLS without a certificate")
	}
}
