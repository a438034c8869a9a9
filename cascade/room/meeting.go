package room

import (
	"cmp"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// openingWindow is the time in which a node hears of all others that have created a room at the same moment.
const openingWindow = time.Second

// isForeign reports whether two contexts belong to different meetings: both have commits, and none in common.
func (c Context) isForeign(o Context) bool {
	hasAny := func(a, b Context) bool {
		for t := range b {
			if a.Has(Dot{t, 1}) {
				return true
			}
		}
		return false
	}
	return len(c) > 0 && len(o) > 0 && !hasAny(c, o) && !hasAny(o, c)
}

// IsForeign reports whether a context belongs to another meeting than the room state.
func (r *Replica) IsForeign(c Context) bool { return r.store.context.isForeign(c) }

// IsRival reports whether a peer is known to hold another meeting.
func (r *Replica) IsRival(name identity.Name) bool {
	p := r.peers.byName[name]
	return p != nil && r.IsForeign(p.context)
}

// InSync reports whether a peer is known to hold this meeting, and this node has all the state that the peer has reported.
func (r *Replica) InSync(name identity.Name) bool {
	p := r.peers.byName[name]
	return p != nil && len(p.context) > 0 && r.store.context.Covers(p.context)
}

// precedence is what decides between two meetings of one room.
type precedence struct {
	vacant, idle bool
	restored     Restoration // zero outside the RestoreWindow
	began        Time
	first        Term
}

func precedenceOf(now time.Time, h *store, vacant bool) precedence {
	p := precedence{vacant: vacant, idle: h.value(FieldIdle.Key) != "", first: h.context.first(), began: h.began()}
	if s := FieldRestored.Decode(h.value(FieldRestored.Key)); now.Sub(s.At.Clock()) < RestoreWindow {
		p.restored = s
	}
	return p
}

// began returns when the meeting's first participant joined or, if the state does not say, when it was created.
func (h *store) began() Time {
	at := FieldBegan.Decode(h.value(FieldBegan.Key))
	if created := h.registers[FieldMeeting.Key]; at == 0 && len(created) > 0 {
		return created[0].Dot.Term.Since
	}
	return at
}

func (a precedence) outranks(b precedence) bool {
	older := cmp.Or(cmp.Compare(a.began, b.began), a.first.Compare(b.first)) < 0
	switch {
	case a.vacant != b.vacant:
		return b.vacant
	case a.vacant && a.idle != b.idle: // the room is ready for the next meeting
		return a.idle
	case a.vacant && !a.idle: // one has followed the other
		return !older
	case a.restored.At != 0 && b.restored.At != 0:
		return a.restored.outranks(b.restored)
	}
	return older
}

func (c *Config) isVacant() bool { return c.Vacant != nil && c.Vacant() }

// merge joins a state of this meeting. The state of another one replaces the room state if it takes precedence, and is
// ignored otherwise. merge reports whether the room state contains s now.
func (r *Replica) merge(now time.Time, s State) bool {
	if !r.IsForeign(s.Context) {
		r.adopt(s.Context, s.Registers)
		return true
	}
	theirs := s.store(r.store.schema)
	if !precedenceOf(now, theirs, s.Vacant).outranks(precedenceOf(now, &r.store, r.config.isVacant())) {
		return false
	}
	r.replace(now, *theirs, false)
	return true
}

// settleOpening merges the meetings that others have created at the same moment, the one that takes precedence first.
// Occupants who met in a meeting that then yields to a third would see each other leave and return.
func (r *Replica) settleOpening(now time.Time) {
	var rivals []*peer
	for _, name := range r.peers.order {
		switch p := r.peers.byName[name]; {
		case p.rival != nil:
			rivals = append(rivals, p)
		case now.Before(r.openingUntil) && r.peers.isAvailable(name) && (len(p.context) == 0 || r.IsForeign(p.context)):
			return
		}
	}
	rank := func(p *peer) precedence { return precedenceOf(now, p.rival.store(r.store.schema), p.rival.Vacant) }
	for i := 1; i < len(rivals); i++ {
		if rank(rivals[i]).outranks(rank(rivals[0])) {
			rivals[0], rivals[i] = rivals[i], rivals[0]
		}
	}
	for _, p := range rivals {
		s := *p.rival
		p.rival = nil
		r.mergeFrom(now, p, s)
	}
}

// Resume makes a meeting that this node had given up as vacant the room's again, because one of its participants is
// back. It does nothing if the current meeting takes precedence.
func (r *Replica) Resume(now time.Time, s State) []Effect {
	s.Vacant = false
	return r.Adopt(now, []State{s})
}

// Found begins a meeting with the given fields, among them [FieldMeeting]. It takes the place of the current one.
func (r *Replica) Found(now time.Time, values Values) []Effect {
	if r.left {
		return nil
	}
	r.beginTerm(now)
	writes := []Write{FieldSequencer.Set(string(r.config.Self))}
	for key, value := range values {
		if key != FieldSequencer.Key && value != "" {
			writes = append(writes, Write{key, value})
		}
	}
	founded := store{schema: r.store.schema}
	founded.commit(Commit{Dot: Dot{r.term, 1}, Writes: writes})
	r.replace(now, founded, true)
	return r.flush(now)
}

// replace discards the room state for that of another meeting. Nobody is in that meeting until its node has admitted it
// again. The peers get the state at the next tick, when the occupant for whom it was replaced has joined.
func (r *Replica) replace(now time.Time, with store, founded bool) {
	former, before := r.Snapshot(), r.store.values()
	former.Vacant = r.config.isVacant()
	r.store = with
	r.observeTime(with.context.last().Since)
	for _, a := range r.admissions {
		a.readmitPending = true
	}
	r.out.emit(MeetingChanged{Former: former, Founded: founded})
	for _, m := range r.Occupants() {
		if _, local := r.local.occupants[m.Endpoint]; !local || m.Node != r.config.Self {
			r.view.setVisible(r.view.entries[m.Endpoint], nil, Removal{Endpoint: m.Endpoint, Cause: Failed})
		}
	}
	r.stateChanged(nil, before, r.store.values())
	r.view.resolveEveryone()
	for _, p := range r.peers.byName {
		if !p.ended {
			p.needsState = !p.context.Covers(with.context)
			p.needsDigest = true
			p.repliedAt = now.Add(-minReplyInterval)
		}
	}
}

// resolveEveryone resolves all endpoints, after a change in which occupants belong to the meeting.
func (v *view) resolveEveryone() {
	var all []Occupant
	for _, s := range v.shards() {
		all = append(all, s.sorted()...)
		for _, m := range s.moving {
			all = append(all, m.Occupant)
		}
	}
	v.resolveAll(all, Removal{})
}
