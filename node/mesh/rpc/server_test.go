package rpc

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// send writes text on a new authenticated connection.
func (n *node) send(t *testing.T, peer *node, text string) net.Conn {
	c, _, err := n.dialTLS(t.Context(), peer.member.Addr)
	must(io.WriteString(must(c, err), text))
	return c
}

func TestServerTimeouts(t *testing.T) {
	withTwoNodes(t, func(t *testing.T, a, b *node) {
		closedAfter := func(c net.Conn) time.Duration {
			start := time.Now()
			_, _ = io.Copy(io.Discard, c)
			return time.Since(start).Truncate(time.Second)
		}
		const header = "POST /echo HTTP/1.1\r\nHost: b\r\nContent-Length: 2\r\n"
		want(t, "no handshake", closedAfter(must(a.host.Dial("tcp", b.member.Addr.String()))), 5*time.Second)
		want(t, "half a header", closedAfter(a.send(t, b, header)), 30*time.Second)
		want(t, "no body", closedAfter(a.send(t, b, header+"\r\n")), 5*time.Minute)
		want(t, "no further request", closedAfter(a.send(t, b, header+"\r\n\"\"")), 150*time.Second)

		b.Handle("/endless", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.Copy(w, endless{}) }))
		a.send(t, b, "GET /endless HTTP/1.1\r\nHost: b\r\n\r\n")
		want(t, "connections that are not read for two minutes", b.openAfter(2*time.Minute), 1)
		want(t, "a second later", b.openAfter(time.Second), 0)
	})
}

type endless struct{}

func (endless) Read(p []byte) (int, error) { return len(p), nil }

func TestSizeLimits(t *testing.T) {
	withTwoNodes(t, func(t *testing.T, a, b *node) {
		var read int64
		b.Handle("/body", http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { read, _ = io.Copy(io.Discard, r.Body) }))
		b.server.Handler.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/body", io.LimitReader(endless{}, 65<<20)))
		want(t, "bytes of a body", read, 64<<20)

		b.Handle("/header", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { w.Header().Set("Echo", r.URL.RawQuery) }))
		// The server of net/http allows 4 KiB more than it is told.
		for _, c := range []struct {
			size int
			want string
		}{{21 << 10, "status 431"}, {17 << 10, "exceeded 16384"}, {15 << 10, "<nil>"}} {
			_, err := Post(t.Context(), a, b.member, "/header?"+strings.Repeat("x", c.size), "")
			if !strings.Contains(fmt.Sprint(err), c.want) {
				t.Errorf("a header of %d bytes: got %.200v, want %s", c.size, err, c.want)
			}
		}
	})
}

func TestConnectionsAreLimitedPerPeerAndInTotal(t *testing.T) {
	withTwoNodes(t, func(t *testing.T, a, b *node) {
		var admitted []identity.Name
		for i, peer := range []identity.Name{"1", "2", "3", "4", "5", "6", "7", "8", "9"} {
			for range 513 {
				if b.admit(peer) == nil {
					admitted = append(admitted, peer)
				}
			}
			want(t, "admitted", len(admitted), min(512*(i+1), 4096))
		}
		start := time.Now()
		_, err := Call[string](t.Context(), a, b.member, "/echo", "")
		want(t, "one more is closed at once", err != nil && time.Since(start) < time.Second, true)
		b.release("1")
		b.release("2")
		want(t, "in place of a closed one", b.admit("1"), nil)
		want(t, "a second one is refused", b.admit("1") != nil, true)
		want(t, "another peer's", b.admit("2"), nil)
		for _, peer := range admitted {
			b.release(peer)
		}
		want(t, "peers that are still counted", len(b.accepted), 0)
	})
}

func TestHijackedConnectionIsNotCounted(t *testing.T) {
	withTwoNodes(t, func(t *testing.T, a, b *node) {
		b.Handle("/", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _, _ = http.NewResponseController(w).Hijack() }))
		a.send(t, b, "GET / HTTP/1.1\r\nHost: b\r\n\r\n")
		want(t, "connections", b.openAfter(time.Second), 0)
	})
}

func TestCloseCancelsHandlersAndWaitsForThem(t *testing.T) {
	withTwoNodes(t, func(t *testing.T, a, b *node) {
		b.Handle("/", http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			<-r.Context().Done()
			time.Sleep(time.Second)
		}))
		a.send(t, b, "POST / HTTP/1.1\r\nHost: b\r\nContent-Length: 1\r\n\r\n")
		time.Sleep(time.Second)
		start := time.Now()
		b.Close()
		want(t, "waited", time.Since(start), time.Second)
		want(t, "a later connection", b.admit(a.member.Name), net.ErrClosed)
	})
}

func TestHandshakeNeedsTLS13TheProtocolAndACurrentCertificate(t *testing.T) {
	withTwoNodes(t, func(t *testing.T, a, b *node) {
		expired := must(a.cfg.Keyring.Certificate(identity.NewKey(), time.Now().AddDate(-5, 0, 0)))
		current := must(a.cfg.Keyring.Certificate(a.cfg.Key, time.Now()))
		for name, change := range map[string]func(*tls.Config){
			"valid":          func(*tls.Config) {},
			"TLS 1.2":        func(c *tls.Config) { c.MaxVersion = tls.VersionTLS12 },
			"no protocol":    func(c *tls.Config) { c.NextProtos = nil },
			"no certificate": func(c *tls.Config) { c.Certificates = nil },
			"expired":        func(c *tls.Config) { c.Certificates[0] = *expired },
		} {
			cfg := &tls.Config{NextProtos: []string{"atoll-rpc-1"}, Certificates: []tls.Certificate{*current}, InsecureSkipVerify: true}
			change(cfg)
			c := tls.Client(must(a.host.Dial("tcp", b.member.Addr.String())), cfg)
			_ = c.Handshake() // in TLS 1.3 it ends before the server has decided
			want(t, name+" is served", b.openAfter(time.Second) == 1, name == "valid")
			_ = c.Close()
		}
	})
}

func TestReadAndWriteCloseAnUntrustedConnection(t *testing.T) {
	for name, use := range map[string]func(net.Conn, []byte) (int, error){"read": net.Conn.Read, "write": net.Conn.Write} {
		withTwoNodes(t, func(t *testing.T, a, b *node) {
			c := a.send(t, b, "GET / HTTP/1.1\r\nHost: b\r\n\r\n")
			a.cfg.Keyring.Set(identity.NewSecret())
			if n, err := use(c, make([]byte, 1)); n != 0 || !errors.Is(err, identity.ErrSecretMismatch) {
				t.Errorf("%s: got %d bytes and %v, want none and a mismatch", name, n, err)
			}
			want(t, "connections after a "+name, b.openAfter(time.Second), 0)
		})
	}
}

func TestJSONServesOnlyWhatItCanDecode(t *testing.T) {
	double := JSON(func(_ *http.Request, n int) int { return 2 * n })
	for body, response := range map[string]string{"2": "200 application/json 4\n", "": "400 text/plain; charset=utf-8 unexpected end of JSON input\n"} {
		w := httptest.NewRecorder()
		double.ServeHTTP(w, httptest.NewRequest(http.MethodPost, "/", strings.NewReader(body)))
		want(t, "response", fmt.Sprintf("%d %s %s", w.Code, w.Header().Get("Content-Type"), w.Body), response)
	}
}
