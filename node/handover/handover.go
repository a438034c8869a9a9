// Package handover moves live participants between nodes: their media, their place in the room and their XMPP stream.
// It is the driver of node/handover/plan, which makes the decisions: it talks to the other node over the mesh, and
// carries out the plan with this node's edge, rooms and streams.
//
//	old node (serving)                                      new node
//	Mover.Move ── Prepare ────────────────────────────────▶ Edge.NewICESession, Rooms.Expect
//	  Rooms.Restart ◀── Prepared ──────────────────────────
//	  Transport.DuplicateTo ═ protected packets, down ════▶ ICESession.Send
//	  the client answers ── Answered ─────────────────────▶ ICESession.SetRemote
//	  Transport.Deliver ◀═ protected packets, up ══════════ ICESession.Redirect
//	  Rooms.HandOver ◀── PathState valid ──────────────────
//	  ICESession.Redirect ── Transfer ────────────────────▶ Config.Import, Edge.Import, Rooms.Adopt
//	                      ◀── TransferReply ───────────────
//	  3 s later: ICESession.Close ── CancelMove ──────────▶
//
// # Media during a move
//
// An ICE session only carries protected packets, so it can relay for a transport at another node. Before Transfer, the old
// node's transport sends each packet on its own session and through the tunnel, and accepts packets from either; the
// browser switches whenever it likes. After Transfer the old node is the relay: packets from its session go to the new
// node, and uplink packets that come through the tunnel because they crossed the Transfer are sent back. Up to 128 packets
// are buffered for a transport that does not exist yet. The client is not notified when the old session is closed.
//
// # Following a client to another node
//
// A client that loses its WebSocket may reconnect to another node, which requests its session (node/handover/resume).
// The participant then moves first and its media follows: [Mover.Transfer] sends the Transfer frame without a prepared ICE session,
// the old session relays from then on, and the new node restarts ICE as soon as the client has resumed
// ([Mover.ClientResumed]). A participant whose node died ([Mover.Restore]) is handled in the same way, without a relay. If
// this node has a warm path to its client (node/handover/failover), media flows there until the restart.
// A client that does not answer within 2 s, or has no valid candidate pair after another 3 s, is reinvited. One whose
// media flows on a warm path gets 10 s more for its answer.
//
// When many are taken over on warm paths at once, media comes first ([Mover.Recovering]). Their streams resume when the
// takeovers have paused for 100 ms, or after a second. Presence, ICE restarts and new standby records wait with them.
//
// # SCTP
//
// A transport that carries SCTP cannot be exported. [Mover.Move] invites its client to a new session at the new node,
// with SCTP if Prepared says that the node serves it. After Transfer or Restore, the participant arrives without media
// and is invited as soon as its client has resumed.
//
// # Network changes
//
// ICE is restarted in place ([Mover.RestartICE]) when the client requests it, as Jitsi clients do, and when its
// WebSocket comes back but its media does not ([Mover.RestartICEIfSilent]): the client may not support restarts, or may
// take half a minute to request one. node/handover/turnwatch restarts it when a client's relay dies.
//
// # Trust
//
// Only the node that serves a participant can move it, and only to a node that it chose and has a link to. Transfer is
// accepted for a session whose token a client has presented here. Otherwise it is accepted only from the node that sent
// Prepare, for the endpoint and room named there, and with the epoch that follows the one the room knows
// ([conference.Rooms.Adopt]). With [Config].PinSessions no keys leave the node. Serialized state is wiped once it has
// been sent or imported, and is never stored.
//
// # Limits
//
// At most 256 ICE sessions are prepared per peer, and 1024 in total. Each counts until CancelMove or for 20 s, and is
// then closed unless it was taken. Each move and each Transfer has one goroutine.
// A client has one offer at a time: moves and ICE restarts wait for each other.
package handover

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/node/readiness"
	"github.com/atoll-mesh/atoll/signaling/focus"
)

// Mesh carries frames to other nodes.
type Mesh interface {
	SendDirect(to identity.Name, f wire.Frame) bool
	Misbehaved(node identity.Name, what error)
}

// Tunnels carries the packets of a move.
type Tunnels interface {
	OpenTunnel(peer identity.Name, move uint32, theirs bool, to func(protected []byte, uplink bool))
	CloseTunnel(peer identity.Name, move uint32, theirs bool)
	Tunnel(peer identity.Name, move uint32, theirs, uplink bool, class link.Class, protected []byte) bool
}

// Rooms are the rooms of this node.
type Rooms interface {
	Media(ctx context.Context, jid string, endpoint room.EndpointID) (conference.Transport, []wire.SourceDemand, error)
	Restart(ctx context.Context, jid string, endpoint room.EndpointID, at identity.Name, t focus.Transport, answered func(conference.Answer)) error
	Reinvite(ctx context.Context, jid string, endpoint room.EndpointID, at identity.Name, t focus.Transport, answered func(conference.Answer)) error
	HandOver(ctx context.Context, jid string, endpoint room.EndpointID, to identity.Name) (conference.Released, error)
	Adopt(ctx context.Context, jid string, arrivals []conference.Arrival) error
	Expect(jid string, endpoint room.EndpointID, wants []wire.SourceDemand, until time.Time, ready func()) error
	Unexpect(jid string, endpoint room.EndpointID)
	RestartMedia(ctx context.Context, jid string, endpoint room.EndpointID, transport conference.Transport) error
}

// Stream is an imported XMPP stream. Its client cannot resume it before Settle.
type Stream interface {
	conference.Session
	Settle()
}

// Config configures a Mover.
type Config struct {
	Gate *readiness.Gate // nobody arrives while it is closed

	Mesh    Mesh
	Tunnels Tunnels
	Edge    *edge.Edge
	Rooms   Rooms
	Self    identity.Name
	// Import imports a stream that another node exported or, if dead is set, one from the standby record of a dead
	// node.
	Import func(value session.Stream, dead bool) (Stream, error)
	// AcceptTransfer decides whether this node takes the session with this resume token. Nil declines all.
	AcceptTransfer func(token string) bool
	SocketURL      func() string // scheme and host of this node's WebSockets, for clients that move here; may be nil
	// TakeWarmPath returns the ICE session on which an arriving participant continues, or nil, and makes v name it. The
	// caller owns the session. TakeWarmPath may be nil.
	TakeWarmPath func(v *session.Participant, dead bool) *edge.ICESession
	Log          *slog.Logger
	// PinSessions keeps all keys on this node: a moved participant has no media, or starts a new media session at its
	// destination.
	PinSessions bool
	// KeysArePinned reports whether the same holds for one participant at present. Nil means never.
	KeysArePinned func(room.EndpointID) bool
}

// Limits and timeouts.
const (
	maxPrepared        = 1024
	maxPreparedPerPeer = 256
	maxBufferedPackets = 128
	preparedTimeout    = 20 * time.Second
	relayDuration      = 3 * time.Second // how long the old ICE session keeps relaying
	operationTimeout   = 10 * time.Second
)

// Mover moves participants to and from other nodes. It is safe for concurrent use.
type Mover struct {
	cfg      Config
	refusing atomic.Bool
	recovery recovery
	ctx      context.Context
	cancel   context.CancelFunc
	running  sync.WaitGroup

	mu         sync.Mutex
	closed     bool
	lastMove   uint32
	departures map[departureKey]*departure
	arrivals   map[arrivalKey]*arrival
	resumed    map[string]*resumedParticipant // by full JID
	restarting map[room.EndpointID]bool
	offers     map[room.EndpointID]*pendingOffer
}

type departureKey struct {
	to   identity.Name
	move uint32
}

type arrivalKey struct {
	from identity.Name
	move uint32
}

// New returns a mover. It runs until Close.
func New(cfg Config) *Mover {
	m := &Mover{
		cfg: cfg, departures: make(map[departureKey]*departure), arrivals: make(map[arrivalKey]*arrival),
		resumed: make(map[string]*resumedParticipant), restarting: make(map[room.EndpointID]bool), offers: make(map[room.EndpointID]*pendingOffer),
	}
	m.ctx, m.cancel = context.WithCancel(context.Background())
	return m
}

// RefuseArrivals sets whether the mover rejects Prepare requests from other nodes.
func (m *Mover) RefuseArrivals(refuse bool) { m.refusing.Store(refuse) }

// Close stops the mover. Participants in mid-move stay where they are, or are lost.
func (m *Mover) Close() {
	m.mu.Lock()
	m.closed = true
	all := m.arrivals
	m.arrivals = make(map[arrivalKey]*arrival)
	m.mu.Unlock()
	m.cancel()
	for _, a := range all {
		a.close()
	}
	m.running.Wait()
}

// ExpectsArrival reports whether a participant may arrive at any moment.
func (m *Mover) ExpectsArrival() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, a := range m.arrivals {
		if a.imminent() {
			return true
		}
	}
	return false
}

// WaitForDepartures returns when all outgoing moves have finished and their old ICE sessions are closed, or when ctx
// ends.
func (m *Mover) WaitForDepartures(ctx context.Context) {
	ticker := time.NewTicker(20 * time.Millisecond)
	defer ticker.Stop()
	for {
		m.mu.Lock()
		left := len(m.departures)
		m.mu.Unlock()
		if left == 0 {
			return
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}

// spawn runs f in a goroutine that Close waits for.
func (m *Mover) spawn(f func()) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed {
		return false
	}
	m.running.Go(f)
	return true
}

// Moved handles a hand-over frame from another node. It does not block.
func (m *Mover) Moved(from identity.Name, f wire.Frame) {
	switch f := f.(type) {
	case wire.Prepare:
		m.prepare(from, f)
	case wire.ClientCredentials:
		if a := m.arrival(from, f.Move, f.Room); a != nil {
			a.handleAnswered(f)
		}
	case wire.Transfer:
		a := m.arrival(from, f.Move, f.Room)
		if a == nil && m.spawn(func() { m.handleResumedTransfer(from, f) }) {
			return
		}
		if a == nil || !m.spawn(func() { a.handleTransfer(f) }) {
			m.cfg.Mesh.SendDirect(from, wire.TransferReply{Room: f.Room, Move: f.Move, Code: wire.CodeUnknownSource})
		}
	case wire.Prepared:
		if d := m.departure(from, f.Move, f.Room); d != nil {
			d.prepared(f)
		}
	case wire.PathState:
		if d := m.departure(from, f.Move, f.Room); d != nil {
			d.pathState(f.State)
		}
	case wire.TransferReply:
		if d := m.departure(from, f.Move, f.Room); d != nil {
			d.taken(f.Code)
		}
	case wire.CancelMove:
		if f.Ours {
			m.forget(arrivalKey{from, f.Move})
		} else if d := m.departure(from, f.Move, f.Room); d != nil {
			d.lost()
		}
	}
}

// Unlinked notes that the link to a node is lost.
func (m *Mover) Unlinked(peer identity.Name) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for key, d := range m.departures {
		if key.to == peer {
			d.unlinked()
		}
	}
	for key, a := range m.arrivals {
		if key.from == peer {
			delete(m.arrivals, key)
			m.running.Go(a.close) // must not call back into the mesh from here
		}
	}
}

func (m *Mover) arrival(from identity.Name, move uint32, jid string) *arrival {
	m.mu.Lock()
	defer m.mu.Unlock()
	if a := m.arrivals[arrivalKey{from, move}]; a != nil && a.jid == jid {
		return a
	}
	return nil
}

func (m *Mover) departure(to identity.Name, move uint32, jid string) *departure {
	m.mu.Lock()
	defer m.mu.Unlock()
	if d := m.departures[departureKey{to, move}]; d != nil && d.jid == jid {
		return d
	}
	return nil
}

func (m *Mover) forget(key arrivalKey) {
	m.mu.Lock()
	a := m.arrivals[key]
	delete(m.arrivals, key)
	m.mu.Unlock()
	if a != nil {
		a.close()
	}
}

// linkClass returns the link priority of a protected packet, which its unencrypted header reveals.
func linkClass(protected []byte) link.Class {
	const opus = 111
	if len(protected) < 2 || protected[0] < 128 { // neither RTP nor RTCP
		return link.Audio
	}
	isRTCP := protected[1] >= 192 && protected[1] < 224
	if isRTCP || protected[1]&0x7f == opus {
		return link.Audio
	}
	return link.Video
}
