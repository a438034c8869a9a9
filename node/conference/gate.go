package conference

import (
	"context"
	"time"

	"github.com/atoll-mesh/atoll/node/conference/internal/joinqueue"
)

// minPacedRoomSize is the number of local participants below which a join costs too little to be paced.
const minPacedRoomSize = 50

// gate delays the events of a stream, in their order, while the room is not open or the stream's join is queued.
type gate struct {
	roster  *roster
	joins   *joinqueue.Queue
	opening interface{ hold(task) bool }
}

// run runs a task of a stream as soon as it may.
func (g *gate) run(now time.Time, stream string, t task) {
	retry := func(now time.Time) { g.run(now, stream, t) }
	if !g.opening.hold(retry) && !g.joins.Append(stream, retry) {
		t(now)
	}
}

// join is run for a stream's join, which may have to wait its turn. An occupant that joins again does not.
func (g *gate) join(now time.Time, stream string, join task) {
	switch {
	case g.opening.hold(func(now time.Time) { g.join(now, stream, join) }):
	case g.joins.Append(stream, join):
	case (g.roster.byJID[stream] == nil || g.roster.byJID[stream].isAway()) && g.joins.Delay(now, stream, join):
	default:
		join(now)
	}
}

// sessionEvent returns an event that passes the gate and then calls f.
func sessionEvent(s Session, f func(*sessions, time.Time)) event {
	return streamEvent(s, func(c *Conference, now time.Time) { f(&c.participants.sessions, now) })
}

// streamEvent returns an event that passes the gate and then runs e.
func streamEvent(s Session, e event) event {
	return func(c *Conference, now time.Time) {
		c.participants.gate.run(now, s.JID(), func(now time.Time) { e(c, now) })
	}
}

// whenOpen returns an event that runs e as soon as the room is open.
func whenOpen(e event) event {
	return func(c *Conference, now time.Time) {
		if !c.replication.opening.hold(func(now time.Time) { e(c, now) }) {
			e(c, now)
		}
	}
}

// awaitJoins returns when no stream waits for a room to open any more, or ctx ends.
func (r *Rooms) awaitJoins(ctx context.Context, jid string) {
	r.mu.Lock()
	c := r.rooms[jid]
	hasStreams := c != nil && len(c.joinedStreams) > 0
	r.mu.Unlock()
	open := make(chan struct{})
	if !hasStreams || !c.mailbox.Put(whenOpen(func(*Conference, time.Time) { close(open) })) {
		return
	}
	select {
	case <-open:
	case <-c.supervisor.aborted:
	case <-ctx.Done():
	}
}
