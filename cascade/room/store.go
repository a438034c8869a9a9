package room

import (
	"maps"
	"slices"
)

// store is the room state, a CRDT that maps each key to a multi-value register: the values that no later write has
// replaced. Its join is commutative, associative and idempotent.
type store struct {
	schema    *Schema
	context   Context
	registers map[string][]Register // by key, in the order of their dots
	count     int
	bytes     int
}

// lacksDependencies reports whether a commit leaves a gap in its term or has seen a commit that the store lacks.
func (h *store) lacksDependencies(c Commit) bool {
	return c.Dot.Seq > 1 && !h.context.Has(Dot{c.Dot.Term, c.Dot.Seq - 1}) || !h.context.Covers(c.Seen)
}

// commit applies the next commit of its term and returns the added registers.
func (h *store) commit(c Commit) (added []Register) {
	for _, w := range c.Writes {
		kept := slices.DeleteFunc(slices.Clone(h.registers[w.Key]), func(r Register) bool { return c.Seen.Has(r.Dot) })
		if rule := h.schema.Rule(w.Key); rule.keeps(w.Value) {
			r := Register{Key: w.Key, Value: w.Value, Dot: c.Dot}
			if rule.Restricts(w.Value) {
				r.Shards = c.Shards
			}
			kept = append(kept, r)
			added = append(added, r)
		}
		h.set(w.Key, kept)
	}
	h.context = h.context.union(Context{c.Dot.Term: c.Dot.Seq})
	return added
}

// join merges another whole room state and returns the added registers.
func (h *store) join(context Context, registers []Register) (added []Register) {
	theirs := make(map[string][]Register)
	for _, r := range registers {
		theirs[r.Key] = append(theirs[r.Key], r)
	}
	keys := slices.Collect(maps.Keys(theirs))
	for key := range h.registers {
		if theirs[key] == nil {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	for _, key := range keys {
		kept := slices.DeleteFunc(slices.Clone(h.registers[key]), func(r Register) bool {
			return context.Has(r.Dot) && !slices.ContainsFunc(theirs[key], r.sameDot)
		})
		for _, r := range theirs[key] {
			if !h.context.Has(r.Dot) {
				kept = append(kept, r)
				added = append(added, r)
			}
		}
		h.set(key, kept)
	}
	h.context = h.context.union(context)
	return added
}

func (r Register) sameDot(o Register) bool { return r.Dot == o.Dot }

func (r Register) size() int { return 64 + len(r.Key) + len(r.Value) + 32*len(r.Shards) }

// set replaces the registers of a key.
func (h *store) set(key string, registers []Register) {
	for _, r := range h.registers[key] {
		h.count--
		h.bytes -= r.size()
	}
	for _, r := range registers {
		h.count++
		h.bytes += r.size()
	}
	if len(registers) == 0 {
		delete(h.registers, key)
		return
	}
	slices.SortStableFunc(registers, func(a, b Register) int { return a.Dot.Compare(b.Dot) })
	if h.registers == nil {
		h.registers = make(map[string][]Register)
	}
	h.registers[key] = registers
}

// value returns the resolved value of a field.
func (h *store) value(key string) string { return h.schema.Rule(key).resolve(h.registers[key]) }

// values returns the resolved values of all fields that are set.
func (h *store) values() map[string]string {
	values := make(map[string]string, len(h.registers))
	for key := range h.registers {
		if v := h.value(key); v != "" {
			values[key] = v
		}
	}
	return values
}

// state returns the whole room state, sorted by key.
func (h *store) state() State {
	all := make([]Register, 0, h.count)
	for _, key := range slices.Sorted(maps.Keys(h.registers)) {
		all = append(all, h.registers[key]...)
	}
	return State{Context: h.context, Parts: 1, Registers: all}
}
