package table

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/mesh/table/replica"
)

func reopened(t *testing.T, contents []byte) *Table {
	table, err := openOn(Config{Log: quiet}, newMemoryDisk(contents))
	must(t, err)
	return table
}

func TestFileIsCompactedHourlyOrWhenMostOfItIsSuperseded(t *testing.T) {
	for _, c := range []struct {
		deleted int
		after   time.Duration
	}{{1<<20 + 9000, time.Hour}, {1<<20 + 11_000, 5 * time.Second}} {
		scripted(t, "", func(t *testing.T, s *script) {
			s.cfg.Cluster = nil
			must(t, s.merge([]*replica.Record{record(t, "kept", strings.Repeat("1", 10_000)), record(t, "alice", strings.Repeat("1", c.deleted))}))
			must(t, s.words.Delete("alice"))
			start, compacted := time.Now(), time.Duration(0)
			s.disk.fault = func() error {
				compacted = time.Since(start)
				return nil
			}
			ctx, cancel := context.WithTimeout(t.Context(), c.after+time.Minute)
			defer cancel()
			s.Run(ctx)
			s.Close()
			want(t, "the last write", compacted, c.after)
		})
	}
}

func TestFailedSaveWarnsOnceAndLeavesTheFileWhole(t *testing.T) {
	scripted(t, "", func(t *testing.T, s *script) {
		must(t, s.words.Put("a", "v"))
		before, steps := string(s.disk.contents), 0
		s.disk.fault = func() error { // writes fail, and truncations do not
			steps++
			return []error{nil, syscall.ENOSPC}[steps%2]
		}
		want(t, "not durable", errors.Is(s.words.Put("b", "v"), ErrNotDurable), true)
		want(t, "a peer's record", s.merge([]*replica.Record{record(t, "c", "1")}), nil)
		s.expect(0, "0s warning")
		want(t, "file", string(s.disk.contents), before)
		s.Close()
		steps = 0
		s.maintain(true)
		want(t, "writes after Close", steps, 0)
		want(t, "a peer's record after Close", s.merge(nil), errClosed)
	})
}

func TestFileThatMayHaveChangedIsWrittenAnew(t *testing.T) {
	failCompaction := func(s *script, err error) {
		healthy := s.disk.fault
		s.disk.fault = func() error { return err }
		s.maintain(true)
		s.disk.fault = healthy
	}
	for name, c := range map[string]struct {
		event   func(*script)
		records int // in the file
	}{
		"removed":           {func(s *script) { s.disk.contents = nil }, 2},
		"truncated":         {func(s *script) { s.disk.contents = s.disk.contents[:40] }, 2},
		"failed compaction": {func(s *script) { failCompaction(s, syscall.EIO) }, 2},
		"no room for one":   {func(s *script) { failCompaction(s, syscall.ENOSPC) }, 3},
	} {
		scripted(t, "", func(t *testing.T, s *script) {
			must(t, errors.Join(s.words.Put("a", "1"), s.words.Put("a", "2")))
			c.event(s)
			must(t, s.words.Put("b", "1"))
			want(t, name, reopened(t, s.disk.durable).journal.records, c.records)
		})
	}
}

func TestFirstFillIsPartialInTheFileAndInSnapshots(t *testing.T) {
	for _, synced := range []bool{false, true} {
		scripted(t, "a", func(t *testing.T, s *script) {
			if synced {
				must(t, s.SyncWith(t.Context(), s.members[0]))
			}
			want(t, "a file without records", s.disk.contents != nil, false)
			must(t, s.journal.rewrite(nil, whole)) // as restored from an empty snapshot
			want(t, "an empty file is partial", reopened(t, s.disk.durable).Partial(), false)
			for _, key := range []string{"a", "b"} {
				must(t, s.merge([]*replica.Record{record(t, key, "1")}))
			}
			var snapshot bytes.Buffer
			must(t, s.Snapshot(&snapshot))
			want(t, "file", reopened(t, s.disk.durable).Partial(), !synced)
			want(t, "snapshot", reopened(t, snapshot.Bytes()).Partial(), !synced)
			want(t, "size of the file", len(s.disk.durable), snapshot.Len())
		})
	}
}

func TestFileWithoutAValidHeaderIsCorrupt(t *testing.T) {
	later := bytes.Replace(append([]byte(magic), lengthFrame(int64(fileHeader))...), []byte("table 1"), []byte("table 2"), 1)
	want(t, "another format", reopened(t, later).Partial(), true)
	want(t, "zeroed", reopened(t, append([]byte(magic), make([]byte, 99)...)).Partial(), true)
}
