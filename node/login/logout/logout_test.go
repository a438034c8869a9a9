package logout

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/login/logout/revocation"
	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/mesh/table/replica"
)

type rig struct {
	*Records
	folder   *data.Folder
	complete bool
	log      bytes.Buffer
}

func withRecords(t *testing.T, test func(*testing.T, *rig)) {
	synctest.Test(t, func(t *testing.T) {
		folder, err := data.Open(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = folder.Close() }()
		r := &rig{folder: folder}
		r.open(t)
		test(t, r)
	})
}

func (r *rig) open(t *testing.T) {
	opened, err := table.Open(table.Config{Folder: r.folder, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	r.Records = Open(Config{
		Table: opened, IsComplete: func() bool { return r.complete },
		Log: slog.New(slog.NewTextHandler(&r.log, nil)),
	})
}

func (r *rig) end(t *testing.T, since int64) {
	t.Helper()
	if err := r.End("abc", revocation.Session{Since: since}); err != nil {
		t.Fatal(err)
	}
}

func TestLogoutsOfAUserShareARecordThatSurvivesARestart(t *testing.T) {
	withRecords(t, func(t *testing.T, r *rig) {
		r.end(t, 1)
		r.end(t, 2)
		r.open(t)
		got := []any{r.Of("abc").Ended, len(r.Of("another").Ended), table.Define(r.cfg.Table, spec).Keys(), r.log.String()}
		want := []any{
			[]revocation.Session{{Since: 2}, {Since: 1}}, 0, []string{"ba7816bf8f01cfea414140de5dae2223"}, "",
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("lists, keys and log (-want +got):\n%s", diff)
		}
	})
}

func TestIncompleteTableCoversOnlySessionsSinceTheStart(t *testing.T) {
	withRecords(t, func(t *testing.T, r *rig) {
		start := time.Now().Unix()
		time.Sleep(time.Hour)
		for _, r.complete = range []bool{false, true} {
			if got, want := [2]bool{r.Covers(start - 1), r.Covers(start)}, [2]bool{r.complete, true}; got != want {
				t.Errorf("complete: %t: got %v, want %v", r.complete, got, want)
			}
		}
	})
}

func TestFullBudgetCollapsesTheList(t *testing.T) {
	withRecords(t, func(t *testing.T, r *rig) {
		now, small := time.Now().Unix(), spec
		small.Budget = 1
		table.Define(r.cfg.Table, small)
		r.end(t, now-1)
		r.end(t, now-9)
		if got := r.Of("abc"); got.Before != now || len(got.Ended) > 0 {
			t.Errorf("got %+v", got)
		}
	})
}

func TestRecordExpiresOnlyWithItsSessions(t *testing.T) {
	withRecords(t, func(t *testing.T, r *rig) {
		s := revocation.Session{Since: time.Now().Unix()}
		time.Sleep(replica.Horizon)
		for _, want := range []bool{false, true} {
			isExpired := spec.IsExpired(revocation.List{Ended: []revocation.Session{s}}, time.Now().Add(-replica.Horizon))
			if hasEnded := r.Of("without a record").Has(s); isExpired != want || hasEnded != want {
				t.Errorf("expired: %t, ended: %t, want %t", isExpired, hasEnded, want)
			}
			time.Sleep(time.Second)
		}
	})
}

func TestLogoutSaysWhetherItIsInEffect(t *testing.T) {
	withRecords(t, func(t *testing.T, r *rig) {
		if err := os.RemoveAll(r.folder.Path()); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			s := revocation.Session{Since: time.Now().Unix()}
			if err := r.End("abc", s); !errors.Is(err, errUnsaved) || !r.Of("abc").Has(s) {
				t.Errorf("got %v and %+v", err, r.Of("abc"))
			}
		}
		r.cfg.Table.Close()
		if err := r.End("abc", revocation.Session{Since: 2}); err == nil || !strings.Contains(r.log.String(), "the session stays valid") {
			t.Errorf("got %v and the log %q, want an error and a warning", err, &r.log)
		}
	})
}

func TestFailuresAreLoggedOnceAMinute(t *testing.T) {
	withRecords(t, func(t *testing.T, r *rig) {
		r.cfg.Table.Close()
		var got []int
		for _, d := range []time.Duration{0, time.Minute - 1, 1} {
			time.Sleep(d)
			_ = r.End("abc", revocation.Session{Since: 1})
			got = append(got, strings.Count(r.log.String(), "cannot record a logout"))
		}
		if want := []int{1, 1, 2}; !slices.Equal(got, want) {
			t.Errorf("got %v warnings, want %v", got, want)
		}
	})
}

func TestChangesAreReportedAtMostEvery500ms(t *testing.T) {
	withRecords(t, func(t *testing.T, r *rig) {
		start := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		var got []int64
		var running sync.WaitGroup
		running.Go(func() { r.Run(ctx, func() { got = append(got, time.Since(start).Milliseconds()) }) })
		for _, at := range []int64{100, 200, 300, 2000} {
			time.Sleep(time.Duration(at)*time.Millisecond - time.Since(start))
			r.end(t, at)
		}
		running.Wait()
		if want := []int64{100, 600, 2000}; !slices.Equal(got, want) {
			t.Errorf("reported at %v ms, want %v", got, want)
		}
	})
}
