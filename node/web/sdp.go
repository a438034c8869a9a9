package web

import (
	"net/http"
	"regexp"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/geo/ratelimit"
	"github.com/atoll-mesh/atoll/node/web/forwarded"
)

// An office behind one address may start to watch a broadcast all at once.
const sdpRate, sdpBurst = 50, 2000

// A class behind one address may test its connections all at once, with four sessions each.
const connectionTestRate, connectionTestBurst = 4, 120

func limitConnectionTests(cfg Config, next http.Handler) http.Handler {
	limiter := cfg.newLimiter("connection tests", connectionTestRate, connectionTestBurst, ratelimit.PollFactor)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if allowSDP(w, r, limiter) {
			next.ServeHTTP(w, r)
		}
	})
}

// allowSDP answers a request beyond its client's rate.
func allowSDP(w http.ResponseWriter, r *http.Request, limiter clientLimiter) bool {
	client, _ := forwarded.ParseAddr(r.RemoteAddr)
	allowed := limiter.allow(time.Now(), client)
	if !allowed {
		w.Header().Set("Retry-After", "1")
		http.Error(w, "too many requests", http.StatusTooManyRequests)
	}
	return allowed
}

// sessionID matches the last segment of a session's URL. No tenant's room is likely to have such a name.
var sessionID = regexp.MustCompile(`^[\w-]{1,64}\.[A-Z2-7]{26}$`)

// sdpRoutes dispatches /[tenant/]<protocol>/<room>[/<session>] to the endpoints of WHIP and WHEP.
type sdpRoutes struct {
	endpoints map[string]http.Handler // by protocol; a value may be nil
	cors      corsPolicy
	limiter   clientLimiter
}

// serve reports whether the request is for an endpoint or a session, and if so answers it.
func (s sdpRoutes) serve(w http.ResponseWriter, r *http.Request, parts []string) bool {
	var tenant, session string
	if n := len(parts); n > 2 && sessionID.MatchString(parts[n-1]) {
		session, parts = parts[n-1], parts[:n-1]
	}
	if len(parts) == 3 {
		tenant, parts = parts[0], parts[1:]
	}
	if len(parts) != 2 || s.endpoints[parts[0]] == nil || tenant == "" && session == "" && wantsPage(r) {
		return false
	}
	if !s.cors.admit(w, r) {
		return true
	}
	header := w.Header()
	header.Set("Access-Control-Expose-Headers", "Location, ETag, Link, Accept-Post, Accept-Patch, Retry-After, WWW-Authenticate")
	if r.Method == http.MethodOptions {
		header.Set("Access-Control-Allow-Methods", "POST, PATCH, DELETE, GET, HEAD")
		header.Set("Access-Control-Allow-Headers", "Content-Type, Authorization, If-Match")
		header.Set("Access-Control-Max-Age", "86400")
	}
	if !allowSDP(w, r, s.limiter) {
		return true
	}
	r.SetPathValue(tenantParam, tenant)
	r.SetPathValue("room", parts[1])
	r.SetPathValue("session", session)
	s.endpoints[parts[0]].ServeHTTP(w, r)
	return true
}

// wantsPage reports whether a request for /whip/<room> or /whep/<room> is a browser's for a room of the tenant with that
// name. Any other GET is the endpoint's (RFC 9725 4.1).
func wantsPage(r *http.Request) bool {
	return (r.Method == http.MethodGet || r.Method == http.MethodHead) && strings.Contains(r.Header.Get("Accept"), "text/html")
}
