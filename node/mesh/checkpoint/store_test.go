package checkpoint

import (
	"io/fs"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

type file struct {
	mu       sync.Mutex // guards writes
	contents []byte
	writes   int
	err      error // of a write
}

func (f *file) Read(string) ([]byte, error) {
	if f.contents == nil {
		return nil, fs.ErrNotExist
	}
	return f.contents, nil
}

func (f *file) Write(_ string, contents []byte) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.err == nil {
		f.contents = contents
	}
	f.writes++
	return f.err
}

// load returns what a node would know that started with the contents.
func load(contents []byte) []wire.Checkpoint {
	s := Open(&file{contents: contents}, slog.New(slog.DiscardHandler))
	defer s.Close()
	return s.Latest(time.Now(), maxCheckpoints)
}

func TestOnlyWhatIsFinalOutlastsACrash(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, now := &file{}, time.Now()
		s := Open(f, slog.New(slog.DiscardHandler))
		defer s.Close()
		s.Add(now, wire.Checkpoint{Meeting: 1, At: room.At(now), Phase: wire.Closed})
		time.Sleep(sweepInterval)
		if synctest.Wait(); f.writes != 0 {
			t.Error("an ordinary meeting has left a file")
		}
		want := []wire.Checkpoint{{Meeting: 2, At: room.At(now), Phase: wire.Ended}}
		for i := range uint64(wire.MaxCheckpoints) {
			want = append(want, wire.Checkpoint{Meeting: 3 + i, At: room.At(now), Sum: 7})
		}
		for _, c := range want {
			s.Add(now, c)
		}
		time.Sleep(minSaveInterval)
		synctest.Wait()
		if got := load(f.contents); !slices.Equal(got, want) || f.writes != 1 {
			t.Errorf("%d of %d checkpoints are saved, in %d writes", len(got), len(want), f.writes)
		}
		if got := load(f.contents[:len(f.contents)-1]); len(got) != wire.MaxCheckpoints {
			t.Errorf("a truncated file yields %d checkpoints", len(got))
		}
		time.Sleep(lifetime)
		if synctest.Wait(); len(f.contents) != 0 {
			t.Errorf("%d bytes outlive their checkpoints", len(f.contents))
		}
	})
}

func (f *file) wantWritesAfter(t *testing.T, d time.Duration, want int) {
	t.Helper()
	time.Sleep(d)
	synctest.Wait()
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.writes != want {
		t.Errorf("got %d writes, want %d", f.writes, want)
	}
}

func TestChangesAreSavedOnceASecondAndAtTheClose(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, now := &file{}, time.Now()
		s := Open(f, slog.New(slog.DiscardHandler))
		s.Add(now, wire.Checkpoint{Meeting: 9, At: room.At(now)})
		f.wantWritesAfter(t, 0, 0)
		s.Add(now, wire.Checkpoint{Meeting: 1, At: room.At(now), Sum: 7})
		f.wantWritesAfter(t, 0, 1)
		s.Add(now, wire.Checkpoint{Meeting: 1, At: room.At(now) + 1})
		f.wantWritesAfter(t, time.Second-1, 1)
		f.wantWritesAfter(t, 1, 2)
		ended := wire.Checkpoint{Meeting: 2, At: room.At(now), Phase: wire.Ended}
		s.Add(now, ended)
		<-s.changed // leaves the save to Close alone
		s.Close()
		if got := load(f.contents); !slices.Equal(got, []wire.Checkpoint{ended}) {
			t.Errorf("got %+v, want %+v", got, ended)
		}
		Open(f, slog.New(slog.DiscardHandler)).Close()
		f.wantWritesAfter(t, 0, 3)
	})
}

func TestFailedSaveIsRetriedEveryMinuteAndLoggedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var logged strings.Builder
		f, now := &file{err: fs.ErrPermission}, time.Now()
		s := Open(f, slog.New(slog.NewTextHandler(&logged, nil)))
		defer s.Close()
		s.Add(now, wire.Checkpoint{Meeting: 1, At: room.At(now), Phase: wire.Ended})
		f.wantWritesAfter(t, 61*time.Second-1, 1)
		f.wantWritesAfter(t, 1, 2)
		if got := logged.String(); strings.Count(got, "WARN") != 1 {
			t.Errorf("got %q, want one warning", got)
		}
	})
}

func TestAddReportsWhatIsNew(t *testing.T) {
	var s Store
	other, last := wire.Checkpoint{Meeting: 2, At: room.At(at(0))}, wire.Checkpoint{Meeting: 1, At: room.At(at(time.Minute))}
	for _, c := range []struct {
		checkpoint wire.Checkpoint
		want       bool
	}{
		{wire.Checkpoint{Meeting: 1, At: room.At(at(0)), Phase: wire.Ended}, true},
		{wire.Checkpoint{Meeting: 1, At: room.At(at(0))}, false},
		{other, true},
		{wire.Checkpoint{Meeting: 1, At: room.At(at(time.Minute + time.Millisecond))}, false},
		{last, true},
		{last, false},
	} {
		if got := s.Add(at(0), c.checkpoint); got != c.want {
			t.Errorf("%+v: got %v, want %v", c.checkpoint, got, c.want)
		}
	}
	if got, want := s.Latest(at(0), 9), []wire.Checkpoint{other, last}; !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestStoreKeeps65536CheckpointsForElevenMinutes(t *testing.T) {
	var s Store
	for i := range uint64(65537) {
		s.Add(at(0), wire.Checkpoint{Meeting: i, At: room.At(at(0))})
	}
	for i, want := range []int{65536, 0} {
		now := at(11*time.Minute + time.Duration(i-1))
		known := s.Checkpoint(now, 1).Meeting == 1
		if got := len(s.Latest(now, 1<<20)); got != want || known != (want > 0) {
			t.Errorf("got %d checkpoints, the oldest among them: %v; want %d", got, known, want)
		}
	}
}
