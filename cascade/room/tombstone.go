package room

import (
	"maps"
	"slices"
	"time"
)

// Tombstone records the last epoch of an occupancy that has ended. It is kept for the grace period, because a stalled
// node may still present a record of the occupant.
type Tombstone struct {
	Endpoint EndpointID
	Epoch    Epoch
	Joined   Time
	Expires  time.Time // zero until the next sweep
}

// AddTombstone stores a tombstone, which may come from an earlier replica of the room.
func (r *Replica) AddTombstone(t Tombstone) {
	if r.tombstones == nil {
		r.tombstones = make(map[EndpointID]Tombstone)
	}
	if len(r.tombstones) < maxOccupants {
		r.tombstones[t.Endpoint] = t
	}
}

// Tombstones returns the tombstones of the occupants who left in the last minute.
func (r *Replica) Tombstones(now time.Time) []Tombstone {
	r.sweepTombstones(now)
	all := slices.Collect(maps.Values(r.tombstones))
	for id, s := range r.view {
		if !s.visible {
			all = append(all, Tombstone{id, s.epoch, s.joined, now.Add(gracePeriod)})
		}
	}
	return all
}

func (r *Replica) sweepTombstones(now time.Time) {
	for id, t := range r.tombstones {
		switch {
		case t.Expires.IsZero():
			t.Expires = now.Add(gracePeriod)
			r.tombstones[id] = t
		case !now.Before(t.Expires):
			delete(r.tombstones, id)
		}
	}
	if len(r.tombstones) == 0 {
		r.tombstones = nil
	}
}

// Departed reports whether an endpoint is known to have left the room in the last minute.
func (r *Replica) Departed(id EndpointID) bool {
	if s := r.view[id]; s != nil {
		return !s.visible
	}
	_, found := r.tombstones[id]
	return found
}

// reportStale emits [Stale] if a peer still claims an occupant who has left from another node. The peer may never have
// heard of that node.
func (r *Replica) reportStale(p *peer, id EndpointID) {
	c, claimed := p.shard.occupants[id]
	if s := r.view[id]; claimed && s != nil && !s.visible && s.isStale(c.Occupant) {
		r.emit(Stale{p.name, Tombstone{Endpoint: id, Epoch: s.epoch, Joined: s.joined}})
	}
}

// ApplyTombstone applies another node's report that an occupancy has ended. Stale records of it are hidden, and a local
// one is evicted.
func (r *Replica) ApplyTombstone(now time.Time, t Tombstone) []Effect {
	switch s := r.view[t.Endpoint]; {
	case r.left:
		return nil
	case s == nil && t.Epoch > r.tombstones[t.Endpoint].Epoch:
		t.Expires = now.Add(min(t.Expires.Sub(now), gracePeriod))
		r.AddTombstone(t)
	case s != nil && t.Epoch > s.epoch:
		s.epoch, s.joined = t.Epoch, t.Joined
		r.resolve(t.Endpoint, Removal{})
	}
	return r.flush(now)
}
