// Package web is the HTTP face of a node: what browsers see ([Public]).
//
// # Public
//
//	GET  /, /<room>               the page; a slash may follow the name of the room
//	GET  /<tenant>/<room>         the page with a room of a tenant; all that follows here is below /<tenant> too
//	GET  /config.js               what the page and Jitsi clients are told; with ?room=, where a bound room is held: [Placement]
//	GET  /xmpp-websocket          XMPP over WebSocket (RFC 7395); a plain GET keeps a client's path open
//	GET  /colibri-ws/...          bridge channel of a participant
//	POST /conference-request/v1   conference request as JSON, at most 16 KiB
//	GET  /about/health            200 while the node serves, else 503; pages of the cluster's nodes measure with it
//	GET  /api/v1/nearest          the nodes near whoever asks: [Nearest]
//	GET  /api/v1/login/<provider>  leads to a provider of OpenID Connect, and back to ?room=: node/login/openid
//	GET  /.well-known/acme-challenge/...  what an authority for certificates looks for (RFC 8555 8.3), in clear too
//	POST /api/v1/nearest          round trips that a page has measured: [RTTReport]; 204
//
// What is none of that and looks like a file of Jitsi's web server is a 404 with a line of text; any other name is a room's.
//
// Every handler gets the request as the client made it: Host, URL.Scheme and RemoteAddr are those before any reverse
// proxy. Forwarded (RFC 7239) and X-Forwarded-* headers and the PROXY protocol ([NewListener]) count only from loopback and from
// Config.Proxies; of several proxies each is asked for the next as long as it is trusted. X-Forwarded-Prefix is the path that proxies have taken
// off, with the tenant: below it the client finds the node. The page itself needs it not, its files and sockets are beside it.
// A node that passes a client on to another says the same in a header of its own, Atoll-Client, and proves it by a key of the cluster ([SignClient]).
//
// A browser that asks for a page in clear is sent to HTTPS when that is on, unless a forwarding header says that a proxy stands between, or the
// host is localhost or an address. Nothing but pages is sent on. [Diagnostics] has what goes wrong with proxies.
//
// A request with an Origin header may open sockets and ask for conferences when the origin is that of the node's own
// page (the same host, by a name that can only be its own), of another node of the cluster (its --node-url), or one of Config.Origins. A request without one does not come from a page and may.
// The page itself may open sockets to those origins: what it is told of when it is loaded is not all, since a node that joins later may
// be where it is moved to.
//
// # Who owns what
//
// This package owns HTTP: limits, headers, origins, the page. What stands behind a path is handed in as [Services].
package web

import (
	"errors"
	"io"
	"log/slog"
	"net/http"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/internal/proxy"
)

// Config is what the public face has to know.
type Config struct {
	Domain          string          // XMPP domain
	Origins         []config.Origin // that may open sockets besides the own page; none: the domain and its nodes
	Region          string          // told to clients when not empty
	Codecs          []string        // video codecs for clients, preferred first: VP8, VP9, H264, AV1
	Client          config.Client   // how the organisation wants the page
	Login           *Login          // nil: nobody logs in
	Proxies         proxy.Trusted
	ClientHeaderKey []byte             // by which other nodes prove how the clients came that they pass on; none: no node is believed
	HTTPPort        uint16             // port that is listened to in clear
	HTTPSPort       uint16             // port that pages in clear are sent to; 0: they are served
	Diagnostics     *proxy.Diagnostics // nil: nobody asks for them
	Log             *slog.Logger
}

// Login is what pages have to know of how people log in.
type Login struct {
	Passwords bool     `json:"passwords"` // with a name and a password
	OpenID    []OpenID `json:"openid,omitempty"`
}

// OpenID is a provider of OpenID Connect.
type OpenID struct {
	Name string `json:"name"` // for people
	// URL is where the way there begins; ?room= follows. In [Config] it is a path, pages are told all of it.
	URL string `json:"url"`
}

// Services is what stands behind the public paths.
type Services struct {
	XMPP       http.Handler // /xmpp-websocket
	Bridge     http.Handler // /colibri-ws/
	Conference http.Handler // POST /conference-request/v1: a JSON value of at most 16 KiB in, JSON out
	Health     func() error // nil while the node serves
	Homing     Homing       // nil: the node knows of no others
	Bindings   Bindings     // nil: no room is bound to regions
	Login      http.Handler // GET /api/v1/login/; nil: there is nothing
	Challenge  http.Handler // GET /.well-known/acme-challenge/<token>; nil: there is nothing
}

// Public returns the handler of the public listeners.
func Public(cfg Config, services Services) http.Handler {
	return public(cfg, services, builtPage())
}

func public(cfg Config, services Services, page *page) http.Handler {
	if len(cfg.Origins) == 0 {
		cfg.Origins = config.DomainOrigins(cfg.Domain)
	}
	if cfg.Diagnostics == nil {
		cfg.Diagnostics = new(proxy.Diagnostics)
	}
	d := doorman{domain: cfg.Domain, signs: cfg.Diagnostics, log: cfg.Log, origins: cfg.Origins, homing: services.Homing}
	page = page.among(cfg.Origins).branded(cfg.Client)
	page.bindings = services.Bindings
	mux := http.NewServeMux()
	mux.Handle("/xmpp-websocket", d.guard("GET", services.XMPP))
	mux.Handle("/colibri-ws/", d.guard("GET", services.Bridge))
	mux.Handle("/conference-request/v1", d.guard("POST", takeJSON(services.Conference)))
	mux.Handle("/config.js", read(clientConfig{cfg, services.Homing, services.Bindings, brandingOf(cfg.Client, page.logoPath)}))
	mux.Handle("/about/health", read(d.measured(HealthHandler(services.Health))))
	if services.Login != nil {
		mux.Handle("/api/v1/login/", read(common{cfg.Domain, cfg.HTTPSPort, services.Homing, services.Login}))
	}
	if services.Challenge != nil {
		mux.Handle("/.well-known/acme-challenge/", read(services.Challenge))
	}
	if services.Homing != nil {
		mux.Handle("/api/v1/nearest", &nearest{homing: services.Homing, door: d})
		page = page.with(services.Homing)
	}
	pages := secure{http: cfg.HTTPPort, port: cfg.HTTPSPort, signs: cfg.Diagnostics, log: cfg.Log, next: page}
	return proxy.Middleware{Trusted: cfg.Proxies, Key: cfg.ClientHeaderKey, Diagnostics: cfg.Diagnostics, Next: site{served: mux, files: page, page: read(pages)}}
}

// read lets only GET and HEAD through.
func read(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet && r.Method != http.MethodHead {
			w.Header().Set("Allow", "GET, HEAD")
			http.Error(w, "want GET", http.StatusMethodNotAllowed)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// HealthHandler answers as Jitsi's parts do: by the status alone.
func HealthHandler(check func() error) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		w.Header().Set("Cache-Control", "no-store")
		if err := check(); err != nil {
			w.WriteHeader(http.StatusServiceUnavailable)
			_, _ = io.WriteString(w, "not serving\n") // why is the operator's business: it stands in the log
			return
		}
		_, _ = io.WriteString(w, "ok\n")
	})
}

// errTooLarge is what a body that is too large fails with.
var errTooLarge = errors.New("the request is too large")

// nonNil turns a nil slice into an empty one: JSON readers expect [], not null.
func nonNil[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}
