package conference

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/mesh"
	"github.com/atoll-mesh/atoll/node/mesh/replication"
	"github.com/atoll-mesh/atoll/node/part"
)

// opening opens the [gate] once the cluster has said whether the room exists, and its other holders
// have sent their state and occupants. After [mesh.LookupTimeout] the room opens with what is known.
type opening struct {
	*core
	part.Base
	meeting *meeting
	history *replication.History

	answer   directory.Answer
	deadline time.Time
	skipped  map[identity.Name]bool        // holders that are no longer awaited
	digests  map[identity.Name]room.Digest // the room state that each holder has

	shadow *shadow // that followed the room until now, or nil
	// presumed are the holders that the shadow knew. They count until the directory has had time to list them.
	listed, presumed []identity.Name
	presumedUntil    time.Time
}

// isProvisional reports whether the room's meeting may run at nodes that this one does not reach.
func (o *opening) isProvisional() bool {
	return o.answer == directory.Unknown || o.answer == directory.Exists && !slices.ContainsFunc(o.Peers.Holders, o.Replica.InSync)
}

// claimed takes what the directory has found, which may come long after the room has opened.
func (o *opening) claimed(now time.Time, answer directory.Answer, header []byte) {
	if answer != directory.Unknown { // a presumed answer stays
		o.answer = answer
	}
	if states, err := wire.ParseRoomState(header); err == nil {
		o.meeting.learn(now, states)
	}
	o.Tick(now)
}

// received records the progress that a replica message of another node makes towards opening.
func (o *opening) received(now time.Time, from identity.Name, m room.Message) {
	if o.gate.open {
		return
	}
	switch m := m.(type) {
	case room.Digest:
		o.digests[from] = m
	case room.End:
		o.skip(from)
	}
	o.Tick(now)
}

// presume stands in for the directory's answer.
func (o *opening) presume(now time.Time, holders []identity.Name) {
	o.answer = directory.Exists
	o.presumed = holders
	o.presumedUntil = now.Add(mesh.LookupTimeout)
}

// withPresumed notes the holders that the directory lists, and returns all.
func (o *opening) withPresumed(listed []identity.Name) []identity.Name {
	o.listed = listed
	if len(o.presumed) == 0 {
		return listed
	}
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(listed, o.presumed))))
}

// hurry opens the room at the next tick, with what is known.
func (o *opening) hurry(now time.Time) { o.deadline = now }

// skip stops waiting for a holder that has left the room or crashed.
func (o *opening) skip(node identity.Name) {
	if !o.gate.open {
		o.skipped[node] = true
	}
}

func (o *opening) Next(time.Time) time.Time {
	if o.gate.open {
		return time.Time{}
	}
	return o.deadline
}

// Tick opens the room once it is in sync or the deadline has passed, and creates the room state if no node has sent it.
func (o *opening) Tick(now time.Time) {
	if o.IsBreakout && !o.main.gate.open { // its visitors are admitted by the main room
		return
	}
	if o.gate.open {
		return
	}
	awaitsCluster := o.answer == directory.Unknown || slices.ContainsFunc(o.Peers.Holders, o.awaits)
	if now.Before(o.deadline) && awaitsCluster {
		return
	}
	if len(o.Replica.Context()) == 0 {
		o.MUC.SetCreatedHere(true)
		o.Effects.ApplyReplica(now, o.Replica.Create(now, newMeetingID()))
	}
	held := o.gate.held
	o.gate.open = true
	o.gate.held = nil
	o.skipped = nil
	o.digests = nil
	o.shadow = nil
	o.meeting.opened(now)
	for _, t := range held {
		t(now)
	}
}

// awaits reports whether a holder has yet to send its occupants or its room state.
func (o *opening) awaits(node identity.Name) bool {
	digest, known := o.digests[node]
	hasState := known && o.Replica.Has(digest) || o.Replica.InSync(node)
	// What was sent to the shadow can arrive ahead of the history.
	lacksHistory := o.shadow != nil && o.history.Awaits(node)
	return !o.skipped[node] && (!hasState || lacksHistory || !o.Replica.HasShard(node))
}
