package main

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// bench runs jobs whose names are their durations.
type bench struct {
	t       *testing.T
	file    string
	jobs    []job
	outputs map[string]string // by job; "--- FAIL" fails
	started []string
	seeds   []string
}

func onBench(t *testing.T, durations string, test func(*bench)) {
	synctest.Test(t, func(t *testing.T) {
		b := &bench{t: t, file: filepath.Join(t.TempDir(), "ledger"), outputs: map[string]string{}}
		for name := range strings.FieldsSeq(durations) {
			j := job{"sim", name, name + " " + seedWord}
			b.jobs = append(b.jobs, j)
			if err := b.at("").ledger.record(j, result{Commit: "old", Passed: time.Now()}); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
		}
		test(b)
	})
}

func (b *bench) at(commit string) *rotation {
	l, err := openLedger(b.file)
	if err != nil {
		b.t.Fatal(err)
	}
	return &rotation{out: b.t.Output(), ledger: l, commit: commit, budget: 20 * time.Minute, execute: b.execute}
}

func (b *bench) execute(ctx context.Context, command string) (string, error) {
	name, seed, _ := strings.Cut(command, " ")
	b.started = append(b.started, name)
	b.seeds = append(b.seeds, seed)
	duration, err := time.ParseDuration(name)
	select {
	case <-time.After(duration):
	case <-ctx.Done():
	}
	if b.outputs[name] == "--- FAIL" {
		err = errors.New("exit status 1")
	}
	return b.outputs[name], err
}

func (b *bench) want(err error, started string, fails bool) {
	b.t.Helper()
	if got := strings.Join(b.started, " "); got != started || (err != nil) != fails {
		b.t.Errorf("started %q with error %v, want %q and failure %v", got, err, started, fails)
	}
	b.started = nil
}

func (b *bench) wantPart(started string, fails bool) {
	b.t.Helper()
	start := time.Now()
	b.want(b.at("new").runPart(b.t.Context(), b.jobs, false), started, fails)
	if took := time.Since(start); took > 20*time.Minute {
		b.t.Errorf("the part took %v", took)
	}
}

func TestInterruptedJobIsNextInTurn(t *testing.T) {
	onBench(t, "9m 8m 12m 1m", func(b *bench) {
		b.wantPart("9m 8m 12m", false)
		b.wantPart("12m 1m", false)
		b.wantPart("9m 8m 1m", false)
	})
}

func TestJobFailsIfTheWholeTimeIsTooShort(t *testing.T) {
	onBench(t, "1m 21m", func(b *bench) {
		b.wantPart("1m 21m", false)
		b.wantPart("21m", true)
	})
}

func TestInterruptionHidesNoFailure(t *testing.T) {
	onBench(t, "9m 12m", func(b *bench) {
		b.outputs["12m"] = "--- FAIL"
		b.wantPart("9m 12m", true)
	})
}

func TestFailedJobRunsFirstWithItsSeed(t *testing.T) {
	for _, output := range []string{"--- FAIL", "    --- SKIP: TestX/y"} {
		onBench(t, "1m 2m", func(b *bench) {
			b.outputs["2m"] = output
			b.wantPart("1m 2m", true)
			var status strings.Builder
			b.at("").ledger.print(&status, parts{"sim": append(b.jobs, job{part: "sim", name: "3m"})})
			const want = "sim 2000-01-01 new 1m sim 2000-01-01 old, now FAILS 2m sim never 3m"
			if got := strings.Join(strings.Fields(status.String()), " "); got != want {
				b.t.Errorf("status %q, want %q", got, want)
			}
			clear(b.outputs)
			b.wantPart("2m 1m", false)
			if b.seeds[1] != b.seeds[2] || b.seeds[0] == b.seeds[3] {
				b.t.Errorf("seeds %q, want only that of the failure repeated", b.seeds)
			}
		})
	}
}

func TestSeedsArePlayedUntilTheTimeIsUpOrOneFails(t *testing.T) {
	onBench(t, "3m 5m", func(b *bench) {
		b.want(b.at("new").runPart(b.t.Context(), b.jobs, true), "3m 5m 3m 5m 3m", false)
		b.outputs["5m"] = "--- FAIL"
		b.want(b.at("new").runPart(b.t.Context(), b.jobs, true), "5m 3m", true)
	})
}

func TestRotationRunsWhatHasNotPassedAtTheCommit(t *testing.T) {
	onBench(t, "15m 16m 17m", func(b *bench) {
		b.wantPart("15m 16m", false)
		b.want(b.at("new").complete(b.t.Context(), b.jobs), "16m 17m", false)
		for range 2 {
			b.want(b.at("new-dirty").complete(b.t.Context(), b.jobs), "15m 16m 17m", false)
		}
	})
}

func TestExecuteReturnsOutputAndStatus(t *testing.T) {
	if output, err := execute(t.Context(), "echo a; echo b >&2; exit 3"); output != "a\nb\n" || err == nil {
		t.Errorf("got %q, %v", output, err)
	}
}
