package web

import (
	"log/slog"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/web/forwarded"
)

// frameAncestors returns the Content-Security-Policy directive that lets the page's own origin and origins frame it.
func frameAncestors(origins []config.Origin) string {
	directive := []string{"frame-ancestors 'self'"}
	for _, o := range origins {
		directive = append(directive, o.String())
	}
	return strings.Join(directive, " ")
}

// framingMonitor reports the sites that frame the page without being allowed to. The browser refuses them, because a
// request does not prove its origin, and the browser's own report of the refusal does not name the site.
type framingMonitor struct {
	allowed     []config.Origin
	diagnostics *forwarded.Diagnostics
	log         *slog.Logger
	next        http.Handler
}

func monitorFraming(cfg Config, next http.Handler) http.Handler {
	return framingMonitor{allowed: cfg.Embed, diagnostics: cfg.Diagnostics, log: cfg.Log, next: next}
}

func (m framingMonitor) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if origin, refused := m.refuses(r); refused && m.diagnostics.RecordRejectedFrame(time.Now(), r.RemoteAddr, origin) {
		if origin == "" {
			m.log.Warn("a site that sends no referrer may not embed meetings; if the site is yours, add its origin to --embed")
		} else {
			m.log.Warn("a site may not embed meetings; if the site is yours, add it to --embed", "origin", origin)
		}
	}
	m.next.ServeHTTP(w, r)
}

// refuses reports whether the browser will refuse to show the response in a frame. The origin is empty if the framing
// site sends no referrer.
func (m framingMonitor) refuses(r *http.Request) (origin string, refused bool) {
	if site := r.Header.Get("Sec-Fetch-Site"); r.Header.Get("Sec-Fetch-Dest") != "iframe" || site != "cross-site" && site != "same-site" {
		return "", false
	}
	if referrer, err := url.Parse(r.Referer()); err == nil && !strings.Contains(referrer.Host, "*") {
		if parsed, err := config.ParseOrigin(referrer.Scheme + "://" + referrer.Host); err == nil {
			origin = parsed.String()
			return origin, !slices.ContainsFunc(m.allowed, func(o config.Origin) bool { return o.Matches(origin) })
		}
	}
	// Jitsi's desktop app frames the page from a file and removes the directive.
	return "", len(m.allowed) == 0 && !strings.Contains(r.UserAgent(), "Electron/")
}
