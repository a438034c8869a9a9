package failover

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link/liveness"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/node/handover"
	"github.com/atoll-mesh/atoll/node/handover/plan"
)

// Mesh connects this node to the others.
type Mesh interface {
	SendDirect(to identity.Name, f wire.Frame) bool
	// Suspect requests fast heartbeats for some seconds.
	Suspect(peer identity.Name)
	Contact(peer identity.Name) liveness.Contact
}

// Mover restarts ICE for local participants.
type Mover interface {
	Transport(ctx context.Context, jid string, endpoint room.EndpointID) *edge.Transport
	Restart(jid string, endpoint room.EndpointID, transport *edge.Transport, path handover.WarmPath) error
	RestartICEIfSilent(jid string, endpoint room.EndpointID)
}

// Records are the standby records at this node.
type Records interface {
	// HasRecord reports whether this node could continue a holder's session.
	HasRecord(token string, holder identity.Name) bool
	// Fetch brings a session here.
	Fetch(ctx context.Context, token string) error
}

// Rooms are the rooms of this node.
type Rooms interface {
	// StandBy keeps a replica of a room for as long as one of its participants may arrive after a crash.
	StandBy(jid string, endpoint room.EndpointID, on bool)
}

// Config configures a Service.
type Config struct {
	Mesh      Mesh
	Edge      *edge.Edge
	Mover     Mover
	Records   Records
	Rooms     Rooms
	SocketURL func() string // scheme and host of this node's WebSockets
	Log       *slog.Logger
}

// sweepInterval is how often paths without a purpose are closed, and fast heartbeats are requested again.
const sweepInterval = time.Second

// Service is this node's part as a holder and as a standby. It is safe for concurrent use.
type Service struct {
	cfg    Config
	ctx    context.Context
	cancel context.CancelFunc
	wake   chan struct{}

	spawning sync.Mutex // orders spawn and Close; the edge's goroutines must not wait for mu
	running  sync.WaitGroup

	mu      sync.Mutex
	peers   map[identity.Name]*peer
	armings map[string]*arming // the current one, by resume token
	paths   map[string]*path   // by resume token
	stats   Stats
}

// peer is a node that shares warm paths with this one.
type peer struct {
	lease          *plan.Lease
	armings        map[string]*arming // by username fragment
	paths          map[*path]struct{}
	suspectedUntil time.Time
	sweptAt        time.Time
}

// Stats holds two gauges, followed by counters since the start.
type Stats struct {
	Armed int // local participants with a warm path
	Paths int // warm paths for the participants of other nodes

	Fences, Claims uint64
}

// New returns a service that runs until Close.
func New(cfg Config) *Service {
	s := &Service{
		cfg: cfg, wake: make(chan struct{}, 1),
		peers: make(map[identity.Name]*peer), armings: make(map[string]*arming), paths: make(map[string]*path),
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	return s
}

// Close stops the service and closes its warm paths.
func (s *Service) Close() {
	s.spawning.Lock()
	s.cancel()
	s.spawning.Unlock()
	s.mu.Lock()
	for _, p := range s.paths {
		s.closePath(p)
	}
	s.mu.Unlock()
	s.running.Wait()
}

// Stats returns the counters.
func (s *Service) Stats() Stats {
	s.mu.Lock()
	defer s.mu.Unlock()
	stats := s.stats
	stats.Paths = len(s.paths)
	for _, a := range s.armings {
		if a.frame.Armed {
			stats.Armed++
		}
	}
	return stats
}

// Session handles a frame from another node.
func (s *Service) Session(from identity.Name, f wire.Frame) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ctx.Err() != nil {
		return
	}
	switch f := f.(type) {
	case wire.WarmPath:
		s.handlePath(from, f)
	case wire.WarmPathState:
		s.handleState(from, f)
	}
}

// spawn runs f in a goroutine that Close waits for, unless the service is closed.
func (s *Service) spawn(f func()) {
	s.spawning.Lock()
	defer s.spawning.Unlock()
	if s.ctx.Err() == nil {
		s.running.Go(f)
	}
}

// monitor returns a peer, whose heartbeats are watched from now on. The caller holds s.mu, as for all methods that change
// armings and paths.
func (s *Service) monitor(name identity.Name) *peer {
	if s.peers[name] == nil {
		if len(s.peers) == 0 {
			s.spawn(s.run)
		}
		s.peers[name] = &peer{lease: plan.NewLease(time.Now()), armings: make(map[string]*arming), paths: make(map[*path]struct{})}
		s.checkNow()
	}
	return s.peers[name]
}

func (s *Service) checkNow() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// run checks the leases until no peer is left.
func (s *Service) run() {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-timer.C:
		case <-s.wake:
		case <-s.ctx.Done():
			return
		}
		next := s.check()
		if next.IsZero() {
			return
		}
		timer.Reset(time.Until(next))
	}
}

// check acts on each peer's silence. It returns when it is due again, or the zero time if no peer is left.
func (s *Service) check() (next time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, peer := range s.peers {
		if now := time.Now(); now.Sub(peer.sweptAt) >= sweepInterval {
			peer.sweptAt = now
			s.sweepArmings(peer)
			s.sweepPaths(peer)
			if len(peer.armings)+len(peer.paths) == 0 {
				delete(s.peers, name)
				continue
			}
			s.cfg.Mesh.Suspect(name)
		}
		contact, now := s.cfg.Mesh.Contact(name), time.Now()
		verdict := peer.lease.Check(now, contact, now.Before(peer.suspectedUntil))
		for _, a := range peer.armings {
			if a.transport != nil && (verdict.Fence || a.started != contact.Started) {
				s.fence(a)
			}
		}
		for p := range peer.paths {
			s.checkPath(now, p, contact, verdict)
		}
		if due := peer.lease.Next(); next.IsZero() || due.Before(next) {
			next = due
		}
	}
	return next
}
