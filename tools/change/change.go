// Package change asks git what the working tree has changed since a commit. Untracked files count, and paths are relative to the
// current directory.
package change

import (
	"context"
	"fmt"
	"math"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Lines holds, for each added, changed or deleted file, the ranges of its added lines.
type Lines map[string][]span

type span struct{ first, last int }

// Added reports whether a line of a file is new.
func (l Lines) Added(file string, line int) bool {
	return slices.ContainsFunc(l[file], func(s span) bool { return s.first <= line && line <= s.last })
}

var hunkHeader = regexp.MustCompile(`^@@ \S+ \+(\d+)(?:,(\d+))? @@`)

// Since compares the working tree with the commit at which it left base. An empty base is origin/main, or main if there is no such remote.
func Since(ctx context.Context, base string) (Lines, error) {
	fork, err := forkPoint(ctx, base)
	if err != nil {
		return nil, err
	}
	changed, err := git(ctx, "diff", "--relative", "--name-only", "--no-renames", fork)
	if err != nil {
		return nil, err
	}
	patch, err := git(ctx, "diff", "--relative", "--unified=0", "--find-renames", "--no-color", "--no-ext-diff", "--dst-prefix=b/", fork)
	if err != nil {
		return nil, err
	}
	untracked, err := git(ctx, "ls-files", "--others", "--exclude-standard")
	if err != nil {
		return nil, err
	}
	lines := Lines{}
	for _, file := range changed {
		lines[file] = nil
	}
	for _, file := range untracked {
		lines[file] = []span{{1, math.MaxInt}}
	}
	lines.addHunks(patch)
	return lines, nil
}

func (l Lines) addHunks(patch []string) {
	var file string
	for _, line := range patch {
		if name, ok := strings.CutPrefix(line, "+++ b/"); ok {
			file = strings.TrimSuffix(name, "\t")
		}
		hunk := hunkHeader.FindStringSubmatch(line)
		if hunk == nil || hunk[2] == "0" {
			continue
		}
		first, _ := strconv.Atoi(hunk[1])
		count, _ := strconv.Atoi(hunk[2]) // git omits a count of 1
		l[file] = append(l[file], span{first, first + max(count, 1) - 1})
	}
}

func forkPoint(ctx context.Context, base string) (string, error) {
	if base == "" {
		if fork, err := forkPoint(ctx, "origin/main"); err == nil {
			return fork, nil
		}
		base = "main"
	}
	out, err := git(ctx, "merge-base", "HEAD", base)
	return strings.Join(out, ""), err
}

func git(ctx context.Context, args ...string) ([]string, error) {
	var stderr strings.Builder
	command := exec.CommandContext(ctx, "git", append([]string{"-c", "core.quotePath=false"}, args...)...)
	command.Stderr = &stderr
	out, err := command.Output()
	if err != nil {
		return nil, fmt.Errorf("run git %s: %w: %s", args[0], err, strings.TrimSpace(stderr.String()))
	}
	return strings.FieldsFunc(string(out), func(r rune) bool { return r == '\n' }), nil
}
