package node

import (
	"context"
	"log/slog"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/feature"
	"github.com/atoll-mesh/atoll/node/handover/drain"
)

// Drain takes the node out of service: it accepts no new clients and moves its participants to peers. It returns when the node is empty or ctx
// ends, with the number of participants left; a node without peers returns at once. [Node.Wait] returns afterwards. A second call waits for the
// first.
func (n *Node) Drain(ctx context.Context) drain.Result {
	if !n.drainer.Started() {
		n.trail.Post(audit.Entry{Actor: audit.BySystem, Action: audit.Drain})
	}
	return n.drainer.Drain(ctx)
}

// RelayedBytes returns how much media has crossed the links to the current members.
func (n *Node) RelayedBytes() uint64 {
	if n.mesh == nil {
		return 0
	}
	return n.mesh.Datagrams().Bytes()
}

// JoinBursts returns a channel that is signalled when many clients begin to join at once, and a function that reports whether they still do.
func (n *Node) JoinBursts() (began <-chan struct{}, lasts func() bool) {
	return n.edge.JoinBursts(), n.edge.InJoinBurst
}

// Config returns the configuration that the node has started with, the cluster's settings included.
func (n *Node) Config() config.Config { return n.cfg }

// FollowLogLevel has the node set level when its setting changes.
func (n *Node) FollowLogLevel(level *slog.LevelVar) { n.logLevel.Store(level) }

// Reload makes the node read all watched files again. It does not wait.
func (n *Node) Reload() {
	n.settingsFile.Reload()
	n.files.Reload()
}

// Features returns the node's features.
func (n *Node) Features() feature.Set { return n.features }
