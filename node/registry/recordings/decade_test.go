//go:build long

package recordings

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/registry"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

// Each day has 200 rooms that expire the next, with five recordings each, which are kept for 30 days. The table runs
// for ten seconds a week, because all its ticks would take hours.
func TestTenYearsLeaveTheTableFlat(t *testing.T) {
	if _, err := os.Stat("/dev/shm"); err == nil {
		t.Setenv("TMPDIR", "/dev/shm") // for twelve million fsyncs
	}
	atSite(t, func(t *testing.T, s *site) {
		const day, year = 24 * time.Hour, 53 * 7
		var kept [30][]string
		var first footprint
		for days := 1; days <= 10*year; days++ {
			for _, id := range kept[days%len(kept)] {
				s.Forget(id)
			}
			kept[days%len(kept)] = s.holdMeetings(days)
			time.Sleep(day)
			if days%7 == 0 {
				ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
				s.table.Run(ctx)
				cancel()
			}
			if days%year != 0 {
				continue
			}
			now := s.footprint()
			t.Logf("year %d: %+v", days/year, now)
			if days == year {
				first = now
			}
			equal(t, "recordings with an owner", s.records.Len(), 30_000)
			if now.Table > first.Table*102/100 || now.File > first.File*102/100 || now.Heap > first.Heap*110/100 {
				t.Fatalf("after the first year it was %+v", first)
			}
		}
	})
}

func (s *site) holdMeetings(day int) (recordings []string) {
	now := time.Now()
	for i := range 200 {
		room, err := s.rooms.Create(now, stored.Settings{
			Name: fmt.Sprintf("room-%04d-%03d", day, i), Owner: fmt.Sprint("account:", i), Access: stored.Open,
			Expires: now.AddDate(0, 0, 1).Unix(),
		}, "", registry.Limits{Total: 1000, PerOwner: 10})
		must(s.t, err)
		for range 5 {
			id := fmt.Sprintf("%s-%012x", now.UTC().Format("20060102T150405Z"), len(recordings))
			s.Note(id, room.ID, nil)
			recordings = append(recordings, id)
		}
	}
	return recordings
}

// footprint is in bytes.
type footprint struct{ Table, File, Heap int }

// footprint waits for the hourly compaction.
func (s *site) footprint() (f footprint) {
	ctx, cancel := context.WithTimeout(s.t.Context(), 24*time.Hour)
	defer cancel()
	s.table.Run(ctx)
	for _, usage := range s.table.Status().Usage {
		f.Table += usage.Bytes
	}
	info, err := os.Stat(filepath.Join(s.dir, table.File))
	must(s.t, err)
	f.File = int(info.Size())
	var memory runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&memory)
	f.Heap = int(memory.HeapAlloc)
	return f
}
