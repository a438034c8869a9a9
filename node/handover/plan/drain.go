package plan

import "time"

// Pacing of a drain.
const (
	maxConcurrentMoves = 32                     // per node
	roundsPerRoom      = 6                      // a room with media moves in this many rounds
	maxMoveSpacing     = 400 * time.Millisecond // after this, the next move starts even if the last is unfinished
	RetryDelay         = time.Second            // after a failed move
	ReconnectGrace     = 3 * time.Second        // for a client that has lost its WebSocket
)

// Participant is a participant that has to leave the node.
type Participant[K comparable] struct {
	ID           K
	Room         string
	HasMedia     bool
	Disconnected bool // its WebSocket is lost
}

// DrainScheduler decides who moves next while a node drains. Within a room, participants with media move one after
// another, because each move reroutes everybody else's video to that participant, and the browsers of one office may
// share a machine. In a large room a sixth moves at once. A slow move holds up no other, since it only waits for a
// client that does not follow. Rooms do not wait for each other. It is not safe for concurrent use.
type DrainScheduler[K comparable] struct {
	active         map[K]activeMove
	failedAt       map[K]time.Time
	disconnectedAt map[K]time.Time
}

// activeMove is a move in progress.
type activeMove struct {
	room  string // empty for a participant without media
	since time.Time
}

// NewDrainScheduler returns a scheduler with no move in progress.
func NewDrainScheduler[K comparable]() *DrainScheduler[K] {
	return &DrainScheduler[K]{active: make(map[K]activeMove), failedAt: make(map[K]time.Time), disconnectedAt: make(map[K]time.Time)}
}

// Next returns which of the remaining participants start to move now.
func (s *DrainScheduler[K]) Next(now time.Time, remaining []Participant[K]) []K {
	quota := make(map[string]int) // by room: how many more moves may start
	for _, p := range remaining {
		if p.HasMedia {
			quota[p.Room]++
		}
	}
	for name, n := range quota {
		quota[name] = (n + roundsPerRoom - 1) / roundsPerRoom
	}
	for _, move := range s.active {
		if move.room != "" && now.Sub(move.since) < maxMoveSpacing {
			quota[move.room]--
		}
	}
	var next []K
	for _, p := range remaining {
		if len(s.active) >= maxConcurrentMoves {
			break
		}
		if !s.ready(now, p) || p.HasMedia && quota[p.Room] <= 0 {
			continue
		}
		move := activeMove{since: now}
		if p.HasMedia {
			quota[p.Room]--
			move.room = p.Room
		}
		s.active[p.ID] = move
		next = append(next, p.ID)
	}
	return next
}

// ready reports whether a participant can be moved now.
func (s *DrainScheduler[K]) ready(now time.Time, p Participant[K]) bool {
	if _, busy := s.active[p.ID]; busy {
		return false
	}
	if !p.Disconnected {
		delete(s.disconnectedAt, p.ID)
	} else if p.HasMedia { // nothing is lost if its client reconnects in time
		since, ok := s.disconnectedAt[p.ID]
		if !ok {
			s.disconnectedAt[p.ID] = now
		}
		if !ok || now.Sub(since) < ReconnectGrace {
			return false
		}
	}
	at, ok := s.failedAt[p.ID]
	return !ok || now.Sub(at) >= RetryDelay
}

// Finish records the outcome of a participant's move.
func (s *DrainScheduler[K]) Finish(now time.Time, id K, outcome Outcome) {
	delete(s.active, id)
	delete(s.failedAt, id)
	if outcome == Stayed || outcome == Unconfirmed {
		s.failedAt[id] = now
	}
}
