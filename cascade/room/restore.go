package room

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// RestoreWindow is how long after its creation a room can turn out to be a meeting that a restart interrupted. It is
// also how long after that newer copies of the room state are accepted.
const RestoreWindow = 2 * time.Minute

// maxSavedBytes bounds a saved room state, measured by [Register.size].
const maxSavedBytes = 48 << 10

const provisionalSuffix = " provisional"

// Restoration is the value of [FieldRestored].
type Restoration struct {
	At     Time
	Term   Time   // when the last term of the saved state began
	Grants uint64 // checksum of the moderators in the saved state
	// Seniority is when the automatic owner of the saved meeting had joined.
	Seniority Time
	Meeting   string
	// Provisional says that the saved meeting had just begun at a node that had just started, so it may have taken the
	// place of an interrupted one.
	Provisional bool
}

// outranks reports whether s wins over the restoration of another meeting. The later meeting wins, unless only that one
// is provisional.
func (s Restoration) outranks(o Restoration) bool {
	if s.Provisional != o.Provisional {
		return o.Provisional
	}
	return s.Term > o.Term
}

// Value encodes the restoration as the value of its field.
func (s Restoration) Value() string {
	value := fmt.Sprintf("%d %d %d %d %s", uint64(s.At), uint64(s.Term), s.Grants, uint64(s.Seniority), s.Meeting)
	if s.Provisional {
		value += provisionalSuffix
	}
	return value
}

// ParseRestoration decodes the value of [FieldRestored].
func ParseRestoration(value string) (s Restoration, ok bool) {
	if _, err := fmt.Sscan(value, &s.At, &s.Term, &s.Grants, &s.Seniority, &s.Meeting); err != nil {
		return Restoration{}, false
	}
	s.Provisional = strings.HasSuffix(value, provisionalSuffix)
	return s, true
}

// Read returns the resolved values of a whole room state.
func (m State) Read(schema *Schema) Values { return m.store(schema).values() }

func (m State) store(schema *Schema) *store {
	h := &store{schema: schema}
	h.join(m.Context, m.Registers)
	return h
}

// Save returns the room state for [Replica.Restore]. If the state is too large, Save drops the expendable
// fields first, then the other families of modules, then members, bans and kicks.
func (r *Replica) Save() State {
	s := r.store.state()
	if r.store.bytes <= maxSavedBytes {
		return s
	}
	slices.SortStableFunc(s.Registers, func(a, b Register) int {
		return cmp.Or(cmp.Compare(a.dropPriority(r.store.schema), b.dropPriority(r.store.schema)), b.Dot.Compare(a.Dot))
	})
	size := 0
	s.Registers = s.Registers[:slices.IndexFunc(s.Registers, func(g Register) bool {
		size += g.size()
		return size > maxSavedBytes
	})]
	return s
}

func (r Register) dropPriority(schema *Schema) int {
	switch {
	case !strings.Contains(r.Key, "/"):
		return 0
	case r.grantsModerator():
		return 1
	case strings.HasPrefix(r.Key, FieldKick.Key):
		return 2
	case r.Value == "outcast":
		return 3
	case strings.HasPrefix(r.Key, FieldAffiliation.Key):
		return 4
	}
	return 5 + schema.Rule(r.Key).expendable
}

func (r Register) grantsModerator() bool {
	return strings.HasPrefix(r.Key, FieldModerator.Key) || strings.HasPrefix(r.Key, FieldAffiliation.Key) && r.Value == "owner"
}

// Restoring returns the restoration of the room while it is younger than [RestoreWindow].
func (r *Replica) Restoring(now time.Time) (Restoration, bool) {
	s := FieldRestored.Get(r)
	return s, s != (Restoration{}) && now.Sub(s.At.Clock()) < RestoreWindow
}

// Restore merges the saved room state of a meeting that no node holds any more. seniority is when that meeting's
// automatic owner had joined. Any node may call Restore. It does nothing if the room is older than [RestoreWindow], if
// the room already contains the saved state, or if the saved meeting ranks below one that was restored before.
func (r *Replica) Restore(now time.Time, saved State, seniority Time, provisional bool) []Effect {
	if r.left || saved.check(now) != nil || !r.fits(saved.Registers) || r.store.context.Covers(saved.Context) {
		return nil
	}
	want, last := saved.store(r.store.schema), saved.Context.last()
	next := Restoration{
		At: At(now), Term: last.Since, Grants: mix(uint64(seniority)), Seniority: seniority, Meeting: want.value(FieldMeeting.Key), Provisional: provisional,
	}
	for _, g := range saved.Registers {
		if g.grantsModerator() {
			next.Grants += mix(fnv(g.Key))
		}
	}
	sameMeeting := next.Meeting == FieldMeeting.Get(r)
	prior, restoring := r.Restoring(now)
	switch {
	case !restoring && (sameMeeting || !r.IsRestorable(now)), restoring && !sameMeeting && !next.outranks(prior):
		return nil
	case sameMeeting && next.Grants == prior.Grants:
		r.adopt(saved.Context, saved.Registers)
	default: // whoever wrote since the restart may not have been allowed to
		void := maps.Clone(r.store.context)
		maps.DeleteFunc(void, func(t Term, _ uint64) bool {
			return saved.Context.Has(Dot{t, 1}) || sameMeeting && t.Compare(last) < 0
		})
		r.adopt(saved.Context, saved.Registers)
		r.undo(now, void, want, FieldRestored.Set(next))
	}
	r.broadcastState()
	return r.flush(now)
}

// IsRestorable reports whether the room was created within the [RestoreWindow].
func (r *Replica) IsRestorable(now time.Time) bool {
	for t := range r.store.context {
		if now.Sub(t.Since.Clock()) >= RestoreWindow {
			return false
		}
	}
	return true
}

// undoRivals undoes writes that were concurrent with a restored meeting, at nodes that did not know of it: writes in
// rooms that were created there, and in earlier meetings that were restored there.
func (r *Replica) undoRivals(now time.Time) {
	meetings := r.store.registers[FieldMeeting.Key]
	if len(meetings) < 2 {
		return
	}
	latest, rivals := r.restorations(now)
	founding := slices.IndexFunc(meetings, func(g Register) bool { return g.Value == latest.Meeting })
	if founding < 0 {
		return
	}
	var writes []Write
	if len(rivals) > 0 {
		for t := range r.store.context {
			if t.Compare(meetings[founding].Dot.Term) < 0 {
				rivals = append(rivals, t)
			}
		}
		writes = []Write{FieldMeeting.Set(latest.Meeting), FieldRestored.Set(latest)}
	}
	for _, g := range meetings {
		t := g.Dot.Term
		if t.Compare(meetings[founding].Dot.Term) > 0 && t.Since <= latest.Term {
			continue // the saved meeting was created at several nodes at once
		}
		if g.Value != latest.Meeting && latest.At.Clock().Sub(t.Since.Clock()) < RestoreWindow {
			rivals = append(rivals, t)
		}
	}
	void := maps.Clone(r.store.context)
	maps.DeleteFunc(void, func(t Term, _ uint64) bool { return !slices.Contains(rivals, t) })
	// A void term must not continue, or it would be undone again.
	if len(writes) > 0 || void[r.store.context.last()] > 0 || len(r.corrections(void, nil)) > 0 {
		r.undo(now, void, nil, writes...)
		r.broadcastState()
	}
}

// restorations returns the highest-ranking restoration within the window, and the terms that restored other meetings.
func (r *Replica) restorations(now time.Time) (latest Restoration, rivals []Term) {
	meetings := make(map[Term]string)
	for _, g := range r.store.registers[FieldRestored.Key] {
		if s, ok := ParseRestoration(g.Value); ok && now.Sub(s.At.Clock()) < RestoreWindow {
			meetings[g.Dot.Term] = s.Meeting
			if latest.Meeting == "" || !latest.outranks(s) {
				latest = s
			}
		}
	}
	for t, meeting := range meetings {
		if meeting != latest.Meeting {
			rivals = append(rivals, t)
		}
	}
	return latest, rivals
}

// undo begins a term with a commit that has seen only the void terms. The commit removes their values and leaves the
// others in place, so that a newer copy of the saved state can still replace those. No occupant predates its
// restrictions.
func (r *Replica) undo(now time.Time, void Context, want *store, more ...Write) {
	r.beginTerm(now)
	writes := append(r.corrections(void, want), FieldSequencer.Set(string(r.config.Self)))
	writes = append(writes, more...)
	before := r.valuesOf(writes)
	r.stateChanged(r.store.commit(Commit{Dot: Dot{r.term, 1}, Seen: void, Writes: writes}), before, r.valuesOf(writes))
}

// corrections returns the writes that remove the values of void terms and bring back the values of want that they
// replaced.
func (r *Replica) corrections(void Context, want *store) (writes []Write) {
	keys := maps.Clone(r.store.registers)
	if want != nil {
		maps.Copy(keys, want.registers)
	}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		all, rule := r.store.registers[key], r.store.schema.Rule(key)
		rest := slices.DeleteFunc(slices.Clone(all), func(g Register) bool { return void.Has(g.Dot) })
		value := rule.resolve(rest)
		switch {
		case key == FieldSequencer.Key, key == FieldRestored.Key:
		case key == FieldMeeting.Key: // the younger registers stay, because undoRivals finds their terms by them
			if want != nil && r.store.value(key) != want.value(key) {
				writes = append(writes, Write{key, want.value(key)})
			}
		case want != nil && value != want.value(key):
			writes = append(writes, Write{key, want.value(key)})
		case len(rest) < len(all) && rule.keeps(""):
			writes = append(writes, Write{key, value})
		case len(rest) < len(all):
			writes = append(writes, Write{Key: key})
		}
	}
	return writes
}

// broadcastState sends every peer the whole room state, because a peer must not see a partial restoration.
func (r *Replica) broadcastState() {
	for _, name := range r.order {
		if p := r.peers[name]; !p.ended {
			r.sendState(p)
		}
	}
}
