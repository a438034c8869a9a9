package plan

import "time"

// Pacing of a drain.
const (
	mostAtOnce     = 32                     // per node
	rounds         = 6                      // a room with media moves in this many rounds
	turnTime       = 400 * time.Millisecond // after this, the next move starts even if the last is unfinished
	RetryDelay     = time.Second            // after a failed move
	ReconnectGrace = 3 * time.Second        // for a client that has lost its WebSocket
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
	under  map[K]turn
	failed map[K]time.Time
	lost   map[K]time.Time
}

// activeMove is a move in progress.
type turn struct {
	room  string // empty for a participant without media
	since time.Time
}

// NewDrainScheduler returns a scheduler with no move in progress.
func NewDrainScheduler[K comparable]() *DrainScheduler[K] {
	return &DrainScheduler[K]{under: make(map[K]turn), failed: make(map[K]time.Time), lost: make(map[K]time.Time)}
}

// Next returns which of the remaining participants start to move now.
func (t *DrainScheduler[K]) Next(now time.Time, all []Participant[K]) []K {
	room := make(map[string]int) // by room: how many more moves may start
	for _, l := range all {
		if l.HasMedia {
			room[l.Room]++
		}
	}
	for name, n := range room {
		room[name] = (n + rounds - 1) / rounds
	}
	for _, u := range t.under {
		if u.room != "" && now.Sub(u.since) < turnTime {
			room[u.room]--
		}
	}
	var next []K
	for _, l := range all {
		if len(t.under) >= mostAtOnce {
			break
		}
		if !t.ready(now, l) || l.HasMedia && room[l.Room] <= 0 {
			continue
		}
		begun := turn{since: now}
		if l.HasMedia {
			room[l.Room]--
			begun.room = l.Room
		}
		t.under[l.ID] = begun
		next = append(next, l.ID)
	}
	return next
}

// ready reports whether a participant can be moved now.
func (t *DrainScheduler[K]) ready(now time.Time, l Participant[K]) bool {
	if _, busy := t.under[l.ID]; busy {
		return false
	}
	if !l.Disconnected {
		delete(t.lost, l.ID)
	} else if l.HasMedia { // nothing is lost if its client reconnects in time
		since, ok := t.lost[l.ID]
		if !ok {
			t.lost[l.ID] = now
		}
		if !ok || now.Sub(since) < ReconnectGrace {
			return false
		}
	}
	at, ok := t.failed[l.ID]
	return !ok || now.Sub(at) >= RetryDelay
}

// Finish records the outcome of a participant's move.
func (t *DrainScheduler[K]) Finish(now time.Time, who K, outcome Outcome) {
	delete(t.under, who)
	delete(t.failed, who)
	if outcome == Stayed || outcome == Unconfirmed {
		t.failed[who] = now
	}
}
