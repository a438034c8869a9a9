package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/tools/change"
)

func goTest(ctx context.Context, args []string, env ...string) error {
	command := exec.CommandContext(ctx, "go", append([]string{"test", "-json"}, args...)...)
	command.Env = append(command.Environ(), env...)
	command.Stderr = os.Stderr
	events, err := command.StdoutPipe()
	if err != nil {
		return err
	}
	if err := command.Start(); err != nil {
		return fmt.Errorf("start go test: %w", err)
	}
	err = report(os.Stdout, events)
	return errors.Join(err, command.Wait())
}

func testChanged(ctx context.Context, base string, args []string) error {
	changed, err := change.Since(ctx, base)
	if err != nil {
		return err
	}
	tests, err := findTests(os.DirFS("."))
	if err != nil {
		return err
	}
	return goTest(ctx, append(args, packagesOf(slices.Collect(maps.Keys(changed)), tests)...))
}

// packagesOf returns the root package, and for each file the nearest folder with tests of make test.
func packagesOf(files []string, tests []test) []string {
	packages := []string{"./."}
	for _, file := range files {
		if file == "go.mod" {
			return []string{"./..."}
		}
		dir := path.Dir(file)
		for dir != "." && !slices.ContainsFunc(tests, func(t test) bool { return t.dir == dir && (t.tag == "" || t.tag == "page") }) {
			dir = path.Dir(dir)
		}
		packages = append(packages, "./"+dir)
	}
	slices.Sort(packages)
	return slices.Compact(packages)
}

func testSimulations(ctx context.Context, args []string) error {
	selection, err := selectSimulations(os.DirFS("."))
	if err != nil {
		return err
	}
	return goTest(ctx, append(args, selection...), "ATOLL_SIM=1")
}

// selectSimulations returns arguments of go test. The packages with the most simulations start first, so that no core idles at the end.
func selectSimulations(tree fs.FS) ([]string, error) {
	tests, err := findTests(tree)
	if err != nil {
		return nil, err
	}
	var names []string
	counts := map[string]int{}
	for _, t := range tests {
		if t.isSimulation {
			names = append(names, t.name)
			counts["./"+t.dir]++
		}
	}
	packages := slices.Sorted(maps.Keys(counts))
	slices.SortStableFunc(packages, func(a, b string) int { return counts[b] - counts[a] })
	return append([]string{"-run", exactly(names...)}, packages...), nil
}

func exactly(names ...string) string { return "^(" + strings.Join(names, "|") + ")$" }
