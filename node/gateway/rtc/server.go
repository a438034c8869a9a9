package rtc

import (
	"log/slog"
	"maps"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/geo/ratelimit"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
	"github.com/atoll-mesh/atoll/signaling/domain"
)

const (
	// maxHandshakes bounds the sessions that have not connected yet.
	maxHandshakes = 1024
	// maxHandshakesPerAddress leaves room for an office behind one address. Loopback is exempt.
	maxHandshakesPerAddress = 256

	// Many clients close DTLS just before their DELETE, which should still succeed.
	deleteGrace = 10 * time.Second
	maxEnded    = 1024
)

// Peers reaches the other nodes.
type Peers interface {
	rpc.Doer
	Gossiped() []member.Member
}

// Gatherer passes offers on to other nodes. Its methods report whether one has answered.
type Gatherer interface {
	// Offer tries the node of the room, unless that is this one.
	Offer(w http.ResponseWriter, r *http.Request, room string, isViewer bool) bool
	// Spill tries the nodes that take more viewers.
	Spill(w http.ResponseWriter, r *http.Request, room string) bool
}

// Config connects a [Server] to its node.
type Config struct {
	Name   identity.Name
	Domain string
	Edge   *edge.Edge
	Peers  Peers
	// Candidates returns the candidates for a client that has requested a URL.
	Candidates func(url string) []edge.Candidate
	// ICEServers returns the STUN and TURN servers for a client, given by any unique name.
	ICEServers func(client string) []domain.Service
	// Place reports whether this node takes new clients for a room. If not, origin is a node that does, or "".
	Place    func(r *http.Request, room string) (origin string, here bool)
	Gatherer Gatherer
	Log      *slog.Logger

	Offices *ratelimit.Offices // may be nil
}

// Server holds the sessions of all endpoints. It is safe for concurrent use.
type Server struct {
	cfg  Config
	work sync.WaitGroup // one per session

	mu         sync.Mutex // guards the fields below
	stack      *stack     // nil until the first PeerConnection
	sessions   map[string]*Session
	handshakes int
	byAddress  map[netip.Prefix]int // handshakes
	ended      map[string]time.Time // when each session ended without a DELETE
	closed     bool
}

// NewServer returns a server without endpoints.
func NewServer(cfg Config) *Server {
	return &Server{cfg: cfg, sessions: make(map[string]*Session), byAddress: make(map[netip.Prefix]int), ended: make(map[string]time.Time)}
}

// Close ends all sessions and waits for them. It must be called before the edge is closed.
func (s *Server) Close() {
	s.mu.Lock()
	s.closed = true
	sessions, stack := slices.Collect(maps.Values(s.sessions)), s.stack
	s.mu.Unlock()
	for _, session := range sessions {
		session.Close()
	}
	s.work.Wait()
	if stack != nil {
		_ = stack.mux.Close()
	}
}

// CountSessions returns the number of sessions by the JID of their room, and how many of them are viewers.
func (s *Server) CountSessions() (byRoom map[string]int, viewers int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	byRoom = make(map[string]int)
	for _, session := range s.sessions {
		if session.Room == "" { // a connection test
			continue
		}
		byRoom[session.Room]++
		if session.endpoint.cfg.Direction == Egress {
			viewers++
		}
	}
	return byRoom, viewers
}

// add registers a session, unless a limit is reached.
func (s *Server) add(session *Session) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	e, from := session.endpoint, session.Network()
	crowded := s.handshakes >= maxHandshakes || from.IsValid() &&
		!s.cfg.Offices.Admits("handshakes", from.Addr(), s.byAddress[from], maxHandshakesPerAddress, maxHandshakes)
	if s.closed || crowded || e.sessions >= e.cfg.MaxSessions() {
		return false
	}
	s.sessions[session.id] = session
	e.sessions++
	s.handshakes++
	s.byAddress[from]++
	s.work.Add(1)
	return true
}

func (s *Server) endHandshake(session *Session) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.handshakes--
	from := session.Network()
	s.byAddress[from]--
	if s.byAddress[from] == 0 {
		delete(s.byAddress, from)
	}
}

func (s *Server) remove(session *Session) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.sessions, session.id)
	session.endpoint.sessions--
	if session.pc == nil || session.deleted {
		return
	}
	now := time.Now()
	if len(s.ended) >= maxEnded {
		maps.DeleteFunc(s.ended, func(_ string, at time.Time) bool { return now.Sub(at) > deleteGrace })
	}
	if len(s.ended) < maxEnded {
		s.ended[session.id] = now
	}
}

// delete ends a session and reports whether it was there, or had only just ended.
func (s *Server) delete(id string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if session := s.sessions[id]; session != nil && !session.deleted {
		session.deleted = true
		session.Close()
		return true
	}
	at, ok := s.ended[id]
	delete(s.ended, id)
	return ok && time.Since(at) <= deleteGrace
}

func (s *Server) find(id string) *Session {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.sessions[id]
}

func (s *Server) openStack() (*stack, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil, errClosed
	}
	if s.stack == nil {
		opened, err := newStack(s.cfg.Edge)
		if err != nil {
			return nil, err
		}
		s.stack = opened
	}
	return s.stack, nil
}
