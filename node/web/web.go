// Package web serves a node's public HTTP routes ([Public]) and provides the HTTP [Server] for all its listeners. The
// admin API is in node/admin.
//
// # Routes
//
//	GET  /, /<room>                       the page; a slash may follow the room's name
//	GET  /<tenant>/<room>                 the page for a tenant's room; all routes below also exist under /<tenant>
//	GET  /config.js                       configuration of the page and of Jitsi clients; with ?room=, a bound room's [Placement]
//	GET  /external_api.js                 the script of the iframe API; also as external_api.min.js, and below /libs/
//	GET  /static/recording.html           the player of recordings, also with Config.Folder; its files are below /static/assets/
//	GET  /static/watch.html?room=<room>   the watch page of a broadcast, likewise
//	GET  /xmpp-websocket                  XMPP over WebSocket (RFC 7395); a plain GET is a client's keep-alive
//	POST /http-bind                       XMPP over BOSH (XEP-0124, XEP-0206)
//	GET  /colibri-ws/...                  a participant's bridge channel
//	POST /conference-request/v1           conference request as JSON, at most 16 KiB
//	POST /whip/<room>, /whep/<room>       WHIP and WHEP, with their sessions below: node/gateway/rtc; a browser's GET is for a tenant's room
//	GET  /about/health                    200 while the node takes clients, else 503; the cluster's pages measure the RTT with it
//	GET  /api/v1/nearest                  the nodes nearest to the client, for an optional ?room=: [Nearest]
//	POST /api/v1/nearest                  RTTs that a page has measured: [RTTReport]; 204
//	POST /api/v1/connection-test          an offer for a session without a room, which shows whether media gets through: node/gateway/rtc
//	GET  /api/v1/login/<provider>         redirects to an OpenID Connect provider and back to ?room= or ?home: node/login/openid
//	GET  /api/v1/session                  the bearer's user; POST logs in, DELETE logs out: node/login/access
//	GET  /api/v1/recordings/...           a recording's files by signed link, and transfers between nodes: node/record/archive
//	     /api/v1/stored-rooms/...         with /api/v1/invitation and /api/v1/owned-recordings/...: node/registry/api, node/registry/recordings
//	GET  /api/v1/dial-in/numbers, /pin    telephone numbers, and the PIN of ?conference=, as Jitsi Meet asks for them; only with [DialIn]
//	GET  /.well-known/acme-challenge/...  ACME HTTP-01 challenges (RFC 8555 section 8.3), also over plain HTTP
//
// Any other path that looks like a file of Jitsi's web server gets a 404 with one line of text. Every remaining name is
// a room. A path with repeated slashes before its last name is redirected to the path without them.
//
// # Reverse proxies
//
// Every handler gets the request as the client made it, restored by [forwarded.Middleware] for loopback and Config.Proxies.
// Below a tenant, X-Forwarded-Prefix also includes the tenant. The page itself does not need the prefix, because its
// files and WebSockets have relative URLs.
//
// If HTTPS is on, a request for a page over plain HTTP is redirected, unless it has a forwarding header or its host is
// localhost or an IP address. Only pages are redirected. [forwarded.Diagnostics] records what goes wrong with proxies.
//
// # CORS
//
// A request with an Origin header may open WebSockets and request conferences if the origin is the node's own page (the
// same host, under a name that is safe from DNS rebinding), another node of the cluster (its --node-url), or one of
// Config.Origins. A request without an Origin header does not come from a page and is allowed. The page's
// Content-Security-Policy lets it open WebSockets to those origins too. The candidates known when it loads are not
// enough, because it may be moved to a node that joins later.
//
// # Framing
//
// The page's Content-Security-Policy lets its own origin and Config.Embed frame it. The page gets the same list in
// config.js and accepts commands only from those origins. [forwarded.Diagnostics] records the last site that was refused.
//
// # Ownership
//
// This package owns HTTP: limits, headers, origins and the page. The handlers behind the routes are passed in as
// [Services].
package web

import (
	"errors"
	"io"
	"log/slog"
	"net/http"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/geo/ratelimit"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/web/forwarded"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
)

// Config configures the public routes.
type Config struct {
	Domain           string             // XMPP domain
	Origins          []config.Origin    // allowed by CORS besides the node's own page; if empty, the domain and its nodes
	Embed            []config.Origin    // may frame and command the page
	Region           string             // sent to clients if not empty
	Codecs           []string           // video codecs for clients, preferred first: VP8, VP9, H264, AV1
	Client           config.Client      // the organisation's branding and client settings
	Modules          *module.List       // add keys to config.js; if nil, [builtin.Modules]
	Folder           string             // served in place of the built-in page, unless it is "": node/config/webroot
	Login            *Login             // nil if login is off
	Recorder         recording.Recorder // what clients are offered
	Transcription    bool               // a speech server is named
	DialIn           DialIn
	Proxies          forwarded.Trusted
	ClientHeaderKeys identity.Keys          // verify the Atoll-Client header of other nodes; if nil, that header is ignored
	HTTPPort         uint16                 // port of the plain HTTP listener
	HTTPSPort        uint16                 // port that pages are redirected to; 0 serves them over plain HTTP
	PublicURL        string                 // of the start page, if the operator has set it
	Diagnostics      *forwarded.Diagnostics // may be nil
	Log              *slog.Logger

	Offices *ratelimit.Offices // may be nil
}

// Login tells the page which login methods exist.
type Login struct {
	Passwords bool     `json:"passwords"` // user name and password
	OpenID    []OpenID `json:"openid,omitempty"`
}

// OpenID is an OpenID Connect provider.
type OpenID struct {
	Name string `json:"name"` // display name
	// URL starts a login; the page appends ?room=. It is a path in [Config] and an absolute URL in config.js.
	URL string `json:"url"`
}

// Services holds the handlers behind the public routes.
type Services struct {
	XMPP       http.Handler // /xmpp-websocket
	BOSH       http.Handler // /http-bind
	Bridge     http.Handler // /colibri-ws/
	Conference http.Handler // POST /conference-request/v1: a JSON value of at most 16 KiB in, JSON out
	Health     func() error // returns nil while the node serves
	Homing     Homing       // nil if the node knows no other nodes
	Bindings   Bindings     // nil if no room is bound to regions
	Login      http.Handler // GET /api/v1/login/; may be nil
	Session    http.Handler // /api/v1/session; may be nil
	Challenge  http.Handler // GET /.well-known/acme-challenge/<token>; may be nil
	Recordings http.Handler // /api/v1/recordings/; may be nil
	WHIP       http.Handler // /whip/<room>: an endpoint of node/gateway/rtc; may be nil
	WHEP       http.Handler // /whep/<room>, likewise
	Captioner  http.Handler // /closedcaption, with a signature; may be nil

	ConnectionTest http.Handler // POST /api/v1/connection-test; may be nil

	// Routes are those of the features, by pattern. They get CORS and a [Site].
	Routes map[string]http.Handler
}

// Public returns the handler of the public listeners.
func Public(cfg Config, services Services) http.Handler {
	return newPublicHandler(cfg, services, embeddedPage())
}

func newPublicHandler(cfg Config, services Services, page *page) http.Handler {
	if len(cfg.Origins) == 0 {
		cfg.Origins = config.DomainOrigins(cfg.Domain)
	}
	if cfg.Diagnostics == nil {
		cfg.Diagnostics = new(forwarded.Diagnostics)
	}
	cors := corsPolicy{domain: cfg.Domain, diagnostics: cfg.Diagnostics, log: cfg.Log, origins: cfg.Origins, nodes: services.Homing}
	page = page.withOrigins(cfg.Origins).withBranding(cfg.Client)
	page.bindings = services.Bindings
	page.embed = cfg.Embed
	mux := http.NewServeMux()
	mux.Handle("/xmpp-websocket", cors.enforce("GET", services.XMPP))
	mux.Handle("/http-bind", cors.enforce("POST", services.BOSH))
	mux.Handle("/colibri-ws/", cors.enforce("GET", services.Bridge))
	mux.Handle("/conference-request/v1", cors.enforce("POST", requireJSON(services.Conference)))
	mux.Handle("/config.js", readOnly(clientConfig{cfg, services.Homing, services.Bindings, page.branding}))
	mux.Handle("/about/health", readOnly(cors.allowRead(HealthHandler(services.Health))))
	if services.Login != nil {
		mux.Handle("/api/v1/login/", readOnly(canonicalHostRedirect{cfg.Domain, canonicalOrigin(cfg), services.Homing, services.Login}))
	}
	if services.Session != nil {
		mux.Handle("/api/v1/session", cors.enforce("GET, POST, DELETE", services.Session))
		mux.Handle("/api/v1/session/password", cors.enforce("POST", services.Session))
		mux.Handle("/api/v1/session/all", cors.enforce("DELETE", services.Session))
	}
	if services.Challenge != nil {
		mux.Handle("/.well-known/acme-challenge/", readOnly(services.Challenge))
	}
	if services.Recordings != nil {
		mux.Handle("/api/v1/recordings/", services.Recordings)
	}
	if services.ConnectionTest != nil {
		mux.Handle("/api/v1/connection-test", cors.enforce("POST", limitConnectionTests(cfg, services.ConnectionTest)))
	}
	mountDialIn(mux, cfg, cors)
	for pattern, handler := range services.Routes {
		mux.Handle(pattern, apiRoutes{cfg: cfg, cors: cors, homing: services.Homing, next: handler})
	}
	if services.Homing != nil {
		limiter := cfg.newLimiter("requests for the nearest node", clientRate, clientBurst, ratelimit.PollFactor)
		mux.Handle("/api/v1/nearest", &nearestHandler{homing: services.Homing, cors: cors, limiter: limiter})
		page = page.withHoming(services.Homing)
	}
	pages := httpsRedirect{httpPort: cfg.HTTPPort, httpsPort: cfg.HTTPSPort, public: cfg.PublicURL, diagnostics: cfg.Diagnostics, log: cfg.Log, next: monitorFraming(cfg, page)}
	playback := player{page: page, origins: cfg.Origins, nodes: services.Homing}
	for file, serve := range map[string]http.HandlerFunc{playerFile: playback.serveRecording, watchFile: playback.serveWatch} {
		secure := pages
		secure.next = serve
		mux.Handle(playerFolder+"/"+file, readOnly(secure))
	}
	mux.Handle(playerFolder+"/assets/", readOnly(http.HandlerFunc(playback.serveAsset)))
	sdp := sdpRoutes{
		endpoints: map[string]http.Handler{"whip": services.WHIP, "whep": services.WHEP}, cors: cors,
		limiter: cfg.newLimiter("WHIP and WHEP requests", sdpRate, sdpBurst, ratelimit.Factor),
	}
	captioner := captionerRoutes{
		endpoint: services.Captioner,
		limiter:  cfg.newLimiter("typed captions", captionerRate, captionerBurst, ratelimit.Factor),
	}
	routes := withFolder(cfg, router{mux: mux, sdp: sdp, captioner: captioner, files: page, page: readOnly(pages)}, pages)
	return forwarded.Middleware{Trusted: cfg.Proxies, Keys: cfg.ClientHeaderKeys, Diagnostics: cfg.Diagnostics, Next: asGuest(routes)}
}

// asGuest gives the audit trail the client's address. A handler that knows more replaces the actor.
func asGuest(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		guest := audit.Party{Kind: audit.Guest}
		if ip, ok := forwarded.ParseAddr(r.RemoteAddr); ok {
			guest.Address = ip.String()
		}
		next.ServeHTTP(w, r.WithContext(audit.WithActor(r.Context(), guest)))
	})
}

// readOnly allows only GET and HEAD.
func readOnly(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet && r.Method != http.MethodHead {
			w.Header().Set("Allow", "GET, HEAD")
			http.Error(w, "want GET", http.StatusMethodNotAllowed)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// HealthHandler reports health by the status code alone, as Jitsi's components do.
func HealthHandler(check func() error) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		w.Header().Set("Cache-Control", "no-store")
		if err := check(); err != nil {
			w.WriteHeader(http.StatusServiceUnavailable)
			_, _ = io.WriteString(w, "not serving\n") // the reason is not public; it is in the log
			return
		}
		_, _ = io.WriteString(w, "ok\n")
	})
}

var errTooLarge = errors.New("the request is too large")

// nonNil turns a nil slice into an empty one: JSON readers expect [], not null.
func nonNil[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}
