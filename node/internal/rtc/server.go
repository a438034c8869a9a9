package rtc

import (
	"context"
	"log/slog"
	"maps"
	"net/http"
	"net/netip"
	"slices"
	"sync"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/signaling/domain"
)

const (
	// maxHandshakes bounds the sessions that have not connected yet.
	maxHandshakes = 1024
	// maxHandshakesPerAddress leaves room for an office behind one address. Loopback is exempt.
	maxHandshakesPerAddress = 256
)

// Peers reaches the other nodes.
type Peers interface {
	Ask(ctx context.Context, node identity.Name, task []byte) ([]byte, error)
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
	Place func(r *http.Request, room string) (origin string, here bool)
	Log   *slog.Logger
}

// Server holds the sessions of all endpoints. It is safe for concurrent use.
type Server struct {
	cfg  Config
	work sync.WaitGroup // one per session

	mu         sync.Mutex // guards the fields below
	stack      *stack     // nil until the first PeerConnection
	sessions   map[string]*Session
	handshakes int
	byAddress  map[netip.Addr]int // handshakes
	closed     bool
}

// NewServer returns a server without endpoints.
func NewServer(cfg Config) *Server {
	return &Server{cfg: cfg, sessions: make(map[string]*Session), byAddress: make(map[netip.Addr]int)}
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

// add registers a session, unless a limit is reached.
func (s *Server) add(session *Session) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	e, from := session.endpoint, session.Client
	crowded := s.handshakes >= maxHandshakes || !from.IsLoopback() && s.byAddress[from] >= maxHandshakesPerAddress
	if s.closed || crowded || e.sessions >= e.cfg.MaxSessions {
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
	s.byAddress[session.Client]--
	if s.byAddress[session.Client] == 0 {
		delete(s.byAddress, session.Client)
	}
}

func (s *Server) remove(session *Session) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.sessions, session.id)
	session.endpoint.sessions--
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
