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
	At     Time   // 0 if the meeting was not interrupted, but has been opened again with its settings
	Term   Time   // when the last term of the saved state began or, without At, when the meeting was opened again
	Grants uint64 // checksum of the moderators in the saved state
	// Seniority is when the moderator of the saved meeting had joined. It matters only if [FieldFounder] is not set.
	Seniority Time
	Meeting   string
	// Provisional says that the saved meeting may have taken the place of another: its node was cut off, or had just
	// started.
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
	case r.grantsModerator(), strings.HasPrefix(r.Key, FieldInterim.Key):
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

// Restore continues a meeting that no node holds any more from its saved room state. Any node may call it. It does
// nothing if the room is older than [RestoreWindow], if the room already contains the saved state, or if the current
// meeting takes precedence.
func (r *Replica) Restore(now time.Time, saved State, seniority Time, provisional bool) []Effect {
	if r.left || saved.check(now) != nil || !r.store.fits(saved.Registers) || r.store.context.Covers(saved.Context) {
		return nil
	}
	want, last := saved.store(r.store.schema), saved.Context.last()
	next := Restoration{At: At(now), Term: last.Since, Seniority: seniority, Meeting: want.value(FieldMeeting.Key), Provisional: provisional}
	for _, g := range saved.Registers {
		if g.grantsModerator() && want.value(FieldInterim.Key+g.Key) == "" {
			next.Grants += mix(fnv(g.Key))
		}
	}
	prior, restoring := r.Restoring(now)
	switch {
	case r.IsForeign(saved.Context):
		theirs := precedenceOf(now, want, false)
		theirs.restored = next
		if !restoring && !r.IsRestorable(now) || !theirs.outranks(precedenceOf(now, &r.store, r.config.isVacant())) {
			return nil
		}
		r.observeTime(last.Since)
		r.beginTerm(now)
		want.commit(Commit{Dot: Dot{r.term, 1}, Seen: want.context, Writes: []Write{FieldRestored.Set(next), FieldSequencer.Set(string(r.config.Self))}})
		r.replace(now, *want, false)
		return r.flush(now)
	case prior.At == 0 && now.Sub(prior.Term.Clock()) < RestoreWindow: // an older copy has reopened the meeting
		r.adopt(saved.Context, saved.Registers)
	case !restoring:
		return nil
	case next.Grants == prior.Grants:
		r.adopt(saved.Context, saved.Registers)
	default: // whoever wrote since the restart may not have been allowed to
		void := maps.Clone(r.store.context)
		maps.DeleteFunc(void, func(t Term, _ uint64) bool { return saved.Context.Has(Dot{t, 1}) || t.Compare(last) < 0 })
		r.adopt(saved.Context, saved.Registers)
		r.undo(now, void, want, FieldRestored.Set(next))
	}
	r.sender.broadcastState()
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

// undo begins a term with a commit that has seen only the void terms. The commit removes their values and leaves the
// others in place, so that a newer copy of the saved state can still replace those. No occupant predates its
// restrictions.
func (r *Replica) undo(now time.Time, void Context, want *store, more ...Write) {
	r.beginTerm(now)
	writes := append(r.store.corrections(void, want), FieldSequencer.Set(string(r.config.Self)))
	writes = append(writes, more...)
	before := r.store.valuesOf(writes)
	r.stateChanged(r.store.commit(Commit{Dot: Dot{r.term, 1}, Seen: void, Writes: writes}), before, r.store.valuesOf(writes))
}

// corrections returns the writes that remove the values of void terms and bring back the values of want that they
// replaced.
func (h *store) corrections(void Context, want *store) (writes []Write) {
	keys := maps.Clone(h.registers)
	maps.Copy(keys, want.registers)
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		all, rule := h.registers[key], h.schema.Rule(key)
		rest := slices.DeleteFunc(slices.Clone(all), func(g Register) bool { return void.Has(g.Dot) })
		value := rule.resolve(rest)
		switch {
		case key == FieldSequencer.Key, key == FieldRestored.Key:
		case value != want.value(key):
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
func (s *sender) broadcastState() {
	for _, name := range s.peers.order {
		if p := s.peers.byName[name]; !p.ended {
			s.sendState(p)
		}
	}
}
