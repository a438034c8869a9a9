package httpprobe

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/signaling/bridge"
	"github.com/atoll-mesh/atoll/tools/testconn"
)

// proxiedSite starts a node's site behind the given proxy behaviour.
func proxiedSite(t *testing.T, serve func(w http.ResponseWriter, r *http.Request) bool) string {
	t.Helper()
	channels := bridge.NewServer(bridge.Config{Lookup: func(_, _, _ string) (bridge.Handler, bool) { return nil, false }})
	s := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case serve(w, r):
		case strings.HasPrefix(r.URL.Path, bridge.Prefix):
			channels.ServeHTTP(w, r)
		case r.URL.Path == "/config.js":
			_, _ = fmt.Fprintf(w, "var config = {\"hosts\": {\"domain\": \"meet.example.org\"}, \"websocket\": \"wss://%s/xmpp-websocket\"};\n", r.Host)
		case r.URL.Path == "/xmpp-websocket" && r.Header.Get("Upgrade") == "websocket" && r.Header.Get("Origin") == "https://"+r.Host:
			w.Header().Set("Connection", "Upgrade")
			w.Header().Set("Upgrade", "websocket")
			w.WriteHeader(http.StatusSwitchingProtocols)
			conn, _, err := http.NewResponseController(w).Hijack()
			if err != nil {
				t.Error(err)
				return
			}
			_, _ = io.Copy(io.Discard, conn)
			_ = conn.Close()
		}
	}))
	t.Cleanup(s.Close)
	return s.URL
}

func TestProbe(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		proxy   func(w http.ResponseWriter, r *http.Request) bool
		loop    bool
		domain  string
		upgrade int
		cut     bool
	}{
		"all is passed on": {func(http.ResponseWriter, *http.Request) bool { return false }, false, "meet.example.org", http.StatusSwitchingProtocols, false},
		"a loop": {func(w http.ResponseWriter, r *http.Request) bool {
			http.Redirect(w, r, r.URL.Path, http.StatusTemporaryRedirect)
			return true
		}, true, "", 0, false},
		"a page that moved once": {func(w http.ResponseWriter, r *http.Request) bool {
			if r.URL.Path != "/" {
				return false
			}
			http.Redirect(w, r, "/start", http.StatusFound)
			return true
		}, false, "meet.example.org", http.StatusSwitchingProtocols, false},
		"a redirect to another host is not followed": {func(w http.ResponseWriter, r *http.Request) bool {
			if r.URL.Path == "/" {
				http.Redirect(w, r, "https://elsewhere.invalid/", http.StatusFound)
			} else {
				http.NotFound(w, r)
			}
			return true
		}, false, "", 0, false},
		"no upgrade": {func(_ http.ResponseWriter, r *http.Request) bool {
			r.Header.Del("Upgrade")
			return false
		}, false, "meet.example.org", http.StatusOK, false},
		"a short time-out": {func(w http.ResponseWriter, r *http.Request) bool {
			if r.URL.Path != "/xmpp-websocket" {
				return false
			}
			w.Header().Set("Connection", "Upgrade")
			w.Header().Set("Upgrade", "websocket")
			w.WriteHeader(http.StatusSwitchingProtocols)
			if conn, _, err := http.NewResponseController(w).Hijack(); err == nil {
				_ = conn.Close()
			}
			return true
		}, false, "meet.example.org", http.StatusSwitchingProtocols, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			site := proxiedSite(t, c.proxy)
			silence := 50 * time.Millisecond
			if c.cut {
				silence = time.Minute // the proxy closes the socket long before
			}
			f, err := Probe(t.Context(), site, silence)
			if err != nil {
				t.Fatal(err)
			}
			if f.RedirectLoop != c.loop || f.Domain != c.domain || f.UpgradeStatus != c.upgrade || (f.IdleTimeout > 0) != c.cut || f.ChannelBlocked {
				t.Errorf("%+v", f)
			}
			if !strings.Contains(f.Untrusted, "unknown authority") {
				t.Errorf("the certificate of a test is refused because of %q", f.Untrusted)
			}
			if want := strings.Replace(site, "https", "wss", 1) + "/xmpp-websocket"; c.domain != "" && f.WebSocketURL != want {
				t.Errorf("WebSocket URL %s, want %s", f.WebSocketURL, want)
			}
		})
	}
}

func TestBlockedBridgeChannel(t *testing.T) {
	t.Parallel()
	for name, proxy := range map[string]func(w http.ResponseWriter, r *http.Request) bool{
		"no upgrade": func(_ http.ResponseWriter, r *http.Request) bool {
			r.Header.Del("Upgrade")
			return false
		},
		"no connection header": func(_ http.ResponseWriter, r *http.Request) bool {
			r.Header.Set("Connection", "close")
			return false
		},
		"not passed on": func(w http.ResponseWriter, r *http.Request) bool {
			http.NotFound(w, r)
			return true
		},
		"forbidden by the proxy": func(w http.ResponseWriter, _ *http.Request) bool {
			http.Error(w, "forbidden", http.StatusForbidden)
			return true
		},
	} {
		site := proxiedSite(t, func(w http.ResponseWriter, r *http.Request) bool {
			return strings.HasPrefix(r.URL.Path, bridge.Prefix) && proxy(w, r)
		})
		if f, err := Probe(t.Context(), site, 0); err != nil || !f.ChannelBlocked {
			t.Errorf("%s: %+v, %v", name, f, err)
		}
	}
}

func TestUnreachableSite(t *testing.T) {
	s := httptest.NewServer(nil)
	s.Close()
	if f, err := Probe(t.Context(), s.URL, time.Minute); err == nil || f != (Result{}) {
		t.Errorf("%+v, %v", f, err)
	}
}

// The server accepts the connection and never completes the handshake. The probe must close it.
func TestStalledHandshakeTimesOut(t *testing.T) {
	listener := testconn.Listen(t)
	go func() { _, _ = Probe(t.Context(), "https://"+listener.Addr().String(), 0) }()
	conn, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(10 * responseTimeout))
	if _, err := io.Copy(io.Discard, conn); err != nil {
		t.Error(err)
	}
}
