package conference

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/sfu"
)

// Expect announces that a participant will arrive from another node before a deadline, and what it receives there. The
// room is opened and subscribes to those sources. Its loop calls ready once it is open and has sent the subscriptions,
// so that no packet sent after that is missed.
func (r *Rooms) Expect(jid string, endpoint room.EndpointID, wants []wire.SourceDemand, deadline time.Time, ready func()) error {
	return r.post(jid, true, func(c *Conference, now time.Time) {
		if c.IsBreakout { // the main room must be up to date at the arrival too
			c.loop.main.expected.add(now, endpoint, nil, deadline, func() {})
			c.main.mailbox.Wake()
		}
		c.expected.add(now, endpoint, wants, deadline, ready)
	})
}

// Unexpect cancels Expect.
func (r *Rooms) Unexpect(jid string, endpoint room.EndpointID) {
	// Without the room there is nothing to cancel.
	_ = r.post(jid, false, func(c *Conference, now time.Time) {
		c.expected.remove(now, endpoint)
		c.loop.main.expected.remove(now, endpoint)
		c.main.mailbox.Wake()
	})
}

// expectations keeps the room open, and its media subscribed, for participants that are about to be handed over to it.
type expectations struct {
	*core
	part.Base

	deadlines map[room.EndpointID]time.Time
}

func (e *expectations) IsHolding() bool { return len(e.deadlines) > 0 }

func (e *expectations) add(now time.Time, id room.EndpointID, wants []wire.SourceDemand, deadline time.Time, ready func()) {
	e.deadlines[id] = deadline
	retry := func(now time.Time) {
		if _, stillExpected := e.deadlines[id]; stillExpected {
			e.add(now, id, wants, deadline, ready)
		}
	}
	if e.gate.Hold(retry) {
		return
	}
	e.Register()
	list := make([]sfu.Subscription, len(wants))
	for i, w := range wants {
		list[i] = sfu.Subscription{Source: w.Source, Height: w.Height}
	}
	e.Effects.ApplySFU(now, e.SFU.Prefetch(now, id, list))
	ready()
}

func (e *expectations) remove(now time.Time, id room.EndpointID) {
	if _, ok := e.deadlines[id]; ok {
		delete(e.deadlines, id)
		e.Effects.ApplySFU(now, e.SFU.Prefetch(now, id, nil))
	}
}

func (e *expectations) Next(time.Time) (next time.Time) {
	for _, deadline := range e.deadlines {
		next = part.Earliest(next, deadline)
	}
	return next
}

func (e *expectations) Tick(now time.Time) {
	for id, deadline := range e.deadlines {
		if !now.Before(deadline) {
			e.remove(now, id)
		}
	}
}
