package drain

import (
	"context"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/handover/plan"
)

// reliefInterval is how long a node is full before it moves people, and how long it then waits for the effect. The load that a
// neighbour announces follows in about that time.
const reliefInterval = 10 * time.Second

// Relieve moves people to a neighbour while the node stays full, until ctx ends. fullSince returns the zero time unless it is full, and
// idle the neighbours that have capacity to spare, the nearest first.
func (d *Drainer) Relieve(ctx context.Context, fullSince func() time.Time, idle func() []identity.Name) {
	if d.cfg.Mover == nil || d.cfg.PinSessions { // a new media session costs more than paused video
		return
	}
	ticker := time.NewTicker(reliefInterval / 5)
	defer ticker.Stop()
	var lastRound time.Time
	for {
		select {
		case <-ticker.C:
		case <-d.begun:
			return
		case <-ctx.Done():
			return
		}
		if since := fullSince(); !since.IsZero() && time.Since(since) >= reliefInterval && time.Since(lastRound) >= reliefInterval {
			d.relieveOnce(ctx, idle())
			lastRound = time.Now()
		}
	}
}

func (d *Drainer) relieveOnce(ctx context.Context, targets []identity.Name) {
	if len(targets) == 0 {
		return
	}
	round, cancel := context.WithTimeout(ctx, reliefInterval)
	defer cancel()
	var movable []plan.Participant[participantID]
	for _, p := range d.cfg.Rooms.Participants(round) {
		if hasActiveMedia(p) && !p.Immovable && len(d.cfg.Cluster.Policy().Area(p.Room).Filter(targets)) > 0 {
			movable = append(movable, plan.Participant[participantID]{ID: participantID{p.Room, p.Endpoint}, Room: p.Room})
		}
	}
	chosen := plan.Relief(movable)
	if len(chosen) == 0 {
		return
	}
	e := newEvacuation(d.cfg)
	for len(chosen) > 0 && round.Err() == nil { // room by room, because a move costs CPU time too
		room := chosen[0].room
		e.moveAll(ctx, round, func() []identity.Name { return targets }, func(p conference.ParticipantStatus) bool {
			return p.Room == room && hasActiveMedia(p) && slices.Contains(chosen, participantID{p.Room, p.Endpoint})
		})
		chosen = slices.DeleteFunc(chosen, func(id participantID) bool { return id.room == room })
	}
	d.cfg.Log.Info("moved participants to a neighbour because the overload lasts", "moved", e.result.Moved)
}

func hasActiveMedia(p conference.ParticipantStatus) bool { return p.Media && !p.Suspended }
