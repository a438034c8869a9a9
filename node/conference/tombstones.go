package conference

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// tombstones outlive a closed room by a minute. They name the endpoints that were revived from a standby's record and have left since:
// their former node may only have stalled, and the others from there may come back to this node and still list them.
type tombstones struct {
	list   []room.Tombstone
	expiry *time.Timer
}

func (c *Conference) revivedAndDeparted(now time.Time) []room.Tombstone {
	return slices.DeleteFunc(c.replica.Tombstones(now), func(t room.Tombstone) bool { return t.Epoch <= session.JumpEpoch })
}

func (c *Conference) tellDeparted(node identity.Name, all ...room.Tombstone) {
	for _, t := range all {
		c.mesh.Send(node, wire.Departed{Room: c.jid, Endpoint: t.Endpoint, Epoch: t.Epoch, Joined: t.Joined, Expires: room.At(t.Expires)})
	}
}

// keepTombstones is called with the lock held, by the loop of a room that closes.
func (r *Rooms) keepTombstones(c *Conference) {
	list := c.revivedAndDeparted(time.Now())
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

// restoreTombstones is called with the lock held, before the loop of a room starts.
func (r *Rooms) restoreTombstones(c *Conference) {
	kept := r.tombstones[c.id]
	if kept == nil {
		return
	}
	kept.expiry.Stop()
	delete(r.tombstones, c.id)
	for _, t := range kept.list {
		c.replica.Remember(t)
	}
}
