package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math"
	"math/rand/v2"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// stopTimeout is how long an interrupted job may clean up.
const stopTimeout = 10 * time.Second

var (
	skipLine = regexp.MustCompile(`(?m)^\s*--- SKIP: Test`)
	goalLine = regexp.MustCompile(`(?m)^.*, goal \S+ not reached\n`)
)

type rotation struct {
	out     io.Writer
	ledger  *ledger
	commit  string
	budget  time.Duration
	execute func(ctx context.Context, command string) (output string, err error)

	passed, failed int
}

// runPart runs the jobs that fit into the budget. With repeat, it goes round until none fits or one has failed.
func (r *rotation) runPart(ctx context.Context, jobs []job, repeat bool) error {
	deadline := time.Now().Add(r.budget - stopTimeout)
	for {
		before := r.passed
		for _, j := range r.inTurn(jobs) {
			isFirst := r.passed+r.failed == 0
			if !isFirst && r.ledger.results[j.key()].Duration >= time.Until(deadline) {
				continue
			}
			if err := r.runJob(ctx, j, deadline, isFirst); err != nil {
				return err
			}
		}
		if !repeat || r.failed > 0 || r.passed == before {
			return r.summarize(jobs)
		}
	}
}

// complete runs every job that has not passed at this commit.
func (r *rotation) complete(ctx context.Context, jobs []job) error {
	for _, j := range r.inTurn(jobs) {
		if r.hasPassed(j) && !strings.HasSuffix(r.commit, "-dirty") {
			continue
		}
		if err := r.runJob(ctx, j, time.Now().Add(r.budget), true); err != nil {
			return err
		}
	}
	return r.summarize(jobs)
}

func (r *rotation) hasPassed(j job) bool {
	last := r.ledger.results[j.key()]
	return last.Commit == r.commit && last.FailedSeed == 0
}

// inTurn breaks ties by a hash, so that a first run spreads over all packages.
func (r *rotation) inTurn(jobs []job) []job {
	return slices.SortedFunc(slices.Values(jobs), func(a, b job) int {
		ofA, ofB := r.ledger.results[a.key()], r.ledger.results[b.key()]
		return cmp.Or(
			cmp.Compare(ofB.FailedSeed, ofA.FailedSeed),
			ofA.Passed.Compare(ofB.Passed),
			cmp.Compare(crc32.ChecksumIEEE([]byte(a.name)), crc32.ChecksumIEEE([]byte(b.name))),
		)
	})
}

// runJob returns an error only if the rotation cannot go on.
func (r *rotation) runJob(ctx context.Context, j job, deadline time.Time, mustFinish bool) error {
	last := r.ledger.results[j.key()]
	seed := cmp.Or(last.FailedSeed, 1+rand.Uint32N(math.MaxInt32))
	command := strings.ReplaceAll(j.command, seedWord, strconv.Itoa(int(seed)))
	limited, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	start := time.Now()
	output, err := r.execute(limited, command)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	took := time.Since(start)
	err = cmp.Or(limited.Err(), err)
	if err == nil && skipLine.MatchString(output) {
		err = errors.New("a test was skipped")
	}
	switch {
	case err == nil:
		r.passed++
		last = result{Commit: r.commit, Passed: time.Now(), Duration: took}
		fmt.Fprintf(r.out, "pass %5.0f s  %s\n%s", took.Seconds(), j.name, strings.Join(goalLine.FindAllString(output, -1), ""))
	case errors.Is(err, context.DeadlineExceeded) && !mustFinish && !strings.Contains(output, "--- FAIL"):
		last.Duration = max(last.Duration, took)
		fmt.Fprintf(r.out, "stop %5.0f s  %s: the time is up\n", took.Seconds(), j.name)
	default:
		r.failed++
		last.FailedSeed = seed
		fmt.Fprintf(r.out, "%sFAIL %5.0f s  %s: %v\n\t%s\n", output, took.Seconds(), j.name, err, command)
	}
	return r.ledger.record(j, last)
}

func (r *rotation) summarize(jobs []job) error {
	waiting := slices.DeleteFunc(slices.Clone(jobs), r.hasPassed)
	fmt.Fprintf(r.out, "%d jobs passed, %d failed; %d of %d have yet to pass at %s\n", r.passed, r.failed, len(waiting), len(jobs), r.commit)
	for _, j := range waiting {
		if r.ledger.results[j.key()].FailedSeed != 0 {
			return fmt.Errorf("%s fails", j.name)
		}
	}
	return nil
}

// execute runs a shell command in a process group of its own, and leaves nothing of the group behind.
func execute(ctx context.Context, script string) (string, error) {
	command := exec.CommandContext(ctx, "sh", "-c", script)
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	command.Cancel = func() error { return syscall.Kill(-command.Process.Pid, syscall.SIGINT) }
	command.WaitDelay = stopTimeout
	output, err := command.CombinedOutput()
	if command.Process != nil {
		_ = syscall.Kill(-command.Process.Pid, syscall.SIGKILL) // fails if all have ended
	}
	return string(output), err
}
