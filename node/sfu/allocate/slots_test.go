package allocate

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// TestSlots checks on random requests that every wanted source has exactly one slot and keeps it, that the table never
// exceeds the highest limit, and that only unwanted sources lose their slots.
func TestSlots(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var s Slots
		maxLimit := 0
		for range rapid.IntRange(1, 40).Draw(t, "steps") {
			limit := rapid.IntRange(0, 6).Draw(t, "limit")
			maxLimit = max(maxLimit, limit)
			wanted := cameras(rapid.SliceOfNDistinct(rapid.IntRange(0, 12), 0, limit, rapid.ID).Draw(t, "wanted")...)
			before := assignments(&s)
			changed := s.Assign(wanted, limit, nil)
			after := assignments(&s)
			for _, name := range wanted {
				i, ok := s.Index(name)
				if !ok || s.Source(i) != name {
					t.Fatalf("%s is wanted and has no slot", name)
				}
				if was, had := before[name]; had && was != i {
					t.Fatalf("%s moved from slot %d to %d", name, was, i)
				}
			}
			differ := map[int]bool{}
			for name, i := range after {
				if was, ok := before[name]; !ok || was != i {
					differ[i] = true
				}
			}
			got := map[int]bool{}
			for _, i := range changed {
				got[i] = true
			}
			if diff := cmp.Diff(differ, got); diff != "" || len(got) != len(changed) {
				t.Fatalf("changed %v: %s", changed, diff)
			}
			if s.Len() > maxLimit {
				t.Fatalf("%d slots, limit was never above %d", s.Len(), maxLimit)
			}
			if rapid.IntRange(0, 4).Draw(t, "leave") == 0 {
				gone := camera(rapid.IntRange(0, 12).Draw(t, "gone"))
				was, had := assignments(&s)[gone]
				i := s.Free(gone)
				if had != (i >= 0) || had && (i != was || s.Source(i) != "") {
					t.Fatalf("freed slot %d, it was in %d, %v", i, was, had)
				}
			}
		}
	})
}

func assignments(s *Slots) map[room.SourceName]int {
	m := map[room.SourceName]int{}
	for i := range s.Len() {
		if name := s.Source(i); name != "" {
			if _, twice := m[name]; twice {
				panic("two slots hold " + name)
			}
			m[name] = i
		}
	}
	return m
}

func TestLeastRecentlyWantedSlotIsReused(t *testing.T) {
	var s Slots
	s.Assign(cameras(1, 2, 3), 3, nil)
	s.Assign(cameras(1, 3), 3, nil)
	s.Assign(cameras(3), 3, nil)
	s.Assign(cameras(3, 4), 3, nil)
	if diff := cmp.Diff(map[room.SourceName]int{camera(1): 0, camera(4): 1, camera(3): 2}, assignments(&s)); diff != "" {
		t.Error(diff)
	}
	s.Assign(cameras(4, 5), 4, nil)
	if i, _ := s.Index(camera(5)); i != 3 {
		t.Errorf("slot %d, want a new one", i)
	}
}
