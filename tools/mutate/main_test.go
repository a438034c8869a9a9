package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestSurvivorsAreListed(t *testing.T) {
	var out strings.Builder
	if err := run(t.Context(), &out, options{targets: []string{"testdata/gate", "testdata/untested/untested.go"}, tests: "^Test"}); err != nil {
		t.Fatal(err)
	}
	const want = `testdata/gate: TestBroken fails without a mutant and is left out
testdata/gate/gate.go:16: not reached: always false: banned
testdata/gate/gate.go:18: survived: removed: g.refused++
testdata/gate/gate.go:29: not reached: removed: g.inside = n
testdata/untested/untested.go:3: not reached: negated: n == 0
the tests catch 7 of 11 mutants
`
	if diff := cmp.Diff(want, out.String()); diff != "" {
		t.Error(diff)
	}
}

func TestSeedFixesTheSample(t *testing.T) {
	all, err := collect(t.Context(), []string{"testdata/gate"}, "")
	if err != nil {
		t.Fatal(err)
	}
	first, again, other := sample(all, 4, 1), sample(all, 4, 1), sample(all, 4, 2)
	if len(first) != 4 || !slices.Equal(first, again) || slices.Equal(first, other) {
		t.Errorf("seed 1 draws %v and %v, seed 2 %v", first, again, other)
	}
}
