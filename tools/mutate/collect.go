package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/tools/change"
)

// collect returns the mutants of packages and files. With a base or without a target, it keeps only those in added lines.
func collect(ctx context.Context, targets []string, base string) (mutants []mutant, err error) {
	var changed change.Lines
	if len(targets) == 0 || base != "" {
		if changed, err = change.Since(ctx, base); err != nil {
			return nil, err
		}
	}
	if len(targets) == 0 {
		targets = []string{"./..."}
	}
	var files []string
	for _, target := range targets {
		listed, err := listFiles(ctx, target)
		if err != nil {
			return nil, err
		}
		files = append(files, listed...)
	}
	slices.Sort(files)
	for _, file := range slices.Compact(files) {
		s, err := parse(file)
		if err != nil {
			return nil, err
		}
		mutants = append(mutants, s.mutants...)
	}
	return slices.DeleteFunc(mutants, func(m mutant) bool { return changed != nil && !changed.Added(m.source.path, m.line) }), nil
}

// listFiles returns the source files that a target compiles on this machine.
func listFiles(ctx context.Context, target string) (files []string, err error) {
	if !filepath.IsAbs(target) {
		target = "./" + filepath.Clean(target)
	}
	list := exec.CommandContext(ctx, "go", "list", "-find", "-f", `{{range .GoFiles}}{{$.Dir}}/{{println .}}{{end}}`, target)
	list.Stderr = os.Stderr
	out, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("list %s: %w", target, err)
	}
	root, err := os.Getwd()
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(out)) {
		files = append(files, strings.TrimPrefix(strings.TrimSpace(line), root+"/"))
	}
	return files, nil
}
