package checkpoint

import (
	"container/list"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

const (
	// lifetime outlasts the room tickets that a checkpoint outdates, whichever clock stamped them.
	lifetime       = 10*time.Minute + room.Drift
	maxCheckpoints = 1 << 16
)

// table holds the latest checkpoint of each recent meeting. The zero value is ready to use.
type table struct {
	byMeeting map[uint64]*list.Element
	order     list.List // by arrival
}

// Add stores a checkpoint unless a later one is known. In a full table it displaces the oldest.
func (t *table) Add(now time.Time, c wire.Checkpoint) {
	if c.At <= t.Get(now, c.Meeting).At || c.At.Clock().After(now.Add(room.Drift)) {
		return
	}
	if e := t.byMeeting[c.Meeting]; e != nil {
		t.order.Remove(e)
	}
	if t.byMeeting == nil {
		t.byMeeting = make(map[uint64]*list.Element)
	}
	t.byMeeting[c.Meeting] = t.order.PushBack(c)
	t.Expire(now)
}

// Get returns the checkpoint of a meeting, or the zero value.
func (t *table) Get(now time.Time, meeting uint64) wire.Checkpoint {
	if e := t.byMeeting[meeting]; e != nil && !isExpired(now, e) {
		return checkpointOf(e)
	}
	return wire.Checkpoint{}
}

// Latest returns up to n of the newest checkpoints, the oldest first.
func (t *table) Latest(n int) []wire.Checkpoint {
	all := make([]wire.Checkpoint, min(t.order.Len(), n))
	for i, e := len(all)-1, t.order.Back(); i >= 0; i, e = i-1, e.Prev() {
		all[i] = checkpointOf(e)
	}
	return all
}

// Expire frees the checkpoints that no longer count.
func (t *table) Expire(now time.Time) {
	for e := t.order.Front(); e != nil && (t.order.Len() > maxCheckpoints || isExpired(now, e)); e = t.order.Front() {
		delete(t.byMeeting, checkpointOf(e).Meeting)
		t.order.Remove(e)
	}
}

func isExpired(now time.Time, e *list.Element) bool {
	return now.Sub(checkpointOf(e).At.Clock()) >= lifetime
}

func checkpointOf(e *list.Element) wire.Checkpoint {
	c, _ := e.Value.(wire.Checkpoint)
	return c
}
