package web

import (
	"log/slog"
	"net/http"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/internal/proxy"
)

// secure sends browsers that ask for a page in clear to HTTPS, without which they give no camera. A request that a proxy has passed on is
// the proxy's to send on; localhost needs no TLS, and for an address there is no certificate.
type secure struct {
	http  uint16 // port that is listened to in clear
	port  uint16 // of HTTPS; 0: it is off
	signs *proxy.Diagnostics
	log   *slog.Logger
	next  http.Handler
}

func (s secure) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	name := proxy.Hostname(r.Host)
	if s.port == 0 || r.URL.Scheme == "https" || proxy.HasForwardingHeaders(r.Header) || !named(name) {
		s.next.ServeHTTP(w, r)
		return
	}
	to := "https://" + name
	if s.port != 443 && !s.forwarded(r.Host) {
		to += ":" + strconv.Itoa(int(s.port))
	}
	if s.signs.RecordRedirect(time.Now(), r.RemoteAddr, to+r.URL.EscapedPath()) {
		s.log.Warn("a page is sent to HTTPS again and again: does a proxy in front do TLS without saying so?", "host", r.Host)
	}
	if to += r.URL.EscapedPath(); r.URL.RawQuery != "" {
		to += "?" + r.URL.RawQuery
	}
	w.Header().Set("Cache-Control", "no-store") // settings change
	http.Redirect(w, r, to, http.StatusTemporaryRedirect)
}

// forwarded reports whether a client came to port 80 and the node listens to another: whoever forwards that port, as containers have it,
// forwards 443 too.
func (s secure) forwarded(host string) bool {
	u, err := url.Parse("//" + host)
	return err == nil && (u.Port() == "" || u.Port() == "80") && s.http != 80
}

// named reports whether a host is a name that a certificate can be for.
func named(host string) bool {
	host = strings.ToLower(strings.TrimSuffix(host, "."))
	_, err := netip.ParseAddr(host)
	return err != nil && host != "localhost" && !strings.HasSuffix(host, ".localhost")
}
