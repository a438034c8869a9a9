// Package api serves the stored rooms over HTTP, and is the frame for other routes that need to know their caller ([Server.Handle]).
// deploy/docs/reference/openapi.yaml describes the routes.
//
// # Callers
//
// A request has at most one credential, as a bearer token: an API key of the operator, a user's session token or JWT, or a room's host key. A bad
// one is refused and never taken for a guest. On the admin port every caller is the operator. A room in which the caller has no role does not exist
// for that caller.
//
// # Taking a name
//
// Creating a room, renaming it and reviving an expired one all take a name, and so pass the same checks. --store-rooms must name the caller, and the
// login rules must let the caller open and moderate that name. A host key is no login, so its holder is a guest to both. The operator is exempt
// from both, but nobody may take a reserved name, or that of somebody else's running meeting.
//
// # Limits
//
// A deleted room keeps a record for months, so creation is rate-limited for everybody but the operator.
package api

import (
	"context"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/geo/ratelimit"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/registry"
	"github.com/atoll-mesh/atoll/node/registry/permit"
	"github.com/atoll-mesh/atoll/node/web"
)

// Login is the node's login service.
type Login interface {
	permit.Login
	Identify(ctx context.Context, token string) (person string, err error)
	User(person string) *rights.Person
}

// Config connects the API to its node.
type Config struct {
	Registry *registry.Registry
	Login    Login
	// Settings returns those in force.
	Settings func() config.StoredRooms
	// CheckClaim returns the ID of the meeting that is running under a [stored.Settings].Name, or "". The error is [ErrInUse] unless ticket is that
	// of its moderator.
	CheckClaim func(ctx context.Context, name, ticket string) (meeting string, err error)
	// DialIn returns what is in force.
	DialIn func() web.DialIn
	// Audit gets every change before its response.
	Audit audit.Func
	Log   *slog.Logger

	Offices *ratelimit.Offices // may be nil
}

// Handler serves a route. It either responds or returns an error, which is sent by [WriteError].
type Handler func(w http.ResponseWriter, r *http.Request, caller Caller) error

// Server is the handler of the public port.
type Server struct {
	cfg    Config
	public routes
	limits limits
}

// New returns a server with the routes of the stored rooms.
func New(cfg Config) *Server {
	s := &Server{cfg: cfg, limits: newLimits(cfg.Offices)}
	s.public = newRoutes(s.Identify, cfg.Log)
	s.addRoomRoutes(s.public)
	s.Handle("GET /api/v1/invitation", s.serveInvitation)
	return s
}

// Handle adds a route to the public port, before the server is in use. The pattern has a method, and package web must mount its path.
func (s *Server) Handle(pattern string, h Handler) { s.public.handle(pattern, h) }

// Patterns returns those of the public port.
func (s *Server) Patterns() (all []string) {
	for path, methods := range s.public.methods {
		for _, method := range methods {
			all = append(all, method+" "+path)
		}
	}
	slices.Sort(all)
	return all
}

func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) { s.public.mux.ServeHTTP(w, r) }

// Admin returns the handler of the stored rooms on the admin port. site is the start of the links.
func (s *Server) Admin(site func() string) http.Handler {
	admin := newRoutes(func(*http.Request) (Caller, error) {
		return Caller{Operator: true, Site: web.Site{URL: site()}, login: s.cfg.Login}, nil
	}, s.cfg.Log)
	s.addRoomRoutes(admin)
	return admin.mux
}

func (s *Server) addRoomRoutes(to routes) {
	to.handle("GET "+RoomsPath, s.list)
	to.handle("POST "+RoomsPath, s.create)
	to.handle("GET "+RoomsPath+"/{id}", s.show)
	to.handle("PATCH "+RoomsPath+"/{id}", s.LimitChanges(s.change))
	to.handle("DELETE "+RoomsPath+"/{id}", s.LimitChanges(s.delete))
	to.handle("POST "+RoomsPath+"/{id}/revoke", s.LimitChanges(s.revoke))
	to.handle("GET "+RoomsPath+"/{id}/invitation.ics", s.serveCalendar)
}

// routes is a multiplexer whose own refusals are JSON too.
type routes struct {
	mux      *http.ServeMux
	methods  map[string][]string // by path
	identify func(*http.Request) (Caller, error)
	log      *slog.Logger
}

func newRoutes(identify func(*http.Request) (Caller, error), log *slog.Logger) routes {
	rs := routes{mux: http.NewServeMux(), methods: map[string][]string{}, identify: identify, log: log}
	rs.mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) { WriteError(w, NotFound.Errorf("there is no such route")) })
	return rs
}

func (rs routes) handle(pattern string, h Handler) {
	method, path, _ := strings.Cut(pattern, " ")
	if rs.methods[path] == nil {
		rs.mux.HandleFunc(path, func(w http.ResponseWriter, _ *http.Request) {
			allowed := strings.Join(rs.methods[path], ", ")
			w.Header().Set("Allow", allowed)
			WriteJSON(w, http.StatusMethodNotAllowed, ErrorBody{Error: Invalid.Errorf("want one of the methods %s", allowed)})
		})
	}
	rs.methods[path] = append(rs.methods[path], method)
	rs.mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		caller, err := rs.identify(r)
		if err == nil {
			caller.Actor = caller.party(audit.ActorOf(r.Context()))
			caller.Now = time.Now()
			err = h(w, r.WithContext(audit.WithActor(r.Context(), caller.Actor)), caller)
		}
		if err == nil {
			return
		}
		if refusalOf(err) == nil && r.Context().Err() == nil {
			rs.log.Warn("cannot serve a request to the API", "route", pattern, "error", err)
		}
		WriteError(w, err)
	})
}
