package conference

import (
	"context"
	"time"

	"github.com/atoll-mesh/atoll/node/conference/internal/joinqueue"
	"github.com/atoll-mesh/atoll/node/part"
)

// minPacedRoomSize is the number of local participants below which a join costs too little to be paced.
const minPacedRoomSize = 50

// gate holds back the work of every entrance until [opening] opens the room. It also delays the events of a stream, in
// their order, while the stream's join is queued.
type gate struct {
	part.Base
	roster *roster
	joins  *joinqueue.Queue

	open bool
	held []task
}

func newGate(c *core) *gate {
	return &gate{roster: c.roster, joins: joinqueue.New(func() bool {
		isPaced := c.cfg.Busy != nil && !c.stopping && len(c.roster.local) >= minPacedRoomSize
		return isPaced && c.cfg.Busy()
	})}
}

func (g *gate) IsOpen() bool                 { return g.open }
func (g *gate) IsHolding() bool              { return g.joins.Len() > 0 }
func (g *gate) Next(now time.Time) time.Time { return g.joins.Next(now) }
func (g *gate) Tick(now time.Time)           { g.joins.Tick(now) }

func (g *gate) Hold(t task) bool {
	if !g.open && len(g.held) < maxQueuedEvents {
		g.held = append(g.held, t)
	}
	return !g.open
}

// whenOpen runs t as soon as the room is open.
func (g *gate) whenOpen(now time.Time, t task) {
	if !g.Hold(t) {
		t(now)
	}
}

// run runs a task of a stream as soon as it may.
func (g *gate) run(now time.Time, stream string, t task) {
	retry := func(now time.Time) { g.run(now, stream, t) }
	if !g.Hold(retry) && !g.joins.Append(stream, retry) {
		t(now)
	}
}

// join is run for a stream's join, which may have to wait its turn. An occupant that joins again does not.
func (g *gate) join(now time.Time, stream string, join task) {
	switch {
	case g.Hold(func(now time.Time) { g.join(now, stream, join) }):
	case g.joins.Append(stream, join):
	case (g.roster.byJID[stream] == nil || g.roster.byJID[stream].isAway()) && g.joins.Delay(now, stream, join):
	default:
		join(now)
	}
}

// streamEvent returns an event that passes the gate and then runs e.
func streamEvent(s Session, e event) event {
	return func(c *Conference, now time.Time) {
		c.gate.run(now, s.JID(), func(now time.Time) { e(c, now) })
	}
}

// whenOpen returns an event that runs e as soon as the room is open.
func whenOpen(e event) event {
	return func(c *Conference, now time.Time) { c.gate.whenOpen(now, func(now time.Time) { e(c, now) }) }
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
