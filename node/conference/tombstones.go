package conference

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
)

// tombstones outlive a closed room by a minute. They name the endpoints that were revived from a standby's record and
// have left since. Their former node may only have stalled, and its other clients may resume here and still list them.
type tombstones struct {
	list   []room.Tombstone
	expiry *time.Timer
}

// revivedTombstones returns the tombstones of the occupants that had been revived from a record.
func revivedTombstones(now time.Time, replica *room.Replica) []room.Tombstone {
	return slices.DeleteFunc(replica.Tombstones(now), func(t room.Tombstone) bool { return !session.WasRevived(t.Epoch) })
}

// keepTombstones is called with the lock held, by the loop of a closing room.
func (r *Rooms) keepTombstones(c *Conference) {
	list := revivedTombstones(time.Now(), c.Replica)
	if len(list) == 0 || len(r.tombstones) >= r.cfg.MaxRooms {
		return
	}
	id, kept := c.id, &tombstones{list: list}
	kept.expiry = time.AfterFunc(resumeTimeout, func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		if r.tombstones[id] == kept {
			delete(r.tombstones, id)
		}
	})
	r.tombstones[id] = kept
}

// restoreTombstones is called with the lock held, before the room's first event.
func (r *Rooms) restoreTombstones(c *Conference) {
	kept := r.tombstones[c.id]
	if kept == nil {
		return
	}
	kept.expiry.Stop()
	delete(r.tombstones, c.id)
	for _, t := range kept.list {
		c.Replica.AddTombstone(t)
	}
}
