package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
)

const (
	module           = "github.com/atoll-mesh/atoll/"
	progressInterval = 10 * time.Second
	slowestListed    = 5
)

// event is a line of go test -json.
type event struct {
	Time                          time.Time
	Action, Package, Test, Output string
	Elapsed                       float64
}

type reporter struct {
	out          io.Writer
	pending      map[string][]event // by package, the output of all that has not passed
	tests        map[string]int     // by result
	packages     []event
	cached       int
	lastProgress time.Time
}

func report(out io.Writer, events io.Reader) error {
	r := reporter{out: out, pending: map[string][]event{}, tests: map[string]int{}}
	lines := bufio.NewScanner(events)
	lines.Buffer(nil, 16<<20)
	for lines.Scan() {
		var e event
		if json.Unmarshal(lines.Bytes(), &e) != nil {
			fmt.Fprintln(out, lines.Text())
			continue
		}
		r.handle(e)
	}
	r.printSummary()
	return lines.Err()
}

func (r *reporter) handle(e event) {
	switch e.Action {
	case "build-output":
		fmt.Fprint(r.out, e.Output)
	case "output":
		r.pending[e.Package] = append(r.pending[e.Package], e)
	case "pass", "skip", "fail":
		if e.Test != "" {
			r.endTest(e)
		} else if e.Action != "skip" {
			r.endPackage(e)
		}
		r.printProgress(e.Time)
	}
}

func (r *reporter) endTest(e event) {
	if !strings.Contains(e.Test, "/") {
		r.tests[e.Action]++
	}
	if e.Action != "fail" {
		r.pending[e.Package] = slices.DeleteFunc(r.pending[e.Package], func(line event) bool { return line.Test == e.Test })
	}
}

func (r *reporter) endPackage(e event) {
	r.packages = append(r.packages, e)
	for _, line := range r.pending[e.Package] {
		if e.Action == "fail" && !strings.HasPrefix(line.Output, "=== ") {
			fmt.Fprint(r.out, line.Output)
		}
		if strings.Contains(line.Output, "\t(cached)") {
			r.cached++
		}
	}
	delete(r.pending, e.Package)
}

func (r *reporter) printProgress(now time.Time) {
	r.lastProgress = cmp.Or(r.lastProgress, now)
	if now.Sub(r.lastProgress) >= progressInterval {
		r.lastProgress = now
		fmt.Fprintln(r.out, "...", r.count())
	}
}

func (r *reporter) count() string {
	return fmt.Sprintf("%d tests passed, %d failed, %d skipped; %d packages, %d of them cached",
		r.tests["pass"], r.tests["fail"], r.tests["skip"], len(r.packages), r.cached)
}

func (r *reporter) printSummary() {
	fmt.Fprintln(r.out, r.count())
	slices.SortStableFunc(r.packages, func(a, b event) int { return cmp.Compare(b.Elapsed, a.Elapsed) })
	for i, p := range r.packages {
		name := strings.TrimPrefix(p.Package, module)
		if p.Action == "fail" {
			fmt.Fprintf(r.out, "FAIL %5.0f s  %s\n", p.Elapsed, name)
		} else if i < slowestListed && p.Elapsed >= 1 {
			fmt.Fprintf(r.out, "slow %5.0f s  %s\n", p.Elapsed, name)
		}
	}
}
