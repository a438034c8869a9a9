package conference

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

const (
	// openTimeout is how long a node's first joiner waits in total for the other nodes' occupants.
	openTimeout = 250 * time.Millisecond
	// stateTimeout is how long the state of a known room may take to arrive. After that, no node is assumed to have it.
	stateTimeout = 10 * time.Second
)

// opening holds a new conference's work back until the cluster has said what it knows of the room and the other
// holders have sent their occupants. A client then sees the room as it is, and not itself as the first occupant.
type opening struct {
	muc     interface{ SetCreatedHere(bool) }
	replica *room.Replica
	effects effectSink
	peers   *peers
	state   interface{ updateSequencer() }

	open       bool
	unanswered bool // the directory has not answered in time, so the room may exist elsewhere
	held       []task
	enteredAt  time.Time                     // when the directory was asked; zero after stateTimeout
	deadline   time.Time                     // when the room opens regardless; zero until the directory has answered
	awaited    map[identity.Name]bool        // holders that have not sent their occupants yet
	digests    map[identity.Name]room.Digest // the room state that each holder has
}

func (o *opening) isOpen() bool { return o.open }

// isRecent reports whether the conference is younger than stateTimeout.
func (o *opening) isRecent() bool { return !o.enteredAt.IsZero() }

// waitingForPeers reports whether only the other holders' replies are missing, and until when they are awaited.
func (o *opening) waitingForPeers() (deadline time.Time, waiting bool) {
	return o.deadline, !o.open && !o.deadline.IsZero()
}

// hold defers t if the room is not open yet, and reports whether it did.
func (o *opening) hold(t task) bool {
	if o.open {
		return false
	}
	if len(o.held) < maxQueuedEvents {
		o.held = append(o.held, t)
	}
	return true
}

// claimed takes the directory's answer.
func (o *opening) claimed(now time.Time, known bool, state []byte) {
	if o.open || !o.deadline.IsZero() {
		return
	}
	states, err := wire.ParseHeader(state)
	switch {
	case len(state) > 0 && err == nil:
		o.effects.applyReplica(now, o.replica.Adopt(now, states))
	case !known:
		o.unanswered = now.Sub(o.enteredAt) >= openTimeout
		o.muc.SetCreatedHere(true)
		o.effects.applyReplica(now, o.replica.Create(now, randomHex(16)))
	}
	o.state.updateSequencer()
	o.deadline = o.enteredAt.Add(openTimeout)
	o.awaited, o.digests = make(map[identity.Name]bool), make(map[identity.Name]room.Digest)
	for _, node := range o.peers.holders {
		o.awaited[node] = true
	}
	o.Tick(now)
}

// received records the progress that a replica message of another node makes towards opening.
func (o *opening) received(now time.Time, from identity.Name, m room.Message) {
	if o.open {
		return
	}
	switch m := m.(type) {
	case room.Digest:
		if _, known := o.digests[from]; known || o.awaited[from] {
			o.digests[from] = m
		}
	case room.Ops, room.End:
		delete(o.awaited, from)
	case room.Snapshot:
		if m.Part+1 == m.Parts {
			delete(o.awaited, from)
		}
	}
	o.Tick(now)
}

func (o *opening) Next(time.Time) time.Time {
	if o.enteredAt.IsZero() {
		return time.Time{}
	}
	return o.enteredAt.Add(stateTimeout)
}

// Tick opens the room once it is in sync or the deadline has passed, and creates the room state if no node has sent it.
func (o *opening) Tick(now time.Time) {
	if o.open {
		if isDue(o.Next(now), now) {
			o.enteredAt = time.Time{}
			o.effects.applyReplica(now, o.replica.Create(now, randomHex(16)))
		}
		return
	}
	if o.deadline.IsZero() || now.Before(o.deadline) && !o.inSync() {
		return
	}
	held := o.held
	o.open, o.held, o.awaited, o.digests = true, nil, nil, nil
	for _, t := range held {
		t(now)
	}
}

// inSync reports whether all holders have sent their occupants and their room state.
func (o *opening) inSync() bool {
	if len(o.awaited) > 0 {
		return false
	}
	for _, digest := range o.digests {
		if !o.replica.Has(digest) {
			return false
		}
	}
	return true
}
