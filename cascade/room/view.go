package room

import (
	"bytes"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// view merges the shards: it decides which record of each endpoint is visible.
type view struct {
	config     *Config
	store      *store
	local      *shard
	peers      *peerSet
	out        *outbox
	admissions map[EndpointID]*admission
	entries    map[EndpointID]*viewEntry
	tombstones map[EndpointID]Tombstone // of entries that were removed recently
}

// viewEntry is the merged view of one endpoint. It exists as long as some shard has a record of the endpoint.
type viewEntry struct {
	Member  // valid while visible
	visible bool
	// epoch is the highest epoch seen, and joined the join time of that occupancy. A record with a lower epoch that did
	// not join later is stale.
	epoch  Epoch
	joined Time
}

func (s *viewEntry) isStale(o Occupant) bool { return o.Epoch < s.epoch && o.Joined <= s.joined }

// precedes reports whether a takes precedence over b, of two records of one endpoint.
func (v *view) precedes(a, b Member) bool {
	switch {
	case a.Epoch != b.Epoch:
		return a.Epoch > b.Epoch
	case a.Joined != b.Joined:
		return a.Joined < b.Joined
	}
	return a.Node < b.Node
}

// resolve recomputes which record of an endpoint is visible and emits the changes. trigger is the removal that caused
// the call, if any.
func (v *view) resolve(id EndpointID, trigger Removal) {
	var records []Member
	if c, ok := v.local.record(id); ok {
		records = append(records, Member{v.config.Self, c.Occupant})
	}
	for _, name := range v.peers.order {
		if c, ok := v.peers.byName[name].shard.record(id); ok {
			records = append(records, Member{name, c.Occupant})
		}
	}
	_, served := v.local.occupants[id]
	known := len(records)
	records = slices.DeleteFunc(records, func(m Member) bool {
		return v.store.context.isForeign(m.Admitted) && (m.Node != v.config.Self || !served)
	})
	s := v.entries[id]
	if s == nil && len(records) == 0 && trigger.Cause == 0 {
		return
	}
	if len(records) < known && trigger.Cause == 0 { // it is in another meeting, and has not lost its session
		trigger = Removal{Endpoint: id, Cause: Failed}
	}
	if s == nil {
		s = &viewEntry{}
		if t := v.tombstones[id]; len(records) == 0 || records[0].Joined <= t.Joined { // otherwise it has rejoined
			s.epoch = t.Epoch
			s.joined = t.Joined
		}
		delete(v.tombstones, id)
		v.entries[id] = s
	}
	for _, m := range records {
		if m.Epoch > s.epoch {
			s.epoch = m.Epoch
			s.joined = m.Joined
		}
	}
	var best *Member
	for i, m := range records {
		if _, kicked := v.store.kickOf(m.Occupant); kicked || s.isStale(m.Occupant) {
			continue
		}
		if best == nil || v.precedes(m, *best) {
			best = &records[i]
		}
	}
	v.setVisible(s, best, trigger)
	for _, m := range records {
		if p := v.peers.byName[m.Node]; p != nil {
			v.reportStale(p, id)
		}
	}
	if len(records) == 0 {
		delete(v.entries, id)
		v.addTombstone(Tombstone{Endpoint: id, Epoch: s.epoch, Joined: s.joined})
	}
	v.evict(id, best)
}

// setVisible makes best the visible record of an entry, or hides the entry if best is nil.
func (v *view) setVisible(s *viewEntry, best *Member, trigger Removal) {
	old := s.Member
	stays := s.visible && best != nil &&
		(best.Epoch > old.Epoch || best.Node == old.Node && best.Epoch == old.Epoch && best.Joined == old.Joined)
	if s.visible && !stays {
		removal := Removal{Endpoint: old.Endpoint, Cause: Gone}
		if kick, ok := v.store.kickOf(old.Occupant); ok {
			removal = kick
		} else if trigger.Cause != 0 && trigger.Cause != Moved {
			removal = trigger
		} else if best != nil {
			removal = Removal{Endpoint: old.Endpoint, Cause: Failed, Reason: reasonConflict}
		}
		v.out.emit(Vanished{old.Node, removal})
	}
	s.visible = best != nil
	if !s.visible {
		return
	}
	s.Member = *best
	if !stays {
		v.out.emit(Appeared(*best))
	} else if !best.Occupant.visiblyEqual(old.Occupant) {
		v.out.emit(Changed(*best))
	}
}

// reasonConflict is the removal reason of an occupant whose id belongs to another who joined first.
const reasonConflict = "conflict"

// evict emits [Evict] once when a local occupant's record is no longer the visible one.
func (v *view) evict(id EndpointID, best *Member) {
	o, ok := v.local.occupants[id]
	if !ok {
		return
	}
	s := v.admissions[id]
	if best != nil && best.Node == v.config.Self {
		s.evicted = false
		return
	}
	if s.evicted {
		return
	}
	s.evicted = true
	removal := Removal{Endpoint: id, Cause: Moved}
	if kick, ok := v.store.kickOf(o.Occupant); ok {
		removal = kick
	} else if best == nil {
		removal.Cause = Gone
	} else if best.Epoch == o.Epoch {
		removal = Removal{Endpoint: id, Cause: Failed, Reason: reasonConflict}
	}
	v.out.emit(Evict{removal})
}

// Orphans returns the occupants who are visible although no node serves them, each with the time since when that is so.
// They have moved away or their node has restarted, and no other node has them yet.
func (r *Replica) Orphans() map[EndpointID]time.Time {
	var orphans map[EndpointID]time.Time
	add := func(node identity.Name, s *shard) {
		for id, m := range s.moving {
			if entry := r.view.entries[id]; entry != nil && entry.visible && entry.Node == node {
				if orphans == nil {
					orphans = make(map[EndpointID]time.Time)
				}
				orphans[id] = m.since
			}
		}
	}
	add(r.config.Self, &r.local)
	for name, p := range r.peers.byName {
		add(name, &p.shard)
	}
	return orphans
}

// canSpeak reports whether an occupant's messages are delivered: it is the visible occupancy of its endpoint id.
func (v *view) canSpeak(o Occupant) bool {
	s := v.entries[o.Endpoint]
	return s != nil && s.visible && o.Joined == s.Joined
}

// visiblyEqual reports whether two states of an occupant look the same to other participants.
func (o Occupant) visiblyEqual(p Occupant) bool {
	return o.JID == p.JID && o.Joined == p.Joined && o.Epoch == p.Epoch && bytes.Equal(o.Presence, p.Presence) &&
		slices.EqualFunc(o.Sources, p.Sources, func(a, b Source) bool {
			return a.Name == b.Name && a.VideoType == b.VideoType && a.MSID == b.MSID && a.Muted == b.Muted && a.RareKeyframes == b.RareKeyframes &&
				slices.Equal(a.Encodings, b.Encodings)
		})
}

// resolveAll resolves several endpoints in join order.
func (v *view) resolveAll(touched []Occupant, trigger Removal) {
	slices.SortFunc(touched, byJoining)
	for i, o := range touched {
		if i > 0 && touched[i-1].Endpoint == o.Endpoint {
			continue
		}
		trigger.Endpoint = o.Endpoint
		v.resolve(o.Endpoint, trigger)
	}
}
