package seglog

import (
	"bytes"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/data/expiry"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

// In the rig, each exclamation mark in a name raises the rank.
func TestFloodEvictsNoOtherRankWithinItsShare(t *testing.T) {
	for _, flood := range []string{"flood", "flood!", "flood!!!"} {
		t.Run(flood, func(t *testing.T) {
			inRig(t, Limits{Retention: day}, func(t *testing.T, r *rig) {
				for range 40 {
					r.put("kept!!")
					r.Append(Record{Time: r.now(), Keys: []string{flood}, Value: strings.Repeat("x", 60<<10)})
				}
				r.restart(func() {})
				kept, _ := r.search(Query{Match: func(keys []string) bool { return keys[0] != flood }})
				s := r.Stats()
				if len(kept) != 40 || s.Records < 40+12 || s.Bytes > MinSize || s.Dropped > 0 {
					t.Errorf("got %d of 40 records, and %+v", len(kept), s)
				}
				equal(t, "evicted until", s.EvictedUntil, time.Now())
			})
		})
	}
}

func TestLowerLimitKeepsTheHigherRank(t *testing.T) {
	inRig(t, week, func(t *testing.T, r *rig) {
		r.put("kept!")
		r.fill(0, 600)
		r.limit(Limits{Retention: day})
		names, _ := r.search(Query{})
		equal(t, "newest, oldest", []string{names[0], names[len(names)-1]}, []string{"599", "kept!"})
		equal(t, "fits", len(r.disk()) < MinSize, true)
	})
}

func TestRecordInTwoSegmentsIsFoundOnce(t *testing.T) {
	inRig(t, week, func(t *testing.T, r *rig) {
		r.put("a")
		line := r.disk()
		r.restart(func() { testfile.Write(t, r.dir+"/"+segmentName(2), string(line)) })
		r.want("a", false)
	})
}

func TestLossIsKnownAtTheStartAndAfterTheNext(t *testing.T) {
	for name, c := range map[string]struct {
		change func([]byte) []byte // nil deletes the segment
		lost   int
	}{
		"deleted":      {nil, 2},
		"emptied":      {func([]byte) []byte { return nil }, 2},
		"a byte short": {func(b []byte) []byte { return b[:len(b)-1] }, 1},
		"a line short": {func(b []byte) []byte { return b[:len(b)/2] }, 1},
		"a wrong byte": {func(b []byte) []byte { return bytes.Replace(b, []byte("seq"), []byte("sea"), 1) }, 1},
		"a torn tail":  {func(b []byte) []byte { return slices.Concat(b, b[:20]) }, 0},
	} {
		for _, end := range []string{"stop", "crash"} {
			t.Run(name+" after a "+end, func(t *testing.T) {
				inRig(t, week, func(t *testing.T, r *rig) {
					r.put("a", "b")
					path := r.files(segmentSuffix)[0]
					r.restart(func() {
						if end == "crash" {
							wantErr(t, os.Remove(indexPath(path)), nil)
						}
						if c.change == nil {
							wantErr(t, os.Remove(path), nil)
						} else {
							r.edit(path, c.change)
						}
					})
					s := r.Stats()
					equal(t, "kept, lost", []int{s.Records, s.Damaged + int(s.Dropped)}, []int{2 - c.lost, c.lost})
					r.restart(func() {})
					s = r.Stats()
					equal(t, "known", s.Damaged > 0 || !s.LastDrop.IsZero(), c.lost > 0)
					equal(t, "counted again", s.Dropped, 0)
				})
			})
		}
	}
}

func TestFullDiskTakesUrgentRecordsAndOthersAreReported(t *testing.T) {
	inRig(t, week, func(t *testing.T, r *rig) {
		r.restart(func() { r.urgentRank = 2 })
		r.put("a")
		r.restart(func() { r.free.Store(0) })
		for range maxQueued + 1 {
			r.Append(r.record("flood"))
		}
		sleep(0)
		wantErr(t, r.Commit(t.Context(), r.record("waits!")), ErrDiskFull)
		r.put("urgent!!")
		equal(t, "waiting", r.Stats().Waiting, maxQueued+1)
		equal(t, "spare files", len(r.files(".spare")), 3)
		r.restart(func() { r.free.Store(1 << 40) })
		r.want("urgent!! a", false)
		equal(t, "lost by the stop", r.Stats().Dropped, maxQueued+1)
		equal(t, "spare files with room", len(r.files(".spare")), 4)
	})
}

func TestNoLimitDeletesWhileTheGuardIsHeld(t *testing.T) {
	inRig(t, week, func(t *testing.T, r *rig) {
		r.fill(0, 600)
		folder, err := data.Open(t.TempDir())
		wantErr(t, err, nil)
		defer func() { _ = folder.Close() }()
		r.restart(func() { r.guard = expiry.Open(expiry.Config{Folder: folder, Log: r.cfg.Log}) })
		r.limit(Limits{})
		r.limit(Limits{Retention: day})
		r.put("a")
		equal(t, "records", r.Stats().Records, 601)
		r.guard.Tick(false)
		sleep(0)
		equal(t, "fits afterwards", len(r.disk()) < MinSize, true)
	})
}
