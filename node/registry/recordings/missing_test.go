package recordings

import (
	"context"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/record/archive"
)

// folder is the only store. It returns its recordings, and whether it answers.
type folder func() ([]string, bool)

func (f folder) Inventory(context.Context) (archive.Inventory, bool) {
	ids, ok := f()
	inventory := archive.Inventory{Has: map[string]bool{}, Folders: [][]string{ids}}
	for _, id := range ids {
		inventory.Has[id] = true
	}
	return inventory, ok
}

func TestOnlyAStoreThatIsInPlaceCostsAnOwner(t *testing.T) {
	atSite(t, func(t *testing.T, s *site) {
		lists := func(days time.Duration, answers bool, ids ...string) {
			ctx, cancel := context.WithTimeout(t.Context(), days*24*time.Hour)
			defer cancel()
			s.ForgetMissing(ctx, folder(func() ([]string, bool) { return ids, answers }), nil)
		}
		first, second := s.record("", "ann"), s.record("", "ann")
		lists(3, true, first, second)
		lists(100, false, first)
		lists(100, true) // unmounted
		lists(1, true, first, second)
		stray := s.record("", "ann")
		for range 2 {
			lists(100, true, stray) // below the mount point
			lists(1, true, first, second)
		}
		lists(89, true, second, stray)
		equal(t, "records", s.records.Keys(), []string{first, second, stray})
		lists(3, true, second, stray)
		equal(t, "records and marks", append(s.records.Keys(), s.absences.Keys()...), []string{second, stray})
	})
}
