package allocate

import "github.com/atoll-mesh/atoll/cascade/room"

type slot struct {
	source     room.SourceName // empty if the slot is free
	lastWanted uint64
}

// Slots is the slot table of one receiver for one kind of media. The zero value is an empty table.
type Slots struct {
	slots []slot
	index map[room.SourceName]int
	round uint64
}

// Len returns the number of slots.
func (s *Slots) Len() int { return len(s.slots) }

// Source returns the source in slot i, or "" if the slot is free.
func (s *Slots) Source(i int) room.SourceName { return s.slots[i].source }

// Index returns the slot of a source, and whether it has one.
func (s *Slots) Index(source room.SourceName) (int, bool) {
	i, ok := s.index[source]
	return i, ok
}

// Add appends a slot that the receiver already knows. source may be empty.
func (s *Slots) Add(source room.SourceName) {
	s.slots = append(s.slots, slot{source: source})
	if source != "" {
		s.put(len(s.slots)-1, source)
	}
}

// Assign gives each wanted source a slot, and appends the slots whose source changed to changed. The table does not
// grow beyond limit, and does not shrink; a source for which no slot is left gets none.
func (s *Slots) Assign(wanted []room.SourceName, limit int, changed []int) []int {
	s.round++
	missing := 0
	for _, name := range wanted {
		if i, ok := s.index[name]; ok {
			s.slots[i].lastWanted = s.round
		} else {
			missing++
		}
	}
	if missing == 0 {
		return changed
	}
	for _, name := range wanted {
		if _, ok := s.index[name]; ok {
			continue
		}
		i := s.pickSlot(limit)
		if i < 0 {
			break
		}
		if old := s.slots[i].source; old != "" {
			delete(s.index, old)
		}
		s.put(i, name)
		changed = append(changed, i)
	}
	return changed
}

func (s *Slots) put(i int, source room.SourceName) {
	if s.index == nil {
		s.index = map[room.SourceName]int{}
	}
	s.slots[i] = slot{source: source, lastWanted: s.round}
	s.index[source] = i
}

// pickSlot returns a free slot, a new one, or the least recently wanted one. It returns -1 if there is none.
func (s *Slots) pickSlot(limit int) int {
	oldest := -1
	for i := range s.slots {
		if s.slots[i].source == "" {
			return i
		}
		if s.slots[i].lastWanted < s.round && (oldest < 0 || s.slots[i].lastWanted < s.slots[oldest].lastWanted) {
			oldest = i
		}
	}
	if len(s.slots) < limit {
		s.slots = append(s.slots, slot{})
		return len(s.slots) - 1
	}
	return oldest
}

// Free empties the slot of a source that is gone and returns its index, or -1 if the source had none.
func (s *Slots) Free(source room.SourceName) int {
	i, ok := s.index[source]
	if !ok {
		return -1
	}
	delete(s.index, source)
	s.slots[i] = slot{}
	return i
}
