package forwarded_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"github.com/pires/go-proxyproto"
	"github.com/pires/go-proxyproto/tlvparse"

	"github.com/atoll-mesh/atoll/node/web"
	"github.com/atoll-mesh/atoll/node/web/forwarded"
	"github.com/atoll-mesh/atoll/tools/testconn"
)

// proxyHeader returns a PROXY protocol header.
func proxyHeader(t *testing.T, version byte, to string, tlvs ...proxyproto.TLV) string {
	t.Helper()
	at := func(text string) *net.TCPAddr { return net.TCPAddrFromAddrPort(netip.MustParseAddrPort(text)) }
	h := proxyproto.HeaderProxyFromAddrs(version, at("203.0.113.5:4711"), at(to))
	if err := h.SetTLVs(tlvs); err != nil {
		t.Fatal(err)
	}
	b, err := h.Format()
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func TestPROXYProtocol(t *testing.T) {
	l := forwarded.NewListener(testconn.Listen(t), nil)
	serve(t, l)
	ssl, err := tlvparse.PP2SSL{Client: tlvparse.PP2_BITFIELD_CLIENT_SSL, TLV: []proxyproto.TLV{{Type: proxyproto.PP2_SUBTYPE_SSL_VERSION, Value: []byte("TLSv1.3")}}}.Marshal()
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct{ before, want string }{
		"none":               {"", "xmpp http://h.example/xmpp-websocket from 127.0.0.1:"},
		"version 1":          {proxyHeader(t, 1, "192.0.2.1:80"), "xmpp http://h.example/xmpp-websocket from 203.0.113.5:4711"},
		"version 2":          {proxyHeader(t, 2, "192.0.2.1:8080"), "xmpp http://h.example/xmpp-websocket from 203.0.113.5:4711"},
		"to the HTTPS port":  {proxyHeader(t, 1, "192.0.2.1:443"), "xmpp https://h.example/xmpp-websocket from 203.0.113.5:4711"},
		"TLS terminated":     {proxyHeader(t, 2, "192.0.2.1:8443", ssl), "xmpp https://h.example/xmpp-websocket from 203.0.113.5:4711"},
		"LOCAL health check": {"\r\n\r\n\x00\r\nQUIT\n\x20\x00\x00\x00", "xmpp http://h.example/xmpp-websocket from 127.0.0.1:"},
		"broken":             {"PROXY TCP4 nonsense\r\n", ""},
	} {
		t.Run(name, func(t *testing.T) {
			c1 := testconn.Dial(t, "tcp", l.Addr().String())
			if _, err := io.WriteString(c1, c.before+"GET /xmpp-websocket HTTP/1.1\r\nHost: h.example\r\nConnection: close\r\n\r\n"); err != nil {
				t.Fatal(err)
			}
			response, err := http.ReadResponse(bufio.NewReader(c1), nil)
			if err != nil {
				if c.want != "" {
					t.Error(err)
				}
				return
			}
			body, _ := io.ReadAll(response.Body)
			_ = response.Body.Close()
			if c.want == "" && response.StatusCode == http.StatusOK || !strings.HasPrefix(string(body), c.want) {
				t.Errorf("%d %s, want %s", response.StatusCode, body, c.want)
			}
		})
	}
}

// untrustedListener returns connections from an untrusted address.
type untrustedListener struct{ net.Listener }

type untrustedConn struct{ net.Conn }

func (untrustedConn) RemoteAddr() net.Addr {
	return net.TCPAddrFromAddrPort(netip.MustParseAddrPort("198.51.100.7:1"))
}

func (l untrustedListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return untrustedConn{c}, nil
}

// The test also checks that an idle trusted connection does not block others.
func TestUntrustedPROXYHeaderIsIgnored(t *testing.T) {
	inner := testconn.Listen(t)
	silent := forwarded.NewListener(inner, nil)
	t.Cleanup(func() { _ = silent.Close() })
	if _, err := net.Dial("tcp", inner.Addr().String()); err != nil {
		t.Fatal(err)
	}
	second, err := net.Dial("tcp", inner.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.WriteString(second, proxyHeader(t, 1, "192.0.2.1:80")+"x"); err != nil {
		t.Fatal(err)
	}
	c, err := silent.Accept()
	if err != nil || c.RemoteAddr().String() != "203.0.113.5:4711" {
		t.Errorf("%v, %v", c.RemoteAddr(), err)
	}

	untrusted := forwarded.NewListener(untrustedListener{testconn.Listen(t)}, nil)
	third, err := net.Dial("tcp", untrusted.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.WriteString(third, proxyHeader(t, 1, "192.0.2.1:80")); err != nil {
		t.Fatal(err)
	}
	c, err = untrusted.Accept()
	if err != nil || c.RemoteAddr().String() != "198.51.100.7:1" {
		t.Errorf("%v, %v", c.RemoteAddr(), err)
	}
	if err := untrusted.Close(); err != nil {
		t.Error(err)
	}
	if _, err := untrusted.Accept(); !errors.Is(err, net.ErrClosed) {
		t.Errorf("Accept after Close: %v", err)
	}
}

// serve runs a server until the test ends.
func serve(t *testing.T, l net.Listener) {
	t.Helper()
	log := slog.New(slog.DiscardHandler)
	echo := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = fmt.Fprintf(w, "xmpp %s://%s%s from %s", r.URL.Scheme, r.Host, r.URL.Path, r.RemoteAddr)
	})
	s := web.NewServer(web.Public(web.Config{Domain: "meet.example.org", Log: log}, web.Services{XMPP: echo}), nil, false, log)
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
