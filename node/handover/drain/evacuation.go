package drain

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/handover/plan"
)

// pollInterval is how often the remaining participants are listed.
const pollInterval = 50 * time.Millisecond

// participantID identifies a participant regardless of its state.
type participantID struct {
	room     string
	endpoint room.EndpointID
}

// evacuation moves the participants of a draining node, or some of an overloaded one.
type evacuation struct {
	cfg      Config
	moves    sync.WaitGroup
	finished chan struct{} // signals that a move has ended

	mu        sync.Mutex
	result    Result
	scheduler *plan.DrainScheduler[participantID]
	meetings  map[string]identity.Name // where each one goes
	failures  map[participantID]int    // selects the target, so that the next attempt goes to another peer
}

func newEvacuation(cfg Config) *evacuation {
	return &evacuation{
		cfg: cfg, scheduler: plan.NewDrainScheduler[participantID](), finished: make(chan struct{}, 1),
		meetings: make(map[string]identity.Name), failures: make(map[participantID]int),
	}
}

// run returns when no participant is left and the old ICE sessions have had their grace period.
func (e *evacuation) run(ctx context.Context) Result {
	for {
		e.moveAll(ctx, ctx, e.cfg.Cluster.HandoverTargets, func(conference.ParticipantStatus) bool { return true })
		e.cfg.Mover.WaitForDepartures(ctx)
		e.cfg.Rooms.AwaitHandOff(ctx)
		// A client whose WebSocket was already open may have joined meanwhile.
		if ctx.Err() != nil || len(e.cfg.Cluster.ServingPeers()) == 0 || len(e.cfg.Rooms.Participants(ctx)) == 0 {
			return e.result
		}
	}
}

// moveAll moves the participants that leave, until none of them is left or the round ends. Only ctx cancels a move that has begun, because that costs
// its participant the media session.
func (e *evacuation) moveAll(ctx, round context.Context, targets func() []identity.Name, leaves func(conference.ParticipantStatus) bool) {
	ticker := time.NewTicker(pollInterval)
	defer ticker.Stop()
	for round.Err() == nil && len(e.cfg.Cluster.ServingPeers()) > 0 {
		remaining := slices.DeleteFunc(e.cfg.Rooms.Participants(round), func(p conference.ParticipantStatus) bool { return !leaves(p) })
		if len(remaining) == 0 {
			break
		}
		if targets := targets(); len(targets) > 0 {
			e.startMoves(ctx, remaining, targets)
		}
		select {
		case <-ticker.C:
		case <-e.finished:
		case <-round.Done():
		}
	}
	e.moves.Wait()
}

// startMoves starts the moves that the scheduler releases.
func (e *evacuation) startMoves(ctx context.Context, remaining []conference.ParticipantStatus, targets []identity.Name) {
	methods := make(map[participantID]plan.Method, len(remaining))
	movable := make([]plan.Participant[participantID], 0, len(remaining))
	allowedByRoom := make(map[string][]identity.Name)
	for _, p := range remaining {
		if p.Immovable {
			continue
		}
		if _, known := allowedByRoom[p.Room]; !known {
			allowedByRoom[p.Room] = e.cfg.Cluster.Policy().Area(p.Room).Filter(targets)
		}
		if len(allowedByRoom[p.Room]) == 0 {
			continue // the participant stays until the deadline, or until a node comes up in the room's regions
		}
		id := participantID{p.Room, p.Endpoint}
		methods[id] = e.method(p)
		movable = append(movable, plan.Participant[participantID]{ID: id, Room: p.Room, HasMedia: p.Media, Disconnected: p.Suspended})
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, id := range e.scheduler.Next(time.Now(), movable) {
		allowed := e.order(plan.Meeting(id.room), allowedByRoom[id.room])
		target := allowed[e.failures[id]%len(allowed)]
		e.moves.Go(func() { e.move(ctx, id, target, methods[id]) })
	}
}

// order returns the targets as a meeting prefers them. The first stays the same while it is among the best, since the
// news that it holds the meeting takes longer than a move. The caller holds e.mu.
func (e *evacuation) order(meeting string, targets []identity.Name) []identity.Name {
	equals := e.cfg.Cluster.Equals(targets)
	best := e.cfg.Order(meeting, targets[:equals])
	first := max(slices.Index(best, e.meetings[meeting]), 0)
	e.meetings[meeting] = best[first]
	return slices.Concat(best[first:first+1], best[:first], best[first+1:], targets[equals:])
}

func (e *evacuation) method(p conference.ParticipantStatus) plan.Method {
	switch {
	case p.Suspended: // no offer can reach the client
		return plan.NoMedia
	case e.cfg.PinSessions:
		return plan.Reinvite
	}
	return plan.ICERestart
}

func (e *evacuation) move(ctx context.Context, id participantID, target identity.Name, method plan.Method) {
	outcome, err := e.cfg.Mover.Move(ctx, id.room, id.endpoint, target, method)
	e.mu.Lock()
	defer e.mu.Unlock()
	e.scheduler.Finish(time.Now(), id, outcome)
	switch outcome {
	case plan.Moved:
		e.result.Moved++
	case plan.Reinvited:
		e.result.Invited++
	case plan.MovedWithoutMedia:
		e.result.Without++
	default:
		e.failures[id]++
	}
	if err != nil {
		e.cfg.Log.Warn("cannot move a participant", "participant", id.endpoint, "to", string(target), "error", err)
	}
	select {
	case e.finished <- struct{}{}:
	default:
	}
}
