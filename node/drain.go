package node

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/handover/plan"
	"github.com/atoll-mesh/atoll/node/internal/admin"
)

// drainLook is how often it is looked who is still here.
const drainLook = 50 * time.Millisecond

var errDraining = errors.New("the node is being drained")

// Drain takes the node out of use: from now on it is for nobody new, and everybody here moves to the other nodes of the cluster.
// It returns when the node is empty or ctx ends; how many are left then is in the answer. A node without others has nobody
// to give anybody to, and returns at once. Wait returns afterwards. A second call waits for the first.
func (n *Node) Drain(ctx context.Context) admin.DrainResult {
	n.drain.Do(func() {
		start := time.Now()
		n.retiring.Store(true)
		n.log.Info("node is drained", "participants", n.rooms.Counts().Participants)
		n.streams.Refuse()
		if n.mesh != nil {
			n.mover.RefuseArrivals(true)
			if err := n.mesh.SetDraining(true); err != nil {
				n.log.Warn("tell the cluster of the drain", "error", err)
			}
			d := drain{node: n, turns: plan.NewDrainScheduler[conference.ParticipantStatus](), moved: make(chan struct{}, 1)}
			n.drained = d.run(ctx)
		}
		n.drained.Left = n.rooms.Counts().Participants
		n.drained.Seconds = time.Since(start).Seconds()
		n.log.Info("drain is over", "moved", n.drained.Moved, "invited anew", n.drained.Invited, "without media", n.drained.Without,
			"left", n.drained.Left, "took", time.Since(start))
		close(n.empty)
	})
	return n.drained
}

// drain is one drain under way.
type drain struct {
	node   *Node
	moving sync.WaitGroup
	moved  chan struct{} // somebody's move is over

	mu     sync.Mutex // guards what follows
	result admin.DrainResult
	turns  *plan.DrainScheduler[conference.ParticipantStatus]
	tries  int
}

// run moves everybody. It returns when nobody is left and the old paths have had their time.
func (d *drain) run(ctx context.Context) admin.DrainResult {
	n := d.node
	for {
		d.moveAll(ctx)
		n.mover.WaitForDepartures(ctx)
		n.rooms.AwaitHandOff(ctx)
		// A client whose socket was open already may have joined meanwhile.
		if ctx.Err() != nil || len(n.cluster.ServingPeers()) == 0 || len(n.rooms.Participants(ctx)) == 0 {
			return d.result
		}
	}
}

func (d *drain) moveAll(ctx context.Context) {
	n := d.node
	ticker := time.NewTicker(drainLook)
	defer ticker.Stop()
	for ctx.Err() == nil && len(n.cluster.ServingPeers()) > 0 {
		all := n.rooms.Participants(ctx)
		if len(all) == 0 {
			break
		}
		if to := n.cluster.HandoverTargets(); len(to) > 0 {
			d.begin(ctx, all, to)
		}
		select {
		case <-ticker.C:
		case <-d.moved:
		case <-ctx.Done():
		}
	}
	d.moving.Wait()
}

// begin begins to move those whose turn it is.
func (d *drain) begin(ctx context.Context, all []conference.ParticipantStatus, to []identity.Name) {
	here := make(map[conference.ParticipantStatus]conference.ParticipantStatus, len(all))
	leavers := make([]plan.Participant[conference.ParticipantStatus], 0, len(all))
	targets := make(map[string][]identity.Name) // by room
	for _, who := range all {
		if _, known := targets[who.Room]; !known {
			targets[who.Room] = d.node.cluster.Policy().Area(who.Room).Filter(to)
		}
		if len(targets[who.Room]) == 0 {
			continue // the participant stays until the deadline, or until a node comes up in the room's regions
		}
		key := conference.ParticipantStatus{Room: who.Room, Endpoint: who.Endpoint} // whatever it is about it
		here[key] = who
		leavers = append(leavers, plan.Participant[conference.ParticipantStatus]{ID: key, Room: who.Room, HasMedia: who.Media, Disconnected: who.Suspended})
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, key := range d.turns.Next(time.Now(), leavers) {
		allowed := targets[key.Room]
		target := allowed[d.tries%len(allowed)]
		d.moving.Go(func() { d.move(ctx, key, here[key], target) })
	}
}

func (d *drain) move(ctx context.Context, key, who conference.ParticipantStatus, target identity.Name) {
	outcome, err := d.node.moveAway(ctx, who, target)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.turns.Finish(time.Now(), key, outcome)
	switch outcome {
	case plan.Moved:
		d.result.Moved++
	case plan.Reinvited:
		d.result.Invited++
	case plan.MovedWithoutMedia:
		d.result.Without++
	default:
		d.tries++ // perhaps another node
	}
	if err != nil {
		d.node.log.Warn("a participant does not move", "participant", who.Endpoint, "to", string(target), "error", err)
	}
	select {
	case d.moved <- struct{}{}:
	default:
	}
}
