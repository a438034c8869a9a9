package seglog

import (
	"context"
	"errors"
	"math"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

func equal[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

func wantErr(t *testing.T, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func sleep(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func TestExpiredRecordWaitsForAnEighthOfTheRetentionOrAnHour(t *testing.T) {
	for retention, wait := range map[time.Duration]time.Duration{80 * time.Minute: 10 * time.Minute, day: time.Hour} {
		t.Run(retention.String(), func(t *testing.T) {
			inRig(t, Limits{Retention: retention}, func(t *testing.T, r *rig) {
				start := time.Now()
				r.Append(Record{Time: start.Add(-retention), Keys: []string{"moment"}, Value: "moment"})
				r.Append(Record{Time: start.Add(-retention), Until: start, Value: "period"})
				sleep(wait + time.Minute - 1)
				r.limit(r.limits) // no change
				r.wantOnDisk("moment", true)
				sleep(1)
				r.wantOnDisk("moment", false)
				equal(t, "indexes", len(r.files(indexSuffix)), 1)
				r.put("new")
				r.want("new period", false)
				equal(t, "stats", r.Stats(), Stats{
					Limits: Limits{retention, 1 << 20}, Capacity: 1 << 20, Bytes: 16 << 10, Records: 2, Oldest: start, Written: 3,
				})
			})
		})
	}
}

func TestNewLimitsDeleteAtOnce(t *testing.T) {
	inRig(t, week, func(t *testing.T, r *rig) {
		r.Append(Record{Time: time.Now().Add(-day - time.Second), Value: "old"})
		r.put("a")
		r.whileSyncing(func() {
			r.SetLimits(Limits{Retention: day})
			r.SetLimits(Limits{Retention: day})
		})
		r.wantOnDisk("old", false)
		queued := make(chan error, 1)
		r.whileSyncing(func() {
			go func() { queued <- r.Commit(t.Context(), r.record("queued")) }()
			synctest.Wait()
			r.SetLimits(Limits{})
			wantErr(t, r.Commit(t.Context(), r.record("late")), ErrOff)
			r.want("", false)
		})
		wantErr(t, <-queued, ErrOff)
		equal(t, "files", r.files(""), nil)
		equal(t, "drops", r.Stats().Dropped, 0)
	})
}

// whileSyncing holds up the log's goroutine with one more record.
func (r *rig) whileSyncing(do func()) {
	resume := make(chan error)
	defer synctest.Wait()
	defer close(resume)
	r.onSync.Store(new(func() error { return <-resume }))
	r.Append(r.record("slow"))
	synctest.Wait()
	do()
}

func TestQueueIsBoundedAndEndsWithTheLog(t *testing.T) {
	inRig(t, week, func(t *testing.T, r *rig) {
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		r.whileSyncing(func() {
			for range 4095 {
				r.Append(Record{})
			}
			wantErr(t, r.Commit(ctx, Record{}), context.Canceled)
			wantErr(t, r.Commit(ctx, Record{}), ErrQueueFull)
		})
		start := time.Now()
		r.Close()
		wantErr(t, r.Commit(ctx, Record{}), ErrClosed)
		equal(t, "drops", r.Stats().Dropped, 2)
		equal(t, "last drop", r.Stats().LastDrop, start)
	})
}

func TestLogLeavesRoomOnItsVolume(t *testing.T) {
	inRig(t, week, func(t *testing.T, r *rig) {
		for _, c := range []struct{ total, capacity, reserve int64 }{
			{1 << 40, 1 << 30, 64 << 20}, {24 << 20, 8 << 20, 3 << 20}, {2 << 20, 1 << 20, 256 << 10},
		} {
			r.total.Store(c.total)
			r.free.Store(c.reserve + 1)
			r.put("a")
			r.free.Add(-1)
			wantErr(t, r.Commit(t.Context(), r.record("a")), ErrDiskFull)
			equal(t, "capacity", r.Stats().Capacity, c.capacity)
		}
	})
}

func TestVolumeIsMeasuredBeforeTheFolderExists(t *testing.T) {
	dir := t.TempDir()
	for path, known := range map[string]bool{dir: true, filepath.Join(dir, "log"): true, filepath.Join(dir, "a", "log"): false} {
		total, free := volumeSpace(path)
		equal(t, path+" has a size", free <= total && total < math.MaxInt64, known)
	}
}

func TestFullLogLeavesRoomForARewrite(t *testing.T) {
	inRig(t, Limits{Retention: day}, func(t *testing.T, r *rig) {
		putLine := func(size int) error {
			empty, _ := encodeLine(r.Stats().Written+1, Record{Time: r.now(), Value: ""})
			return r.Commit(t.Context(), Record{Time: r.now(), Value: strings.Repeat("x", size-len(empty))})
		}
		wantErr(t, putLine(64<<10+1), ErrTooLarge)
		wantErr(t, putLine(64<<10), nil)
		for range 26 {
			wantErr(t, putLine(32<<10), nil)
		}
		equal(t, "bytes of 14 segments with indexes", r.Stats().Bytes, 14*68<<10)
		wantErr(t, putLine(100), nil)
		equal(t, "evicted", r.Stats().Evicted, 1)
		wantErr(t, putLine(64<<10), nil)
		equal(t, "evicted with a whole segment", r.Stats().Evicted, 3)
		equal(t, "largest segment", segmentSize(1<<40), 4<<20)
	})
}

func TestSegmentIsWrittenForAnEighthOfTheRetention(t *testing.T) {
	inRig(t, Limits{Retention: 80 * time.Minute}, func(t *testing.T, r *rig) {
		r.put("a")
		sleep(10 * time.Minute)
		r.put("b")
		sleep(1)
		r.put("c")
		equal(t, "files", r.names(), "0000000000000001.index 0000000000000001.jsonl 0000000000000003.jsonl")
		sleep(79 * time.Minute)
		r.want("c b", false)
	})
}
