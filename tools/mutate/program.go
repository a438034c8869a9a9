package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A test hangs if it takes minTimeout plus maxSlowdown times as long as without a mutant.
const (
	minTimeout   = 2 * time.Second
	maxSlowdown  = 5
	traceTimeout = 10 * time.Minute
)

// program is the test binary of the package in dir, built in the directory work.
type program struct{ dir, work string }

type test struct {
	name     string
	duration time.Duration
}

func (p program) path() string { return filepath.Join(p.work, "package.test") }

func (p program) build(ctx context.Context, mutants []mutant) error {
	copies := map[string]string{}
	for path, text := range instrument(mutants) {
		copies[path] = filepath.Join(p.work, filepath.Base(path))
		if err := os.WriteFile(copies[path], []byte(text), 0o600); err != nil {
			return err
		}
	}
	config, err := json.Marshal(map[string]any{"Replace": copies})
	if err != nil {
		return err
	}
	overlay := filepath.Join(p.work, "overlay.json")
	if err := os.WriteFile(overlay, config, 0o600); err != nil {
		return err
	}
	out, err := exec.CommandContext(ctx, "go", "test", "-c", "-vet=off", "-ldflags=-s", "-overlay", overlay, "-o", p.path(), "./"+p.dir).CombinedOutput()
	if err != nil {
		return fmt.Errorf("compile the mutants: %w\n%s", err, out)
	}
	return nil
}

// trace runs each test without a mutant, and returns the passing tests that reach each mutant.
func (p program) trace(ctx context.Context, out io.Writer, pattern string) (map[int][]test, error) {
	names, err := p.command(ctx, "-test.list", pattern).Output()
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // a package without tests has no binary
		return nil, fmt.Errorf("list the tests: %w", err)
	}
	reaching := map[int][]test{}
	trace := filepath.Join(p.work, "trace")
	for name := range strings.FieldsSeq(string(names)) {
		if err := cmp.Or(ctx.Err(), os.WriteFile(trace, nil, 0o600)); err != nil {
			return nil, err
		}
		start := time.Now()
		if !p.passes(ctx, name, traceTimeout, "MUTANT_TRACE="+trace) {
			fmt.Fprintf(out, "%s: %s fails without a mutant and is left out\n", p.dir, name)
			continue
		}
		passed := test{name, time.Since(start)}
		reached, err := os.ReadFile(trace)
		if err != nil {
			return nil, err
		}
		for field := range strings.FieldsSeq(string(reached)) {
			id, _ := strconv.Atoi(field)
			reaching[id] = append(reaching[id], passed)
		}
	}
	return reaching, nil
}

func (p program) catches(ctx context.Context, id int, tests []test) bool {
	slices.SortFunc(tests, func(a, b test) int { return cmp.Compare(a.duration, b.duration) })
	return slices.ContainsFunc(tests, func(t test) bool {
		return !p.passes(ctx, t.name, minTimeout+maxSlowdown*t.duration, "MUTANT="+strconv.Itoa(id))
	})
}

func (p program) passes(ctx context.Context, name string, timeout time.Duration, variable string) bool {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	command := p.command(ctx, "-test.failfast", "-test.run", "^"+name+"$")
	command.Env = append(command.Environ(), variable, "TMPDIR="+p.work, "RAPID_NOFAILFILE=true", "RAPID_SHRINKTIME=0s")
	return command.Run() == nil
}

func (p program) command(ctx context.Context, args ...string) *exec.Cmd {
	command := exec.CommandContext(ctx, p.path(), args...)
	command.Dir = p.dir
	return command
}
