package checkpoint

import (
	"io/fs"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

type file struct {
	contents []byte
	writes   int
}

func (f *file) Read(string) ([]byte, error) {
	if f.contents == nil {
		return nil, fs.ErrNotExist
	}
	return f.contents, nil
}

func (f *file) Write(_ string, contents []byte) error {
	f.contents = contents
	f.writes++
	return nil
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
