package listeners

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/testcert"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// withConfig has all listeners on a simulated host, whose client is a trusted proxy.
func withConfig(t *testing.T, test func(t *testing.T, cfg Config, client *simnet.Host)) {
	synctest.Test(t, func(t *testing.T) {
		network := simnet.New(1)
		defer network.Close()
		at := func(port uint16) config.Addr { return config.Addr{Host: "192.0.2.1", Port: port} }
		test(t, Config{
			Network: simnet.Sockets{Host: network.Host("192.0.2.1")}, HTTP: at(80), HTTPS: at(443), Admin: at(81), Metrics: at(82), XMPP: at(5222),
			Proxies: []netip.Prefix{netip.MustParsePrefix("192.0.2.2/32")}, Log: slog.New(slog.DiscardHandler),
		}, network.Host("192.0.2.2"))
	})
}

func serve(t *testing.T, s *Set) {
	named := func(name string) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) { _, _ = fmt.Fprint(w, name, " for ", r.RemoteAddr) }
	}
	s.Serve(named("public"), named("admin"), named("metrics"), func(err error) { t.Error(err) })
}

func TestEachPortHasItsHandlerAndOnlyPublicOnesTakeAPROXYHeader(t *testing.T) {
	withConfig(t, func(t *testing.T, cfg Config, client *simnet.Host) {
		s := must(Open(cfg))
		s.SetTLS(&tls.Config{Certificates: []tls.Certificate{testcert.Issue(&x509.Certificate{}, nil).TLS()}})
		serve(t, s)
		defer func() { _ = s.Shutdown(t.Context()) }()
		const proxy = "PROXY TCP4 198.51.100.7 192.0.2.1 1 80\r\n"
		for _, c := range []struct {
			port         Name
			header, want string
		}{
			{HTTP, proxy, "public for 198.51.100.7"},
			{HTTPS, proxy, "HTTP request to an HTTPS server"},
			{Admin, "", "admin for 192.0.2.2"},
			{Metrics, "", "metrics for 192.0.2.2"},
			{Admin, proxy, "400 Bad Request"},
			{Metrics, proxy, "400 Bad Request"},
		} {
			conn := must(client.Dial("tcp", s.Addr(c.port).String()))
			must(io.WriteString(conn, c.header+"GET / HTTP/1.0\r\n\r\n"))
			if got, _ := io.ReadAll(conn); !strings.Contains(string(got), c.want) {
				t.Errorf("%s: got %q, want %q", c.port, got, c.want)
			}
		}
	})
}

func TestAdminPortHolds100ConnectionsAndShutdownCutsThemOffAfter2s(t *testing.T) {
	withConfig(t, func(t *testing.T, cfg Config, client *simnet.Host) {
		s := must(Open(cfg))
		serve(t, s)
		for _, want := range []uint64{1, 2} {
			s.ResetConns([]netip.Addr{s.Addr(Admin).Addr()})
			for range 101 {
				must(client.Dial("tcp", s.Addr(Admin).String()))
			}
			synctest.Wait()
			if got := s.Rejected(); got != want {
				t.Errorf("rejected %d, want %d", got, want)
			}
		}
		start := time.Now()
		if err := s.Shutdown(t.Context()); err != nil || time.Since(start) != 2*time.Second {
			t.Errorf("got %v after %v, want no error after 2s", err, time.Since(start))
		}
	})
}

func TestOpenNamesThePortsInUseAndCloseFreesThem(t *testing.T) {
	withConfig(t, func(t *testing.T, cfg Config, _ *simnet.Host) {
		cfg.HTTPS.Off = true
		s := must(Open(cfg))
		if got, want := s.Names(), []Name{HTTP, Admin, Metrics}; !slices.Equal(got, want) || s.XMPP() == nil {
			t.Errorf("got %v and %v, want %v and a listener for XMPP", got, s.XMPP(), want)
		}
		if _, err := Open(cfg); err == nil || !strings.Contains(err.Error(), "--http: ") || !strings.Contains(err.Error(), "--xmpp: ") {
			t.Errorf("got %v, want an error for each flag", err)
		}
		s.Close()
		must(Open(cfg))
	})
}

func TestLoopbackPortIsToldOnlyOnLoopback(t *testing.T) {
	local, public := netip.MustParseAddrPort("127.0.0.1:80"), netip.MustParseAddrPort("192.0.2.1:5222")
	s := &Set{ports: []*port{{name: HTTP, addr: local}}, xmpp: &port{addr: public}}
	got := [4]uint16{s.PortAt(HTTP, local.Addr()), s.PortAt(HTTP, public.Addr()), s.PortAt(XMPP, public.Addr()), s.PortAt(HTTPS, public.Addr())}
	if want := [4]uint16{80, 0, 5222, 0}; got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestUnixSocketIsPrivateAndReplacesOnlyAStaleOne(t *testing.T) {
	t.Chdir(t.TempDir()) // the path of a socket has to be short
	_ = must(listenUnix("socket")).Close()
	stale := must(net.ListenUnix("unix", &net.UnixAddr{Name: "socket"}))
	stale.SetUnlinkOnClose(false)
	_ = stale.Close()
	l := must(new(Set).listen(config.Addr{Socket: "socket"}))
	defer func() { _ = l.Close() }()
	if got := must(os.Stat("socket")).Mode().Perm(); got != 0o600 {
		t.Errorf("got mode %o, want 600", got)
	}
	_ = must(net.DialUnix("unix", &net.UnixAddr{Name: "uid=chosen"}, &net.UnixAddr{Name: "socket"})).Close()
	conn := must(l.Accept())
	_ = conn.Close()
	if got, want := conn.RemoteAddr().String(), fmt.Sprint("uid=", os.Geteuid()); got != want && runtime.GOOS == "linux" {
		t.Errorf("the peer is %q, want %q", got, want)
	}
	testfile.Write(t, "file", "")
	for path, want := range map[string]string{"socket": "another process listens on socket", "file": "file exists and is not a socket"} {
		if _, err := listenUnix(path); fmt.Sprint(err) != want {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
