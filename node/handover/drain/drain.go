// Package drain takes a node out of service. It stops accepting clients and moves all participants to peers. node/handover/plan schedules the
// moves, and node/handover carries out each of them. A node that stays overloaded moves some of its participants in the same way
// ([Drainer.Relieve]).
package drain

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/handover/plan"
	"github.com/atoll-mesh/atoll/node/policy/binding"
)

// Rooms are the conferences of this node.
type Rooms interface {
	Counts() conference.Counts
	Participants(ctx context.Context) []conference.ParticipantStatus
	AwaitHandOff(ctx context.Context)
}

// Cluster is this node's view of the cluster.
type Cluster interface {
	ServingPeers() []identity.Name
	HandoverTargets() []identity.Name
	// Equals returns how many targets, from the first on, are about as good as the first.
	Equals(targets []identity.Name) int
	Policy() *binding.Policy
}

// Mover hands participants over to peers.
type Mover interface {
	RefuseArrivals(refuse bool)
	Move(ctx context.Context, jid string, endpoint room.EndpointID, to identity.Name, method plan.Method) (plan.Outcome, error)
	WaitForDepartures(ctx context.Context)
}

// Config connects a [Drainer] to its node.
type Config struct {
	Rooms Rooms
	// RefuseStreams makes the XMPP server turn away new clients.
	RefuseStreams func()
	Log           *slog.Logger

	// The rest is unset on a node without a mesh.
	Cluster Cluster
	Mover   Mover
	// Order returns equally good targets in the order in which a meeting should fill them.
	Order func(meeting string, nodes []identity.Name) []identity.Name
	// Announce gossips the node's draining state.
	Announce func(draining bool) error
	// PinSessions forbids SRTP keys to leave the node, so that participants are re-invited instead of handed over.
	PinSessions bool
}

// Result counts a drain's participants by outcome. It is the response of /api/v1/drain.
type Result struct {
	Moved   int     `json:"moved"`   // participants whose media session was handed over
	Invited int     `json:"invited"` // participants who started a new media session at another node
	Without int     `json:"without"` // participants who had no media or lost it
	Left    int     `json:"left"`    // participants still connected at the deadline
	Seconds float64 `json:"seconds"`
}

// Drainer drains a node at most once. It is safe for concurrent use.
type Drainer struct {
	cfg     Config
	once    sync.Once
	started atomic.Bool
	result  Result
	begun   chan struct{}
	done    chan struct{}
}

// New returns the drainer of a node that is in service.
func New(cfg Config) *Drainer {
	return &Drainer{cfg: cfg, begun: make(chan struct{}), done: make(chan struct{})}
}

// Started reports whether the drain has begun.
func (d *Drainer) Started() bool { return d.started.Load() }

// Begun is closed when the drain has begun.
func (d *Drainer) Begun() <-chan struct{} { return d.begun }

// Done is closed when the drain has ended.
func (d *Drainer) Done() <-chan struct{} { return d.done }

// Drain returns when the node is empty, no peer is left to move to, or ctx ends. A second call waits for the first and returns its result.
func (d *Drainer) Drain(ctx context.Context) Result {
	d.once.Do(func() {
		cfg, start := d.cfg, time.Now()
		d.started.Store(true)
		close(d.begun)
		cfg.Log.Info("draining the node", "participants", cfg.Rooms.Counts().Participants)
		cfg.RefuseStreams()
		if cfg.Mover != nil {
			cfg.Mover.RefuseArrivals(true)
			if err := cfg.Announce(true); err != nil {
				cfg.Log.Warn("cannot announce the drain to peers", "error", err)
			}
			d.result = newEvacuation(cfg).run(ctx)
		}
		d.result.Left = cfg.Rooms.Counts().Participants
		d.result.Seconds = time.Since(start).Seconds()
		cfg.Log.Info("drain is over", "moved", d.result.Moved, "invited anew", d.result.Invited, "without media", d.result.Without,
			"left", d.result.Left, "took", time.Since(start))
		close(d.done)
	})
	return d.result
}
