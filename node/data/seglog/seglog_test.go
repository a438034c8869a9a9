package seglog

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/data/expiry"
)

const day = 24 * time.Hour

// rig is a log in virtual time, on a disk and with a wall clock that a test controls.
type rig struct {
	*Log
	t          *testing.T
	dir        string
	limits     Limits
	urgentRank int
	guard      *expiry.Guard

	skew, total, free atomic.Int64
	onSync            atomic.Pointer[func() error]
}

func inRig(t *testing.T, limits Limits, test func(*testing.T, *rig)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := &rig{t: t, dir: filepath.Join(t.TempDir(), "log"), limits: limits}
		r.total.Store(1 << 40)
		r.free.Store(1 << 40)
		r.open()
		r.limit(limits)
		defer func() { r.Close() }()
		test(t, r)
	})
}

func (r *rig) now() time.Time { return time.Now().Add(time.Duration(r.skew.Load())) }

func (r *rig) open() {
	r.Log = Open(Config{
		Dir: r.dir, Expiry: r.guard, Log: slog.New(slog.DiscardHandler), now: r.now,
		Rank: func(keys []string) int { return strings.Count(strings.Join(keys, ""), "!") }, UrgentRank: r.urgentRank,
		space: func(string) (int64, int64) { return r.total.Load(), r.free.Load() },
		sync: func(syncer) error {
			if f := r.onSync.Load(); f != nil {
				return (*f)()
			}
			return nil
		},
	})
}

func (r *rig) limit(limits Limits) {
	r.limits = limits
	r.SetLimits(limits)
	synctest.Wait()
}

// restart calls meanwhile while the log is closed.
func (r *rig) restart(meanwhile func()) {
	r.Close()
	meanwhile()
	r.open()
	r.limit(r.limits)
}

func (r *rig) record(name string) Record {
	return Record{Time: r.now(), Keys: []string{name}, Value: name}
}

// Commit appends a record, and returns what has become of it.
func (l *Log) Commit(ctx context.Context, r Record) error {
	before := l.Stats()
	if err := l.enqueue(queued{Record: r}); err != nil {
		return err
	}
	l.Flush(ctx)
	switch after := l.Stats(); {
	case after.Retention <= 0:
		return ErrOff
	case after.Dropped > before.Dropped:
		return after.DropErr
	case after.Waiting > before.Waiting:
		return after.WaitErr
	}
	return ctx.Err()
}

func (r *rig) put(names ...string) {
	r.t.Helper()
	for _, name := range names {
		if err := r.Commit(r.t.Context(), r.record(name)); err != nil {
			r.t.Fatal(err)
		}
	}
}

// fill appends records of 2 kB, whose values begin with their numbers.
func (r *rig) fill(from, to int) {
	for i := from; i < to; i++ {
		r.Append(Record{Time: r.now(), Keys: []string{strings.Repeat("k", 100)}, Value: fmt.Sprintf("%-2000d", i)})
	}
	synctest.Wait()
}

func (r *rig) search(q Query) (names []string, p Page) {
	r.t.Helper()
	q.Limit = cmp.Or(q.Limit, 10_000)
	p, err := r.Search(r.t.Context(), q)
	for _, f := range p.Records {
		var name string
		err = errors.Join(err, json.Unmarshal(f.Value, &name))
		names = append(names, strings.TrimSpace(name))
	}
	if err != nil {
		r.t.Fatal(err)
	}
	return names, p
}

func (r *rig) want(names string, damaged bool) {
	r.t.Helper()
	if got, p := r.search(Query{}); strings.Join(got, " ") != names || p.Damaged != damaged {
		r.t.Fatalf("got %q, damaged: %v; want %q, %v", got, p.Damaged, names, damaged)
	}
}

func (r *rig) files(suffix string) []string {
	paths, _ := filepath.Glob(filepath.Join(r.dir, "*"+suffix))
	return slices.DeleteFunc(paths, func(path string) bool { return filepath.Base(path) == tallyFile })
}

func (r *rig) disk() (all []byte) {
	for _, path := range r.files("") {
		contents, _ := os.ReadFile(path)
		all = append(all, contents...)
	}
	return all
}

func (r *rig) wantOnDisk(text string, want bool) {
	r.t.Helper()
	synctest.Wait()
	if bytes.Contains(r.disk(), []byte(text)) != want {
		r.t.Fatalf("%q is on the disk: want %v", text, want)
	}
}

func (r *rig) edit(path string, change func([]byte) []byte) {
	r.t.Helper()
	contents, err := os.ReadFile(path)
	if err = errors.Join(err, os.WriteFile(path, change(contents), 0o600)); err != nil {
		r.t.Fatal(err)
	}
}

var week = Limits{Retention: 7 * day, MaxSize: 1 << 30}

func TestNothingIsKeptWithoutARetentionPeriod(t *testing.T) {
	inRig(t, Limits{}, func(t *testing.T, r *rig) {
		wantNoFolder := func() {
			t.Helper()
			if _, err := os.Stat(r.dir); !errors.Is(err, fs.ErrNotExist) || r.Stats().Dropped+uint64(r.Stats().Records) > 0 {
				t.Fatalf("the folder: %v; %+v", err, r.Stats())
			}
		}
		if err := r.Commit(t.Context(), r.record("a")); !errors.Is(err, ErrOff) {
			t.Fatal(err)
		}
		r.limit(week)
		wantNoFolder()
		r.put("b")
		r.restart(func() {})
		for _, path := range append(r.files(""), r.dir) {
			if info, err := os.Stat(path); err != nil || info.Mode()&0o077 != 0 {
				t.Errorf("%s: %v, %v", path, info.Mode(), err)
			}
		}
		r.limit(Limits{})
		wantNoFolder()
		r.limit(week)
		r.put("c")
		r.want("c", false)
	})
}

func TestNothingIsDeletedBeforeTheLimitsAreKnown(t *testing.T) {
	inRig(t, week, func(_ *testing.T, r *rig) {
		r.put("a")
		r.Close()
		r.open()
		time.Sleep(time.Hour)
		r.limit(week)
		r.want("a", false)
	})
}

// TestSearchAgreesWithAList pages through records whose times are in no order and often equal, in many segments.
func TestSearchAgreesWithAList(t *testing.T) {
	inRig(t, Limits{Retention: 7 * day, MaxSize: MinSize}, func(t *testing.T, r *rig) {
		random, start := rand.New(rand.NewPCG(1, 2)), time.Now()
		minute := func(n int) time.Time { return start.Add(time.Duration(random.IntN(n)) * time.Minute) }
		var all []Record
		for i := range 300 {
			record := Record{Time: minute(1 + i/3), Keys: []string{"", fmt.Sprint(i % 3)}, Value: fmt.Sprintf("%-1500d", i)}
			if i%2 == 0 {
				record.Until = record.Time.Add(10 * time.Minute)
			}
			all = append(all, record)
			if r.Append(record); i == 200 {
				r.restart(func() {})
			}
		}
		synctest.Wait()
		slices.SortStableFunc(all, func(a, b Record) int { return a.Time.Compare(b.Time) })
		for range 30 {
			key, from := fmt.Sprint(random.IntN(4)), minute(90)
			q := Query{From: from, To: from.Add(minute(30).Sub(start)), Limit: 1 + random.IntN(20), Match: func(keys []string) bool { return keys[1] == key }}
			var got, want []string
			for _, record := range slices.Backward(all) {
				if q.Match(record.Keys) && !record.Time.After(q.To) && !(record.Time.Before(q.From) && record.Until.Before(q.From)) {
					want = append(want, strings.TrimSpace(record.Value.(string)))
				}
			}
			for {
				names, p := r.search(q)
				if got = append(got, names...); p.More != (len(got) < len(want)) || len(names) > q.Limit {
					t.Fatalf("%d of %d records, and more: %v", len(got), len(want), p.More)
				} else if !p.More {
					break
				}
				q.Before = p.Records[len(names)-1].Position
			}
			if !slices.Equal(got, want) {
				t.Fatalf("got %v, want %v", got, want)
			}
		}
	})
}

func TestExpiredRecordsLeaveTheDisk(t *testing.T) {
	inRig(t, week, func(_ *testing.T, r *rig) {
		r.put("first")
		time.Sleep(3 * time.Hour)
		r.put("second") // in the same segment
		time.Sleep(7*day - 3*time.Hour - time.Second)
		r.want("second first", false)
		time.Sleep(2 * time.Second)
		r.want("second", false)
		time.Sleep(time.Hour + time.Minute)
		r.wantOnDisk("first", false)
		r.want("second", false)

		r.put("third")
		time.Sleep(2 * time.Minute)
		r.put("fourth")
		r.limit(Limits{Retention: time.Minute, MaxSize: week.MaxSize})
		r.wantOnDisk("second", false)
		r.wantOnDisk("third", false)
		r.want("fourth", false)
		r.restart(func() { time.Sleep(2 * time.Minute) })
		r.wantOnDisk("fourth", false)
	})
}

func TestTheLogStaysWithinItsSize(t *testing.T) {
	inRig(t, Limits{Retention: day, MaxSize: 64 << 20}, func(t *testing.T, r *rig) {
		written := 0
		check := func(size int) {
			t.Helper()
			names, _ := r.search(Query{})
			used, stats := len(r.disk()), r.Stats()
			if used > size || used < size/4 || int64(used) > stats.Bytes || stats.Records+int(stats.Evicted) != written {
				t.Fatalf("%d bytes for a limit of %d: %+v", used, size, stats)
			}
			if names[0] != fmt.Sprint(written-1) || names[len(names)-1] != fmt.Sprint(written-len(names)) {
				t.Fatalf("%d of %d records, from %s to %s", len(names), written, names[len(names)-1], names[0])
			}
		}
		grow := func(records, size int) {
			t.Helper()
			r.fill(written, written+records)
			written += records
			check(size)
		}
		r.fill(0, 1500) // one segment
		written = 1500
		r.limit(Limits{Retention: day, MaxSize: 2 << 20})
		check(2 << 20)
		for _, records := range []int{1, 400, 1200} {
			grow(records, 2<<20)
		}
		if used := len(r.disk()); used < 3*(2<<20)/4 {
			t.Errorf("a full log uses only %d bytes", used)
		}
		r.total.Store(3 << 20)
		grow(10, 1<<20)
	})
}

func TestCommitWaitsForTheSyncThatItShares(t *testing.T) {
	inRig(t, week, func(t *testing.T, r *rig) {
		r.put("a")
		var syncs atomic.Int32
		r.onSync.Store(new(func() error {
			syncs.Add(1)
			time.Sleep(time.Second)
			return nil
		}))
		start := time.Now()
		var all sync.WaitGroup
		for range 100 {
			all.Go(func() {
				if err := r.Commit(t.Context(), r.record("b")); err != nil || time.Since(start) < time.Second {
					t.Errorf("after %v: %v", time.Since(start), err)
				}
			})
		}
		if all.Wait(); syncs.Load() > 2 || r.Stats().Written != 101 {
			t.Errorf("%d syncs: %+v", syncs.Load(), r.Stats())
		}
	})
}

func TestAStalledDiskBlocksNobody(t *testing.T) {
	inRig(t, week, func(t *testing.T, r *rig) {
		r.put("a")
		resume := make(chan struct{})
		r.onSync.Store(new(func() error { <-resume; return nil }))
		r.Append(r.record("b"))
		synctest.Wait()
		for range maxQueued + 7 {
			r.Append(r.record("c"))
		}
		r.SetLimits(week)
		r.want("a", false)
		if err := r.Commit(t.Context(), r.record("d")); !errors.Is(err, ErrQueueFull) || r.Stats().Dropped != 8 {
			t.Errorf("%v: %+v", err, r.Stats())
		}
		close(resume)
		if r.restart(func() {}); r.Stats().Records != 2+maxQueued {
			t.Errorf("Close has not written the queue: %+v", r.Stats())
		}
	})
}

func TestRefusedRecordsAreTriedAgainAndHarmNoOthers(t *testing.T) {
	inRig(t, week, func(t *testing.T, r *rig) {
		refuse := func(name string, want error) { wantErr(t, r.Commit(t.Context(), r.record(name)), want) }
		r.put("a")
		refuse(strings.Repeat("x", MaxRecord), ErrTooLarge)
		r.free.Store(maxReserve)
		refuse("late", ErrDiskFull)
		r.free.Store(1 << 40)
		r.put("b")
		r.onSync.Store(new(func() error { return syscall.ENOSPC }))
		refuse("later", syscall.ENOSPC)
		sleep(3 * time.Minute)
		r.want("b a", false)
		equal(t, "waiting", r.Stats().Waiting, 2)
		r.onSync.Store(nil)
		sleep(time.Minute)
		equal(t, "waiting, dropped", []int{r.Stats().Waiting, int(r.Stats().Dropped)}, []int{0, 1})
		r.restart(func() {})
		r.want("later late b a", false)
		equal(t, "segments", len(r.files(segmentSuffix)), 2)
	})
}

func TestACrashAtAnyByteLosesOnlyTheUnfinishedLine(t *testing.T) {
	inRig(t, week, func(t *testing.T, r *rig) {
		r.put("a", "b")
		path := r.files(segmentSuffix)[0]
		whole := r.disk()
		for size := range len(whole) + 1 {
			r.restart(func() {
				err := errors.Join(os.RemoveAll(r.dir), os.Mkdir(r.dir, 0o700), os.WriteFile(path, whole[:size], 0o600))
				if err = errors.Join(err, os.WriteFile(filepath.Join(r.dir, "."+filepath.Base(path)+"-1"), []byte("copy"), 0o600)); err != nil {
					t.Fatal(err)
				}
			})
			r.put("c")
			r.want([]string{"c", "c a", "c b a"}[bytes.Count(whole[:size], []byte("\n"))], false)
			r.wantOnDisk("copy", false)
		}
	})
}

func TestDamageCostsOnlyTheLinesThatItHits(t *testing.T) {
	replace := func(old, with string) func([]byte) []byte {
		return func(contents []byte) []byte { return bytes.Replace(contents, []byte(old), []byte(with), 1) }
	}
	for name, c := range map[string]struct {
		suffix  string
		change  func([]byte) []byte
		want    string
		damaged int
	}{
		"a changed letter": {segmentSuffix, replace(`"value":"bob"`, `"value":"bot"`), "cy ann", 1},
		"a longer line":    {segmentSuffix, replace(`"value":"bob"`, `"value":"bobby"`), "cy ann", 1},
		"a lost end":       {segmentSuffix, func(contents []byte) []byte { return contents[:len(contents)/2] }, "ann", 2},
		"zeros":            {segmentSuffix, func(contents []byte) []byte { return make([]byte, len(contents)) }, "", 3},
		"a changed key":    {indexSuffix, replace("bob", "bot"), "cy bob ann", 0},
		"a changed header": {indexSuffix, replace("\x03", "\x02"), "cy bob ann", 0},
		"an empty index":   {indexSuffix, func([]byte) []byte { return nil }, "cy bob ann", 0},
	} {
		t.Run(name, func(t *testing.T) {
			inRig(t, week, func(t *testing.T, r *rig) {
				r.put("ann", "bob", "cy")
				r.restart(func() { r.edit(r.files(c.suffix)[0], c.change) })
				r.want(c.want, c.damaged > 0)
				time.Sleep(2 * sweepInterval)
				r.restart(func() {})
				r.want(c.want, c.damaged > 0)
				if _, ok := readIndex(r.files(indexSuffix)[0]); !ok || r.Stats().Damaged != c.damaged {
					t.Errorf("the index is usable: %v; %+v", ok, r.Stats())
				}
				r.limit(Limits{Retention: time.Minute})
				time.Sleep(3 * time.Minute)
				if files := r.files(""); len(files) > 0 {
					t.Errorf("%q have not expired", files)
				}
			})
		})
	}
}

func TestTheFolderMayBeDeletedWhileTheLogRuns(t *testing.T) {
	inRig(t, week, func(t *testing.T, r *rig) {
		r.put("a")
		if err := os.RemoveAll(r.dir); err != nil {
			t.Fatal(err)
		}
		r.put("b")
		r.want("b", true)
		time.Sleep(2 * sweepInterval)
		r.want("b", false)
		wantErr(t, r.Stats().DropErr, ErrMissing)
	})
}

func TestAnUnreadableFolderIsNoEmptyLog(t *testing.T) {
	inRig(t, week, func(t *testing.T, r *rig) {
		r.restart(func() { _ = os.WriteFile(r.dir, nil, 0o600) })
		if _, err := r.Search(t.Context(), Query{Limit: 1}); err == nil || r.Stats().Err == nil || r.Commit(t.Context(), r.record("a")) == nil {
			t.Fatalf("%v: %+v", err, r.Stats())
		}
		_ = os.Remove(r.dir)
		time.Sleep(2 * sweepInterval)
		r.put("b")
		r.want("b a", false)
	})
}

func TestClocksThatJump(t *testing.T) {
	const year = int64(365 * day)
	inRig(t, Limits{Retention: day, MaxSize: MinSize}, func(t *testing.T, r *rig) {
		folder, err := data.Open(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = folder.Close() }()
		r.guard = expiry.Open(expiry.Config{Folder: folder, Wall: r.now, Log: r.cfg.Log})
		r.Close()
		r.open()
		r.limit(r.limits)
		setClock := func(skew int64) {
			r.skew.Store(skew)
			r.guard.Tick(false)
			sleep(2 * time.Hour)
		}
		accept := func() {
			if _, err := r.guard.Accept(); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
		}
		accept()
		r.put("before")
		setClock(year)
		r.put("future")
		r.want("future before", false)

		setClock(-year)
		r.put("past")
		setClock(0)
		r.put("after")
		r.want("future after before past", false)
		time.Sleep(day)
		r.wantOnDisk("future", false)

		r.put("last")
		setClock(year) // and this time it is right
		r.wantOnDisk("last", true)
		accept()
		r.wantOnDisk("last", false)
		r.wantOnDisk("past", false)
	})
}

// TestSearchesDuringDeletions has real syncs, and is for the race detector too.
func TestSearchesDuringDeletions(t *testing.T) {
	t.Parallel()
	l := Open(Config{Dir: filepath.Join(t.TempDir(), "log"), Log: slog.New(slog.DiscardHandler)})
	defer l.Close()
	var searches sync.WaitGroup
	defer searches.Wait()
	for i := range 40 {
		l.SetLimits(Limits{Retention: time.Duration(1+i%2) * time.Hour})
		for j := range 20 {
			l.Append(Record{Time: time.Now().Add(-time.Duration(j%2) * 90 * time.Minute), Value: strings.Repeat("x", 4000)})
		}
		searches.Go(func() {
			if p, err := l.Search(t.Context(), Query{Limit: 50}); err != nil || p.Damaged {
				t.Errorf("damaged: %v, %v", p.Damaged, err)
			}
		})
		if err := l.Commit(t.Context(), Record{Time: time.Now()}); err != nil && !errors.Is(err, ErrDiskFull) {
			t.Error(err)
		}
	}
}

func TestReleasedLinesStayReadable(t *testing.T) {
	inRig(t, week, func(t *testing.T, r *rig) {
		const released = `{"seq":7,"time":"2000-01-01T00:00:00Z","until":"2000-01-01T01:00:00Z","keys":["k"],"value":"a","crc":"ff62ade9"}` + "\n"
		r.restart(func() {
			if err := errors.Join(os.Mkdir(r.dir, 0o700), os.WriteFile(filepath.Join(r.dir, "0000000000000007.jsonl"), []byte(released), 0o600)); err != nil {
				t.Fatal(err)
			}
		})
		r.put("b")
		r.want("b a", false)
	})
}
