package seglog

import (
	"bytes"
	"context"
	"encoding/binary"
	"hash/crc32"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/testfile"
)

func (r *rig) names() string {
	return strings.ReplaceAll(strings.Join(r.files(""), " "), r.dir+"/", "")
}

// watchLog restarts the log. The result returns what matches a pattern in its messages, and needs the log to be idle.
func (r *rig) watchLog() func(pattern string) []string {
	var text bytes.Buffer
	r.Close()
	cfg := r.cfg
	cfg.Log = slog.New(slog.NewTextHandler(&text, nil))
	r.Log = Open(cfg)
	r.limit(r.limits)
	return func(pattern string) []string { return regexp.MustCompile(pattern).FindAllString(text.String(), -1) }
}

func TestOnlyTheLogsOwnFilesAreDeleted(t *testing.T) {
	inRig(t, week, func(t *testing.T, r *rig) {
		r.restart(func() {
			for _, name := range []string{".1.jsonl-1", ".keep", "2.index", "3.txt", "4.jsonl/file", "notes.jsonl"} {
				testfile.WriteAll(t, filepath.Join(r.dir, name), "text\n")
			}
			wantErr(t, os.Chmod(r.dir, 0o755), nil)
		})
		r.put("a")
		r.want("a", false)
		r.limit(Limits{})
		equal(t, "files", r.names(), ".keep 3.txt 4.jsonl notes.jsonl")
		info, _ := os.Stat(r.dir)
		equal(t, "mode", info.Mode().Perm(), 0o700)
	})
}

func TestUnreadableSegmentExpiresByTheTimeOfItsFile(t *testing.T) {
	inRig(t, week, func(t *testing.T, r *rig) {
		r.Close()
		path := filepath.Join(r.dir, segmentName(1))
		testfile.WriteAll(t, path, "damage\n{"+string(trailer([]byte("{")))+"torn")
		wantErr(t, os.Chtimes(path, time.Time{}, time.Now().Add(time.Minute-7*day)), nil)
		logged := r.watchLog()
		r.put("a")
		sleep(time.Minute)
		r.want("a", true)
		equal(t, "oldest", r.Stats().Oldest, time.Now().Add(-time.Minute))
		sleep(time.Minute)
		r.wantOnDisk("damage", false)
		equal(t, "warnings", logged(`lines=\d+`), []string{"lines=2"})
	})
}

func TestDamageConcernsOnlySearchesOfItsPeriod(t *testing.T) {
	inRig(t, week, func(t *testing.T, r *rig) {
		start := time.Now()
		r.put("lost")
		sleep(time.Second)
		r.put("a")
		r.edit(r.files(segmentSuffix)[0], func(b []byte) []byte { return bytes.ReplaceAll(b, []byte("lost"), []byte("last")) })
		r.want("a", true)
		sleep(time.Minute)
		r.put("b")
		var damaged []bool
		for _, q := range []Query{{To: start.Add(-time.Second)}, {To: start}, {}, {From: time.Now()}} {
			_, page := r.search(q)
			damaged = append(damaged, page.Damaged)
		}
		equal(t, "damaged", damaged, []bool{false, true, true, false})
		equal(t, "indexes", len(r.files(indexSuffix)), 1)
	})
}

func TestSearchNoticesFilesThatHaveChanged(t *testing.T) {
	inRig(t, week, func(t *testing.T, r *rig) {
		r.put("a", "b")
		r.restart(func() {})
		path := r.files(segmentSuffix)[0]
		r.edit(path, func(b []byte) []byte { return slices.Concat(b[len(b)/2:], b[:len(b)/2]) })
		r.want("", true)
		wantErr(t, os.Remove(indexPath(path)), nil)
		r.want("b a", false)
		r.edit(path, func(b []byte) []byte { return b[1:] })
		r.want("a", true)
		wantErr(t, os.Remove(path), nil)
		r.want("", true)
	})
}

func TestSearchReadsNoMoreThanItNeeds(t *testing.T) {
	inRig(t, week, func(t *testing.T, r *rig) {
		r.put("a")
		r.restart(func() { sleep(time.Second) })
		r.put("b", "c", "d")
		paths := r.files(segmentSuffix)
		wantErr(t, os.Remove(paths[0]), nil)
		r.edit(paths[1], func(b []byte) []byte { return append([]byte("x"), b[1:]...) })
		_, page := r.search(Query{Match: func(keys []string) bool { return keys[0] == "c" }})
		equal(t, "damage among other keys", page.Damaged, false)
		wantErr(t, os.Remove(indexPath(paths[0])), nil)
		_, page = r.search(Query{Limit: 1})
		equal(t, "damage beyond the page", page.Damaged, false)

		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		_, err := r.Search(ctx, Query{Match: func([]string) bool {
			cancel()
			return false
		}})
		wantErr(t, err, context.Canceled)
	})
}

func TestFailedDeletionIsReportedOnceAndRetried(t *testing.T) {
	inRig(t, Limits{Retention: time.Minute}, func(t *testing.T, r *rig) {
		r.put("old")
		logged := r.watchLog()
		obstacle := r.files(indexSuffix)[0]
		wantErr(t, os.Remove(obstacle), nil)
		testfile.WriteAll(t, filepath.Join(obstacle, "file"), "")
		sleep(150 * time.Second)
		r.put("new")
		sleep(time.Minute)
		wantErr(t, r.Stats().Err, syscall.ENOTEMPTY)
		r.want("new", false)
		wantErr(t, os.RemoveAll(obstacle), nil)
		sleep(time.Minute)
		wantErr(t, r.Stats().Err, nil)
		r.wantOnDisk("old", false)
		equal(t, "messages", logged("ERROR|WARN"), []string{"ERROR"})
	})
}

func TestFailedSyncOfAFolderOrANewSegmentLeavesNoFile(t *testing.T) {
	inRig(t, week, func(t *testing.T, r *rig) {
		for failing := range 3 {
			results := make(chan error, 3)
			for range failing {
				results <- nil
			}
			results <- syscall.EIO
			close(results)
			r.onSync.Store(new(func() error { return <-results }))
			wantErr(t, r.Commit(t.Context(), r.record("a")), syscall.EIO)
			equal(t, "files", r.names(), "")
		}
	})
}

func TestDropsAreLoggedAtFirstThenEveryMinuteAndAtTheEnd(t *testing.T) {
	inRig(t, week, func(t *testing.T, r *rig) {
		logged := r.watchLog()
		for _, pause := range []time.Duration{0, 0, 0, 2 * time.Minute, 0, 0} {
			r.Append(Record{Value: func() {}})
			sleep(pause)
		}
		r.Close()
		equal(t, "warnings", logged(`records=\d+`), []string{"records=1", "records=3", "records=2"})
	})
}

func TestMalformedIndexYieldsNothing(t *testing.T) {
	for _, keys := range [][]string{nil, {"key"}} {
		var x index
		x.add(1, time.Unix(1, 0), time.Time{}, keys, 64<<10)
		for size := range len(x.entries) + 1 {
			part := index{entries: x.entries[:size]}
			equal(t, "entries of a truncated index", len(slices.Collect(part.all())), size/len(x.entries))
		}
	}
	for _, size := range []int{-1, 64<<10 + 1} {
		var x index
		x.add(1, time.Unix(1, 0), time.Time{}, nil, size)
		equal(t, "entries of an impossible size", len(slices.Collect(x.all())), 0)
	}
	later, _ := binary.Append(nil, binary.LittleEndian, header{Version: 2})
	changed := new(index).encode()
	changed[4]++
	for _, file := range [][]byte{changed, new(index).encode()[:headerSize-1], binary.LittleEndian.AppendUint32(later, crc32.ChecksumIEEE(later))} {
		_, ok := decodeHeader(file)
		equal(t, "a changed, truncated or later header is taken", ok, false)
	}
}

func TestNoFileStaysOpenAfterItsDeletion(t *testing.T) {
	inRig(t, week, func(t *testing.T, r *rig) {
		r.put("a")
		r.restart(func() {})
		r.put("b")
		r.want("b a", false)
		r.limit(Limits{})
		descriptors, _ := filepath.Glob("/proc/self/fd/*")
		for _, descriptor := range descriptors {
			if path, _ := os.Readlink(descriptor); strings.HasPrefix(path, r.dir) {
				t.Errorf("got %s open, want it closed", path)
			}
		}
	})
}

func TestOlderSegmentExpiresBesideTheActiveOne(t *testing.T) {
	inRig(t, week, func(t *testing.T, r *rig) {
		aged := func(age time.Duration) Record { return Record{Time: time.Now().Add(-age)} }
		r.put("a")
		r.restart(func() {})
		r.Append(aged(2 * day))
		r.Append(aged(4 * day))
		r.restart(func() {})
		r.put("b")
		equal(t, "oldest", time.Since(r.Stats().Oldest), 4*day)
		r.limit(Limits{Retention: 3 * day})
		r.limit(Limits{Retention: day})
		equal(t, "files", r.names(), "0000000000000001.index 0000000000000001.jsonl 0000000000000004.jsonl")
	})
}

func TestNothingIsWrittenUntilTheFolderWasRead(t *testing.T) {
	inRig(t, week, func(t *testing.T, r *rig) {
		r.Close()
		testfile.Write(t, r.dir, "no folder")
		r.open()
		_, err := r.Search(t.Context(), Query{})
		wantErr(t, err, syscall.ENOTDIR)
		r.limit(week)
		wantErr(t, os.Remove(r.dir), nil)
		wantErr(t, r.Commit(t.Context(), r.record("a")), syscall.ENOTDIR)
	})
}

func TestLogWorksWithTheRealClockAndDisk(t *testing.T) {
	l := Open(Config{Dir: t.TempDir(), Log: slog.New(slog.DiscardHandler)})
	defer l.Close()
	l.SetLimits(week)
	wantErr(t, l.Commit(t.Context(), Record{Time: time.Now()}), nil)
}
