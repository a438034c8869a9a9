package spool

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/node/record/archive/reconcile"
	"github.com/atoll-mesh/atoll/node/record/webm"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

const id = "20261227T004100Z-3fa94c01be27"

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func open(dir string) *Spool {
	s := must(Open(dir, "node", slog.New(slog.DiscardHandler)))
	s.space = func(string) (uint64, uint64, error) { return 1 << 30, 1 << 40, nil }
	s.Probe()
	return s
}

func oneSecond() []byte {
	w := webm.NewWriter(time.Unix(1798332060, 0))
	w.Video(0, []byte("keyframe"), true)
	for w.Duration() < time.Second {
		w.Audio([]byte(webm.Silence))
	}
	w.Flush()
	return w.Take()
}

func names(dir string) (all []string) {
	for _, entry := range must(os.ReadDir(dir)) {
		all = append(all, strings.TrimPrefix(entry.Name(), id))
	}
	return all
}

func TestStoredFormat(t *testing.T) {
	dir := t.TempDir()
	for name, content := range map[string]string{
		".00000001.json":  `{"version":1,"room":"standup@conference.example.org","parts":["00000001"],"ended":true,"future":1}`,
		".00000001.webm":  string(oneSecond()) + strings.Repeat("\x00", 5000),
		".00000001.jsonl": "{}\n{\"at\"" + strings.Repeat("\x00", 5000),
		".00000002.json":  `{"version":3,"parts":["00000002"]}`,
		".00000002.webm":  "of a later release",
		".00000003.webm":  "of an interrupted join",
		".00000004.json":  `{"version":1,"parts":["00000004"]}`,
		".deleted":        "",
		".notes.txt":      "of the operator",
	} {
		testfile.Write(t, filepath.Join(dir, id+name), content)
	}
	s := open(dir)
	for _, c := range s.Copies(id) {
		if err := s.Finish(c.Record); err != nil {
			t.Fatal(err)
		}
	}
	copies := s.Copies("")
	if len(copies) != 1 || len(s.Deleted(id)) != 1 {
		t.Fatalf("copies %+v, deleted %q", copies, s.Deleted(""))
	}
	if c := copies[0]; c.State != reconcile.Spooled || !c.Ended || c.Room != "standup@conference.example.org" || c.Duration() != time.Second || c.TimelineBytes != 3 {
		t.Errorf("copy %+v", c)
	}
	want := []string{".00000001.json", ".00000001.jsonl", ".00000001.webm", ".00000002.json", ".00000002.webm", ".deleted", ".notes.txt"}
	if got := names(dir); !slices.Equal(got, want) {
		t.Errorf("files %q, want %q", got, want)
	}
}

func TestOnlyTheOwnerReads(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "spool")
	if err := must(open(dir).Create(id, "room")).Close(true); err != nil {
		t.Fatal(err)
	}
	err := filepath.WalkDir(dir, func(name string, entry fs.DirEntry, err error) error {
		if mode := must(entry.Info()).Mode(); mode&0o077 != 0 {
			t.Errorf("%s has mode %v", name, mode)
		}
		return err
	})
	if err != nil || len(names(dir)) != 5 {
		t.Error(names(dir), err)
	}
}

func TestFailedWriteLeavesThePartPlayable(t *testing.T) {
	s := open(t.TempDir())
	w := must(s.Create(id, "room"))
	if err := w.Write(oneSecond(), nil); err != nil {
		t.Fatal(err)
	}
	writable := w.video
	w.video = must(os.Open(writable.Name()))
	if w.Write([]byte("more"), nil) == nil || s.Ready() == nil {
		t.Error("a failed write goes unnoticed")
	}
	_ = w.video.Close()
	if w.video = writable; w.Write([]byte("more"), nil) == nil {
		t.Error("the part continues after a tear")
	}
	if err := w.Close(false); err != nil {
		t.Fatal(err)
	}
	if err := s.Finish(s.Copies(id)[0].Record); err != nil || s.Copies(id)[0].Duration() != time.Second {
		t.Error(s.Copies(id), err)
	}
	if parts, last := s.CutShort(); parts != 1 || !strings.HasPrefix(last, id) {
		t.Errorf("cut short: %d, %q", parts, last)
	}
	if s.Probe(); s.Ready() != nil {
		t.Errorf("after a probe: %v", s.Ready())
	}
}

func TestNearlyFull(t *testing.T) {
	s := open(t.TempDir())
	for _, disk := range []struct {
		free, total uint64
		ready       bool
	}{{255 << 20, 1 << 40, false}, {256 << 20, 1 << 40, true}, {1<<20 - 1, 20 << 20, false}, {1 << 20, 20 << 20, true}, {0, 0, true}} {
		s.space = func(string) (uint64, uint64, error) { return disk.free, disk.total, nil }
		if s.Probe(); (s.Ready() == nil) != disk.ready {
			t.Errorf("%+v: %v", disk, s.Ready())
		}
	}
}

func TestStalledDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, release := open(t.TempDir()), make(chan error)
		go func() { _ = s.watch(func() error { return <-release }) }()
		if time.Sleep(stallLimit + time.Second); s.Ready() == nil {
			t.Error("ready while a write hangs")
		}
		release <- nil
		if synctest.Wait(); s.Ready() != nil {
			t.Error(s.Ready())
		}
	})
}

func TestDamagedPartIsNotJoinedAway(t *testing.T) {
	s := open(t.TempDir())
	var inputs []Input
	for _, video := range [][]byte{oneSecond(), make([]byte, 1000)} {
		inputs = append(inputs, Input{Record: s.newCopy(id, "room", reconcile.Spooled).Record, Video: io.NewSectionReader(bytes.NewReader(video), 0, int64(len(video)))})
	}
	if err := s.Join(inputs); err == nil || s.Copies(id) != nil || names(s.dir) != nil {
		t.Errorf("joined %+v in %q: %v", s.Copies(id), names(s.dir), err)
	}
}

func TestMarksExpireOnlyByTheGuard(t *testing.T) {
	const id = "20000101T000000Z-00000000000a"
	dir := t.TempDir()
	name := filepath.Join(dir, id+tombstone)
	if err := errors.Join(os.WriteFile(name, nil, 0o600), os.Chtimes(name, time.Time{}, time.Unix(1, 0))); err != nil {
		t.Fatal(err)
	}
	for _, isOld := range []bool{false, true} {
		s, err := Open(dir, "", slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		s.ExpireMarks(func(time.Time, time.Duration) bool { return isOld })
		if _, err := os.Stat(name); (err != nil) != isOld || (s.Deleted(id) == nil) != isOld {
			t.Errorf("old: %v, but %q, %v", isOld, s.Deleted(id), err)
		}
	}
}

func TestPartWithADamagedRecordIsKeptAndReported(t *testing.T) {
	dir := t.TempDir()
	if err := must(open(dir).Create(id, "board")).Close(true); err != nil {
		t.Fatal(err)
	}
	records := must(filepath.Glob(filepath.Join(dir, "*.json")))
	testfile.Write(t, records[0], strings.Replace(string(must(os.ReadFile(records[0]))), "board", "beard", 1))
	if s := open(dir); !slices.Equal(s.Unusable(), records) || s.Copies(id) != nil || len(names(dir)) != 4 {
		t.Errorf("got %q and %+v in %q", s.Unusable(), s.Copies(id), names(dir))
	}
}
