package room

import (
	"bytes"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// viewEntry is what the room shows of one endpoint. It is there as long as some shard has a record of the endpoint.
type viewEntry struct {
	Member  // meaningful when shown
	visible bool
	// epoch is the highest that was seen here, of the occupancy that joined at the time: what has a lower one and did
	// not join later is a leftover.
	epoch  Epoch
	joined Time
}

func (s *viewEntry) isStale(o Occupant) bool { return o.Epoch < s.epoch && o.Joined <= s.joined }

// precedes reports whether a counts rather than b, of two records of one endpoint.
func (r *Replica) precedes(a, b Member) bool {
	switch {
	case a.Epoch != b.Epoch:
		return a.Epoch > b.Epoch
	case a.Joined != b.Joined:
		return a.Joined < b.Joined
	}
	return a.Node < b.Node
}

// resolve looks again at who has the seat of an endpoint, and tells what changed. why is the removal that led to it, if one did.
func (r *Replica) resolve(id EndpointID, trigger Removal) {
	var records []Member
	if c, ok := r.local.record(id); ok {
		records = append(records, Member{r.config.Self, c.Occupant})
	}
	for _, name := range r.order {
		if c, ok := r.peers[name].shard.record(id); ok {
			records = append(records, Member{name, c.Occupant})
		}
	}
	s := r.view[id]
	if s == nil {
		s = &viewEntry{}
		if t := r.tombstones[id]; len(records) == 0 || records[0].Joined <= t.Joined { // else it has joined anew
			s.epoch, s.joined = t.Epoch, t.Joined
		}
		delete(r.tombstones, id)
		r.view[id] = s
	}
	for _, m := range records {
		if m.Epoch > s.epoch {
			s.epoch, s.joined = m.Epoch, m.Joined
		}
	}
	var best *Member
	for i, m := range records {
		if _, kicked := r.kickOf(m.Occupant); kicked || s.isStale(m.Occupant) {
			continue
		}
		if best == nil || r.precedes(m, *best) {
			best = &records[i]
		}
	}
	r.setVisible(s, best, trigger)
	for _, m := range records {
		if p := r.peers[m.Node]; p != nil {
			r.reportStale(p, id)
		}
	}
	if len(records) == 0 {
		delete(r.view, id)
		r.Remember(Tombstone{Endpoint: id, Epoch: s.epoch, Joined: s.joined})
	}
	r.evict(id, best)
}

// setVisible puts a member, or nobody, on a seat.
func (r *Replica) setVisible(s *viewEntry, best *Member, trigger Removal) {
	old := s.Member
	stays := s.visible && best != nil &&
		(best.Epoch > old.Epoch || best.Node == old.Node && best.Epoch == old.Epoch && best.Joined == old.Joined)
	if s.visible && !stays {
		removal := Removal{Endpoint: old.Endpoint, Cause: Gone}
		if kick, ok := r.kickOf(old.Occupant); ok {
			removal = kick
		} else if trigger.Cause != 0 && trigger.Cause != Moved {
			removal = trigger
		} else if best != nil {
			removal = Removal{Endpoint: old.Endpoint, Cause: Failed, Reason: reasonConflict}
		}
		r.emit(Vanished{old.Node, removal})
	}
	if s.visible = best != nil; !s.visible {
		return
	}
	s.Member = *best
	if !stays {
		r.emit(Appeared(*best))
	} else if !best.Occupant.visiblyEqual(old.Occupant) {
		r.emit(Changed(*best))
	}
}

// reasonConflict is the reason of who loses its seat to another that was first.
const reasonConflict = "conflict"

// evict tells the caller once when an own occupant has lost its seat.
func (r *Replica) evict(id EndpointID, best *Member) {
	o, ok := r.local.occupants[id]
	if !ok {
		return
	}
	s := r.admissions[id]
	if best != nil && best.Node == r.config.Self {
		s.evicted = false
		return
	}
	if s.evicted {
		return
	}
	s.evicted = true
	removal := Removal{Endpoint: id, Cause: Moved}
	if kick, ok := r.kickOf(o.Occupant); ok {
		removal = kick
	} else if best == nil {
		removal.Cause = Gone
	} else if best.Epoch == o.Epoch {
		removal = Removal{Endpoint: id, Cause: Failed, Reason: reasonConflict}
	}
	r.emit(Evict{removal})
}

// Orphans returns the occupants who are shown although their node no longer has them, each with the time since when it is not served:
// they have moved away, or the node has restarted, and no other node has them yet.
func (r *Replica) Orphans() map[EndpointID]time.Time {
	var orphans map[EndpointID]time.Time
	add := func(node identity.Name, s *shard) {
		for id, m := range s.moving {
			if entry := r.view[id]; entry != nil && entry.visible && entry.Node == node {
				if orphans == nil {
					orphans = make(map[EndpointID]time.Time)
				}
				orphans[id] = m.since
			}
		}
	}
	add(r.config.Self, &r.local)
	for name, p := range r.peers {
		add(name, &p.shard)
	}
	return orphans
}

// canSpeak reports whether what the occupant of a shard says is to be heard: it, and nobody else with its id, is in the room.
func (r *Replica) canSpeak(o Occupant) bool {
	s := r.view[o.Endpoint]
	return s != nil && s.visible && o.Joined == s.Joined
}

// visiblyEqual reports whether others see no difference between two states of an occupant.
func (o Occupant) visiblyEqual(p Occupant) bool {
	return o.JID == p.JID && o.Joined == p.Joined && o.Epoch == p.Epoch && bytes.Equal(o.Presence, p.Presence) &&
		slices.EqualFunc(o.Sources, p.Sources, func(a, b Source) bool {
			return a.Name == b.Name && a.VideoType == b.VideoType && a.MSID == b.MSID && a.Muted == b.Muted &&
				slices.Equal(a.Encodings, b.Encodings)
		})
}

// resolveAll looks again at the seats of several endpoints, in the order of their joining.
func (r *Replica) resolveAll(touched []Occupant, trigger Removal) {
	slices.SortFunc(touched, byJoining)
	for i, o := range touched {
		if i > 0 && touched[i-1].Endpoint == o.Endpoint {
			continue
		}
		trigger.Endpoint = o.Endpoint
		r.resolve(o.Endpoint, trigger)
	}
}
