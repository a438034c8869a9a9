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
func (r *Replica) AddTombstone(t Tombstone) { r.view.addTombstone(t) }

func (v *view) addTombstone(t Tombstone) {
	if v.tombstones == nil {
		v.tombstones = make(map[EndpointID]Tombstone)
	}
	if len(v.tombstones) < maxOccupants {
		v.tombstones[t.Endpoint] = t
	}
}

// Tombstones returns the tombstones of the occupants who left in the last minute.
func (r *Replica) Tombstones(now time.Time) []Tombstone {
	r.view.sweepTombstones(now)
	all := slices.Collect(maps.Values(r.view.tombstones))
	for id, s := range r.view.entries {
		if !s.visible {
			all = append(all, Tombstone{id, s.epoch, s.joined, now.Add(gracePeriod)})
		}
	}
	return all
}

func (v *view) sweepTombstones(now time.Time) {
	for id, t := range v.tombstones {
		switch {
		case t.Expires.IsZero():
			t.Expires = now.Add(gracePeriod)
			v.tombstones[id] = t
		case !now.Before(t.Expires):
			delete(v.tombstones, id)
		}
	}
	if len(v.tombstones) == 0 {
		v.tombstones = nil
	}
}

// Departed reports whether an endpoint is known to have left the room in the last minute.
func (r *Replica) Departed(id EndpointID) bool {
	if s := r.view.entries[id]; s != nil {
		return !s.visible
	}
	_, found := r.view.tombstones[id]
	return found
}

// reportStale emits [Stale] if a peer still claims an occupant who has left from another node. The peer may never have
// heard of that node.
func (v *view) reportStale(p *peer, id EndpointID) {
	c, claimed := p.shard.occupants[id]
	if s := v.entries[id]; claimed && s != nil && !s.visible && s.isStale(c.Occupant) {
		v.out.emit(Stale{p.name, Tombstone{Endpoint: id, Epoch: s.epoch, Joined: s.joined}})
	}
}

// ApplyTombstone applies another node's report that an occupancy has ended. Stale records of it are hidden, and a local
// one is evicted.
func (r *Replica) ApplyTombstone(now time.Time, t Tombstone) []Effect {
	switch s := r.view.entries[t.Endpoint]; {
	case r.left:
		return nil
	case s == nil && t.Epoch > r.view.tombstones[t.Endpoint].Epoch:
		t.Expires = now.Add(min(t.Expires.Sub(now), gracePeriod))
		r.AddTombstone(t)
	case s != nil && t.Epoch > s.epoch:
		s.epoch = t.Epoch
		s.joined = t.Joined
		r.view.resolve(t.Endpoint, Removal{})
	}
	return r.flush(now)
}
