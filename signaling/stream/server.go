package stream

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coder/websocket"
	"github.com/google/uuid"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/geo/ratelimit"
)

// Server accepts client streams. It is an http.Handler for the path of the WebSocket, and [Server.ServeBOSH] is that of BOSH.
type Server struct {
	config   Config
	limits   Limits
	log      *slog.Logger
	connects *ratelimit.Limiter
	// idleConnects is apart, so that the idle sockets of a class behind one address do not keep its other members out.
	idleConnects *ratelimit.Limiter
	stats        counters
	reserve      *reserve
	running      sync.WaitGroup // readers, and what spawn started
	fetches      chan struct{}  // an element for each search under way
	life         context.Context
	end          context.CancelFunc

	mu       sync.Mutex
	closing  bool
	refuses  bool
	sockets  map[*socket]struct{}
	idle     map[*socket]struct{} // at the standby, until their stream begins
	sessions map[string]*Session  // by address of the resume token
	jids     map[string]*Session  // by full JID
	ids      map[room.EndpointID]*Session
	polled   map[string]*Session // BOSH sessions, also before they are bound, by address of the session id
}

// NewServer makes a server. It runs until Close.
func NewServer(c Config) *Server {
	limits := c.Limits.orDefault()
	s := &Server{
		config: c, limits: limits, log: c.Log, reserve: newReserve(limits.ReserveBytes),
		connects:     ratelimit.New(limits.ConnectRate, limits.ConnectBurst, maxAddresses),
		idleConnects: ratelimit.New(limits.ConnectRate, limits.ConnectBurst, maxAddresses),
		sockets:      make(map[*socket]struct{}),
		idle:         make(map[*socket]struct{}),
		sessions:     make(map[string]*Session),
		jids:         make(map[string]*Session),
		ids:          make(map[room.EndpointID]*Session),
		polled:       make(map[string]*Session),
		fetches:      make(chan struct{}, limits.Fetches),
	}
	s.connects.For(c.Offices, "connections", ratelimit.Factor)
	s.idleConnects.For(c.Offices, "connections to a standby", ratelimit.Factor)
	s.life, s.end = context.WithCancel(context.Background())
	if s.log == nil {
		s.log = slog.New(slog.DiscardHandler)
	}
	return s
}

// ServeHTTP upgrades to a WebSocket, or answers the keep-alive that clients send to the same URL: a plain GET, empty 200.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	origin := r.Header.Get("Origin")
	allowed := s.allowed(origin, r.Host)
	if origin != "" {
		w.Header().Add("Vary", "Origin")
		if allowed {
			w.Header().Set("Access-Control-Allow-Origin", origin)
		}
	}
	switch {
	case r.Method != http.MethodGet && r.Method != http.MethodHead:
		w.Header().Set("Allow", "GET, HEAD")
		http.Error(w, "GET opens a stream", http.StatusMethodNotAllowed)
	case !strings.EqualFold(r.Header.Get("Upgrade"), "websocket"):
		w.Header().Set("Cache-Control", "no-store")
	case !allowed:
		s.stats.refused.Add(1)
		http.Error(w, "pages of this origin may not connect", http.StatusForbidden)
	case !wantsStandby(r) && s.refusing() && !s.keeps(r.URL.Query().Get("previd")): // also for who went elsewhere: it would come back
		s.turnAway(w, r)
	case !slices.Contains(subprotocols(r), "xmpp"):
		s.stats.refused.Add(1)
		http.Error(w, "the subprotocol xmpp is required (RFC 7395)", http.StatusBadRequest)
	case wantsStandby(r):
		s.standBy(w, r)
	case !s.mayConnect(s.address(r)):
		s.tooOften(w)
	case !s.divert(w, r, r.URL.Query().Get("previd")):
		s.accept(w, r)
	}
}

// divert reports whether another server has taken a client whose session is not here.
func (s *Server) divert(w http.ResponseWriter, r *http.Request, token string) bool {
	return s.config.Divert != nil && !s.keeps(token) && s.config.Divert(w, r, token)
}

// turnAway answers a client that [Server.Refuse] keeps out.
func (s *Server) turnAway(w http.ResponseWriter, r *http.Request) {
	token := r.URL.Query().Get("previd")
	if token != "" && s.mayConnect(s.address(r)) && s.divert(w, r, token) {
		return
	}
	if s.config.Instead != nil {
		if other := s.config.Instead(r); other != nil {
			other.ServeHTTP(w, r)
			return
		}
	}
	s.stats.refused.Add(1)
	retryLater(w, "this node takes nobody new")
}

// tooOften answers a client whose address exceeds the connect rate.
func (s *Server) tooOften(w http.ResponseWriter) {
	s.stats.refused.Add(1)
	w.Header().Set("Retry-After", "5")
	http.Error(w, "too many connections from this address", http.StatusTooManyRequests)
}

// Busy reports whether half of what sessions share is in use: no more of them should be sent much at once.
func (s *Server) Busy() bool { return s.reserve.free.Load() < int64(s.limits.ReserveBytes)/2 }

// Limits returns the server's limits, with the defaults filled in.
func (s *Server) Limits() Limits { return s.limits }

// Admit counts a connection to another port against the connect rate of its address, and returns what counts as that address.
func (s *Server) Admit(from netip.Addr) (network netip.Prefix, ok bool) {
	if ok = s.mayConnect(from); !ok {
		s.stats.refused.Add(1)
	}
	return networkOf(from), ok
}

// Refuse has the server open no streams any more but for those who resume a session.
func (s *Server) Refuse() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.refuses = true
}

func (s *Server) refusing() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.refuses
}

func subprotocols(r *http.Request) []string {
	var names []string
	for _, h := range r.Header.Values("Sec-WebSocket-Protocol") {
		for name := range strings.SplitSeq(h, ",") {
			names = append(names, strings.TrimSpace(name))
		}
	}
	return names
}

// allowed reports whether pages of an origin may open streams at host.
func (s *Server) allowed(origin, host string) bool {
	if origin == "" {
		return true
	}
	if _, at, ok := strings.Cut(origin, "://"); ok && strings.EqualFold(at, host) {
		return true
	}
	return slices.ContainsFunc(s.config.Origins, func(o string) bool { return o == "*" || strings.EqualFold(o, origin) })
}

func (s *Server) address(r *http.Request) netip.Addr {
	if s.config.Address != nil {
		return s.config.Address(r)
	}
	host, _, err := net.SplitHostPort(r.RemoteAddr)
	if err != nil {
		return netip.Addr{}
	}
	a, _ := netip.ParseAddr(host)
	return a
}

func (s *Server) accept(w http.ResponseWriter, r *http.Request) {
	if k := s.upgrade(w, r, s.sockets); k != nil {
		k.label = s.labelOf(r)
		k.token = tokenOf(r)
		k.secure = s.Visitor(r).Secure
		s.beginStream(k)
		s.stats.opened.Add(1)
		s.run(k, s.sockets)
	}
}

// upgrade returns a socket if there is room for it in a set, and [Server.run] must follow. Otherwise it answers the request.
func (s *Server) upgrade(w http.ResponseWriter, r *http.Request, set map[*socket]struct{}) *socket {
	if !s.enter() {
		http.Error(w, "shutting down", http.StatusServiceUnavailable)
		return nil
	}
	s.mu.Lock()
	full := len(set) >= s.limits.Sessions
	s.mu.Unlock()
	if full {
		s.running.Done()
		s.stats.refused.Add(1)
		http.Error(w, "too many connections", http.StatusServiceUnavailable)
		return nil
	}
	h := &hijacker{ResponseWriter: w}
	conn, err := websocket.Accept(h, r, &websocket.AcceptOptions{Subprotocols: []string{"xmpp"}, InsecureSkipVerify: true})
	if err != nil {
		s.running.Done()
		s.stats.refused.Add(1)
		return nil // the library has answered
	}
	k := newSocket(s, conn, h.conduit)
	k.previd = r.URL.Query().Get("previd")
	k.origin = s.originOf(r)
	return k
}

// beginStream gives a WebSocket its engine.
func (s *Server) beginStream(k *socket) {
	k.engine = newEngine(time.Now(), s.config.Domain, uuid.NewString(), s.limits)
	s.offerLogin(k)
}

// run adds a socket to a set and starts its reader.
func (s *Server) run(k *socket, set map[*socket]struct{}) {
	s.mu.Lock()
	closing := s.closing
	set[k] = struct{}{}
	s.mu.Unlock()
	if closing {
		k.kill()
	}
	// The request's goroutine with its buffers is not kept for the life of the stream.
	go func() {
		defer s.running.Done()
		k.serve()
		s.mu.Lock()
		delete(s.sockets, k)
		delete(s.idle, k)
		s.mu.Unlock()
	}()
}

// origin is how a client reaches the server.
type origin struct {
	room    string // that the URL names
	base    string // beginning of the URLs by which it came
	network netip.Prefix

	forwarded bool
}

func (s *Server) originOf(r *http.Request) origin {
	room := r.URL.Query().Get("room")
	room = strings.Clone(room[:min(len(room), maxNamedRoom)])
	forwarded := s.config.Forwarded != nil && s.config.Forwarded(r)
	return origin{base: socketURL(r), room: room, network: networkOf(s.address(r)), forwarded: forwarded}
}

// prepareLogin takes what the log-in needs from the request that opens a stream.
func (s *Server) prepareLogin(k *socket, r *http.Request) {
	k.token = tokenOf(r)
	k.secure = s.Visitor(r).Secure
	s.offerLogin(k)
}

func (s *Server) offerLogin(k *socket) {
	if s.config.Login != nil {
		k.engine.mechanisms = s.config.Login.Mechanisms(k.visitor())
		k.engine.asks = true
	}
}

// Visitor returns the network of a request's client and whether its connection is secure, as a stream would judge them.
func (s *Server) Visitor(r *http.Request) Visitor {
	from := s.address(r)
	return Visitor{Network: networkOf(from), Secure: strings.HasPrefix(socketURL(r), "wss:") || from.IsLoopback()}
}

// tokenOf returns the token that a client came with, "" for none.
func tokenOf(r *http.Request) string {
	if scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " "); strings.EqualFold(scheme, "Bearer") {
		return strings.TrimSpace(token)
	}
	return r.URL.Query().Get("token")
}

// socketURL returns scheme, host and, below a path of a site, that path, as the beginning of a WebSocket URL. A server in front of this one
// may have set the scheme, and the path as X-Forwarded-Prefix.
func socketURL(r *http.Request) string {
	scheme := "ws://"
	if r.TLS != nil || r.URL.Scheme == "https" || r.URL.Scheme == "wss" {
		scheme = "wss://"
	}
	return scheme + r.Host + r.Header.Get("X-Forwarded-Prefix")
}

// refuseBind ends a stream that may not get a session.
func (s *Server) refuseBind(k *socket) (_ step, refused bool) {
	switch {
	case k.late:
		return k.engine.failLate(), true
	case k.resumesOnly:
		return k.engine.fail("not-authorized", "a socket at the standby can only resume its session", nil), true
	case s.config.Exhausted != nil && s.config.Exhausted():
		s.stats.refused.Add(1)
		return k.engine.fail("resource-constraint", "the server is overloaded; try again later", nil), true
	}
	return step{}, false
}

// bind makes a session for a socket.
func (s *Server) bind(k *socket, st step) step {
	if refusal, refused := s.refuseBind(k); refused {
		return refusal
	}
	owner, endpoint := s.newOwner()
	t := newSession(s, newToken(s.config.Node))
	t.identify(owner, newResource(), endpoint)
	t.socket = k
	t.base = k.base
	t.forwarded = k.forwarded
	t.room = k.room
	t.network = k.network
	t.person = k.person
	if err := s.remember(t); err != nil {
		s.stats.refused.Add(1)
		return k.engine.fail("resource-constraint", "", nil)
	}
	k.session = t
	k.owner.Store(t)
	k.queue.fill(k.engine.bound(st.id, t.jid))
	s.stats.bound.Add(1)
	s.log.Debug("session bound", "endpoint", endpoint)
	t.bound()
	return st
}

func newResource() string { return uuid.NewString()[:8] }

// newOwner makes a bare JID whose endpoint id is not in use here.
func (s *Server) newOwner() (string, room.EndpointID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		u := uuid.NewString()
		id := room.EndpointID(u[:8])
		if s.ids[id] == nil {
			return u + "@" + s.config.Domain, id
		}
	}
}

// Import takes over a session that another server exported. It is suspended until its client resumes it here, for at most
// Limits.Resume; the handler hears of it first by Resumed or Closed.
func (s *Server) Import(value session.Stream) (*Session, error) { return s.adopt(value, false, false) }

// Arrive is Import of a session whose place in a room is on its way here too. A client that resumes it waits until
// [Session.Settle], which must follow: stanzas that arrive before the room knows the session would be lost.
//
// A revived value is a [Session.Snapshot] whose server went on and then died. Its client may acknowledge more stanzas than it holds.
func (s *Server) Arrive(value session.Stream, revived bool) (*Session, error) {
	return s.adopt(value, revived, true)
}

func (s *Server) adopt(value session.Stream, revived, arriving bool) (*Session, error) {
	owner, resource, ok := strings.Cut(value.JID, "/")
	local, domain, at := strings.Cut(owner, "@")
	if !ok || !at || resource == "" || domain != s.config.Domain || len(local) < 8 {
		return nil, fmt.Errorf("import session: %.80q is not a full JID in %s", value.JID, s.config.Domain)
	}
	endpoint, err := room.ParseEndpointID(local[:8])
	if err != nil {
		return nil, fmt.Errorf("import session: %w", err)
	}
	t, ok := session.ParseToken(value.ResumeToken)
	if !ok {
		return nil, fmt.Errorf("import session of %s: it has no resume token", endpoint)
	}
	imported := newSession(s, t)
	imported.identify(owner, resource, endpoint)
	if arriving {
		imported.settled = make(chan struct{})
		imported.arriving.Store(true)
		imported.turn <- struct{}{}
	}
	if err := imported.restore(value, revived); err != nil {
		return nil, err
	}
	if err := s.remember(imported); err != nil { // from here on it is found
		imported.discard()
		return nil, fmt.Errorf("import session of %s: %w", endpoint, err)
	}
	return imported, nil
}

// Session returns the session with a full JID, nil when there is none.
func (s *Server) Session(jid string) *Session {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.jids[jid]
}

func (s *Server) remember(t *Session) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.closing:
		return fmt.Errorf("the server is closed")
	case len(s.jids) >= s.limits.Sessions:
		return fmt.Errorf("the limit of %d sessions is reached", len(s.jids))
	case s.sessions[t.token.Address] != nil, s.jids[t.jid] != nil, s.ids[t.endpoint] != nil:
		return fmt.Errorf("the token, the JID or the endpoint id is in use")
	}
	s.sessions[t.token.Address], s.jids[t.jid], s.ids[t.endpoint] = t, t, t
	if t.poller != nil {
		s.polled[t.token.Address] = t
	}
	return nil
}

func (s *Server) forget(t *Session) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.polled[t.token.Address] == t {
		delete(s.polled, t.token.Address)
	}
	if s.jids[t.jid] == t {
		delete(s.sessions, t.token.Address)
		delete(s.jids, t.jid)
		delete(s.ids, t.endpoint)
	}
}

// enter counts a goroutine that Close waits for. It reports false when the server is closed.
func (s *Server) enter() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closing {
		return false
	}
	s.running.Add(1)
	return true
}

// spawn runs f in a goroutine that Close waits for. When the server is closed Close does what f would.
func (s *Server) spawn(f func()) {
	if s.enter() {
		go func() {
			defer s.running.Done()
			f()
		}()
	}
}

// Close ends all sessions with system-shutdown and waits until everything has ended.
func (s *Server) Close() {
	s.end()
	s.mu.Lock()
	s.closing = true
	sessions := make([]*Session, 0, len(s.jids))
	for _, t := range s.jids {
		sessions = append(sessions, t)
	}
	sockets := slices.AppendSeq(slices.Collect(maps.Keys(s.sockets)), maps.Keys(s.idle))
	s.mu.Unlock()
	s.EndBOSH()
	for _, t := range sessions {
		t.close(Shutdown, "system-shutdown")
		if t.suspended() {
			t.detach(nil, Shutdown)
		}
	}
	for _, k := range sockets {
		k.finish(closeFrame)
	}
	s.running.Wait()
}
