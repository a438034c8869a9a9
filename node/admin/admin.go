// Package admin is the HTTP API for operators: health, metrics, profiles, the state of the cluster and its rooms, ending
// meetings, stored rooms, recordings, drain and doctor. [NewHandler] lists the routes.
//
// The API has no password and listens on loopback or a Unix socket. A page in the operator's browser could reach it under a name
// that its owner resolves to 127.0.0.1 (DNS rebinding). A request must therefore name a loopback host or the address
// that it arrived on, and must not come from another origin.
package admin

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/pprof"
	"net/netip"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/atoll-mesh/atoll/node/admin/console"
	"github.com/atoll-mesh/atoll/node/admin/roomname"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/handover/drain"
	"github.com/atoll-mesh/atoll/node/web/forwarded"
)

// Config holds the data sources and actions of the admin API.
type Config struct {
	Host    string // host of the --admin address; empty means all addresses
	Version string
	Metrics prometheus.Gatherer
	Backup  http.Handler
	Health  http.Handler
	Live    http.Handler
	Ready   http.Handler
	Cluster func() Cluster
	Rooms   func() []Room
	Titles  roomname.Finder
	// Operator serves the routes below /api/v1/cluster/rooms.
	Operator Operator
	// Survey serves the other routes below /api/v1/cluster.
	Survey Survey
	// Settings serves the routes below /api/v1/settings.
	Settings Settings
	// Routes are those of the features, by pattern.
	Routes map[string]http.Handler
	// Drain moves all participants to other nodes until ctx ends. The node stops afterwards.
	Drain  func(ctx context.Context) drain.Result
	Doctor func(context.Context) doctor.Report
	Audit  audit.Func
	Log    *slog.Logger
}

// NewMetricsHandler returns the handler of the metrics listener. It reveals no names of rooms or users and changes nothing,
// so it answers under any host name.
func NewMetricsHandler(cfg Config) *http.ServeMux {
	mux := http.NewServeMux()
	cfg.handleMonitoring(mux)
	return mux
}

func (cfg Config) handleMonitoring(mux Mux) {
	mux.Handle("GET /about/health", cfg.Health)
	mux.Handle("GET /about/ready", cmp.Or(cfg.Ready, cfg.Health))
	mux.Handle("GET /about/live", cmp.Or(cfg.Live, cfg.Health))
	// Compression would allocate more than a megabyte per scrape to save a few kilobytes.
	mux.Handle("GET /metrics", promhttp.HandlerFor(cfg.Metrics, promhttp.HandlerOpts{
		ErrorLog: metricsLogger{cfg.Log}, DisableCompression: true,
	}))
}

// NewHandler returns the handler of the admin listener.
//
//	GET /console/          the console, to which / leads
//	GET /about/health      200 while the node serves
//	GET /about/ready       the same, but 503 once it drains
//	GET /about/live        200 unless a restart would help
//	GET /metrics           Prometheus
//	GET /colibri/stats     counters under the names that Jitsi's monitoring uses
//	GET /debug/pprof/      profiles
//	GET /api/v1/cluster    Cluster
//	GET /api/v1/rooms      Rooms
//	POST /api/v1/drain     drain.Result, when all participants have moved or after ?deadline= (a Go duration, 60s); the node stops then
//	GET /api/v1/backup     an encrypted backup (node/data/backup)
//	GET /api/v1/audit      AuditEntries of all nodes, by ?actor=, ?action=, ?target=, ?outcome= and the parameters of package history
//	GET /api/v1/doctor     doctor.Report: the node's self-check, which takes a few seconds
//
//	GET /api/v1/cluster/nodes           ClusterNodes
//	GET /api/v1/cluster/meeting         Meeting in ?room=
//	GET /api/v1/cluster/settings        Differences
//	GET /api/v1/cluster/doctor          doctor.Report of ?node=
//	GET /api/v1/cluster/rooms           ClusterRooms, by ?after= and ?limit=
//	POST /api/v1/cluster/rooms/end      Removal of everybody in ?room=, with an optional ?reason=
//	POST /api/v1/cluster/rooms/remove   the same for one ?participant=
//
//	GET /api/v1/calls                   Calls, by ?id=, ?user= and the parameters of history.ParseQuery
//	GET /api/v1/calls/{id}              the same with their series
//
//	GET /api/v1/settings                settings.Document, of the version in force or of ?version=
//	GET /api/v1/settings/history        SettingsHistory
//	POST /api/v1/settings/diff          settings.Result of a settings file or a settings.Request, which changes nothing
//	POST /api/v1/settings/apply         the same, published unless ?if_version= is not in force
//	POST /api/v1/settings/rollback      the same for the values of ?version=
//
//	/api/v1/stored-rooms/...            as on the public port, for the operator: node/registry/api
//
//	GET /api/v1/recordings              Recordings, of one ?room= or of all
//	GET /api/v1/recordings/{id}/{file}  a file, as in the public routes
//	POST /api/v1/recordings/{id}/link   RecordingLink
//	DELETE /api/v1/recordings/{id}      RecordingDeletion
//
// A request must name a loopback host, the configured host, or the address that it arrived on, and must not come from
// another origin, unless it follows a link to the console. Otherwise the response is 403.
func NewHandler(cfg Config) http.Handler {
	mux := http.NewServeMux()
	cfg.AddRoutes(mux)
	mux.Handle("GET "+console.Path, console.Handler())
	mux.Handle("GET /{$}", http.RedirectHandler(console.Path, http.StatusFound))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Content-Type-Options", "nosniff")
		w.Header().Set("Content-Security-Policy", "frame-ancestors 'none'")
		w.Header().Set("Cache-Control", "no-store")
		if err := checkHostAndOrigin(r, cfg.Host); err != nil {
			http.Error(w, err.Error(), http.StatusForbidden)
			return
		}
		mux.ServeHTTP(w, r.WithContext(audit.WithActor(r.Context(), operatorOf(r))))
	})
}

// Mux takes routes, as [http.ServeMux] does.
type Mux interface {
	Handle(pattern string, handler http.Handler)
	HandleFunc(pattern string, handler func(http.ResponseWriter, *http.Request))
}

// AddRoutes adds the routes of [NewHandler], without its checks and the console. deploy/docs/reference/openapi.yaml must describe each.
func (cfg Config) AddRoutes(mux Mux) {
	cfg.handleMonitoring(mux)
	mux.Handle("GET /colibri/stats", jsonHandler(func() any { return colibriStats(cfg) }))
	mux.Handle("GET /api/v1/cluster", jsonHandler(func() any {
		c := cfg.Cluster()
		c.Members = nonNil(c.Members)
		c.Links = nonNil(c.Links)
		return c
	}))
	mux.Handle("GET /api/v1/rooms", jsonHandler(func() any { return Rooms{Rooms: normalizeRooms(cfg.Rooms(), cfg.Titles)} }))
	mux.HandleFunc("GET /api/v1/cluster/rooms", cfg.serveClusterRooms)
	mux.Handle("POST /api/v1/cluster/rooms/end", cfg.intervention(false))
	mux.Handle("POST /api/v1/cluster/rooms/remove", cfg.intervention(true))
	cfg.handleSurvey(mux)
	cfg.handleSettings(mux)
	for pattern, handler := range cfg.Routes {
		mux.Handle(pattern, handler)
	}
	mux.Handle("GET /api/v1/backup", cmp.Or(cfg.Backup, http.NotFoundHandler()))
	mux.HandleFunc("POST /api/v1/drain", cfg.serveDrain)
	mux.HandleFunc("GET /api/v1/doctor", func(w http.ResponseWriter, r *http.Request) {
		jsonHandler(func() any { return cfg.Doctor(r.Context()) }).ServeHTTP(w, r)
	})
	mux.HandleFunc("GET /debug/pprof/", pprof.Index)
	mux.HandleFunc("GET /debug/pprof/cmdline", serveCmdline)
	mux.HandleFunc("GET /debug/pprof/profile", pprof.Profile)
	mux.HandleFunc("GET /debug/pprof/symbol", pprof.Symbol)
	mux.HandleFunc("GET /debug/pprof/trace", pprof.Trace)
}

// serveCmdline replaces [pprof.Cmdline], which would reveal --secret.
func serveCmdline(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	_, _ = io.WriteString(w, strings.Join(config.RedactArgs(os.Args), "\x00"))
}

// checkHostAndOrigin rejects a request that a foreign web page may have caused (DNS rebinding, CSRF).
func checkHostAndOrigin(r *http.Request, configuredHost string) error {
	if !isLocalHost(r, forwarded.Hostname(r.Host), configuredHost) {
		return errors.New("the Host header must be a loopback name or address, or the address of --admin; --metrics serves metrics under any name")
	}
	if origins := r.Header.Values("Origin"); len(origins) > 0 {
		u, err := url.Parse(origins[0])
		if len(origins) > 1 || err != nil || u.Host == "" || !strings.EqualFold(u.Host, r.Host) {
			return errors.New("the admin API does not allow cross-origin requests")
		}
	}
	switch r.Header.Get("Sec-Fetch-Site") { // browsers send no Origin with images, scripts and links
	case "", "none", "same-origin":
		return nil
	}
	if console.IsLink(r) {
		return nil
	}
	return errors.New("the admin API does not allow cross-origin requests")
}

// isLocalHost reports whether host is safe from DNS rebinding: localhost, the configured host, a loopback address, or
// the address that the request arrived on.
func isLocalHost(r *http.Request, host, configuredHost string) bool {
	if strings.EqualFold(host, "localhost") || configuredHost != "" && strings.EqualFold(host, configuredHost) {
		return true
	}
	ip, err := netip.ParseAddr(host)
	if err != nil {
		return false
	}
	ip = ip.Unmap()
	if ip.IsLoopback() {
		return true
	}
	if a, ok := r.Context().Value(http.LocalAddrContextKey).(net.Addr); ok {
		at, ok := forwarded.ParseAddr(a.String())
		return ok && at == ip.WithZone("")
	}
	return false
}

// DefaultDrainDeadline is how long a drain may take unless the request sets a deadline.
const DefaultDrainDeadline = 60 * time.Second

// drainResponseTimeout is the time after the deadline of a drain in which its result must be written.
const drainResponseTimeout = 2 * time.Minute

// serveDrain drains the node. The drain continues if the client disconnects.
func (cfg Config) serveDrain(w http.ResponseWriter, r *http.Request) {
	deadline := DefaultDrainDeadline
	if text := r.URL.Query().Get("deadline"); text != "" {
		d, err := time.ParseDuration(text)
		if err != nil || d < 0 {
			http.Error(w, "deadline: want a duration like 60s", http.StatusBadRequest)
			return
		}
		deadline = d
	}
	// A drain may outlast the server's write timeout.
	if err := http.NewResponseController(w).SetWriteDeadline(time.Now().Add(deadline + drainResponseTimeout)); err != nil {
		cfg.Log.Debug("cannot extend the write deadline for a drain", "error", err)
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), deadline)
	defer cancel()
	cfg.Audit.Record(audit.Entry{Actor: audit.ActorOf(ctx), Action: audit.Drain})
	result := cfg.Drain(ctx)
	jsonHandler(func() any { return result }).ServeHTTP(w, r)
}

// jsonHandler responds with the result of value as JSON.
func jsonHandler(value func() any) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		encoder := json.NewEncoder(w)
		encoder.SetIndent("", "  ")
		_ = encoder.Encode(value()) // fails only when the client is gone
	})
}

// respond sends a result as JSON, or else the error with the status of its [Refusal].
func respond(w http.ResponseWriter, r *http.Request, result any, err error) {
	if err != nil {
		refusal := Refusal{Status: http.StatusInternalServerError}
		errors.As(err, &refusal)
		http.Error(w, err.Error(), refusal.Status)
		return
	}
	jsonHandler(func() any { return result }).ServeHTTP(w, r)
}

// nonNil turns a nil slice into an empty one: JSON readers expect [], not null.
func nonNil[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}

func normalizeRooms(rooms []Room, titles roomname.Finder) []Room {
	all := make([]Room, 0, len(rooms))
	for _, r := range rooms {
		r.Title = titles.Title(r.Name)
		r.Nodes = nonNil(r.Nodes)
		r.Participants = nonNil(r.Participants)
		sources := make([]Source, 0, len(r.Sources))
		for _, s := range r.Sources {
			s.Layers = nonNil(s.Layers)
			s.Path = nonNil(s.Path)
			s.RelayedTo = nonNil(s.RelayedTo)
			sources = append(sources, s)
		}
		r.Sources = sources
		all = append(all, r)
	}
	return all
}

// colibriStats returns those counters of Jitsi's /colibri/stats that have the same meaning here. Like a bridge, the
// node counts only its own participants, not those of the same conference at other nodes.
func colibriStats(cfg Config) any {
	rooms, self := cfg.Rooms(), cfg.Cluster().Self
	s := struct {
		Conferences       int    `json:"conferences"`
		Participants      int    `json:"participants"`
		LargestConference int    `json:"largest_conference"`
		SendingAudio      int    `json:"endpoints_sending_audio"`
		SendingVideo      int    `json:"endpoints_sending_video"`
		Version           string `json:"version"`
	}{Conferences: len(rooms), Version: cfg.Version}
	for _, r := range rooms {
		local := map[string]bool{}
		for _, p := range r.Participants {
			if p.Node == self {
				local[p.ID] = true
			}
		}
		s.Participants += len(local)
		s.LargestConference = max(s.LargestConference, len(local))
		audio, video := map[string]bool{}, map[string]bool{}
		for _, source := range r.Sources {
			owner, _, _ := strings.Cut(source.Name, "-")
			switch {
			case !local[owner]:
			case source.Kind == "audio":
				audio[owner] = true
			case source.Kind == "video":
				video[owner] = true
			}
		}
		s.SendingAudio += len(audio)
		s.SendingVideo += len(video)
	}
	return s
}
