// Command mutate breaks Go code in one place at a time, runs the tests of that package, and lists the mutants that they miss.
// Survivors do not change its exit status.
//
//	mutate                             the lines that differ from main
//	mutate ./node/pressure node/data/x.go  whole packages and files
//	mutate -sample 60 ./node/...       a random sample, with a printed seed
//
// A mutant makes a condition always true or always false, drops an operand of && or ||, negates a comparison, or removes a statement.
// Numbers, log calls, locks and checks that only return an error are left alone.
//
// A package is compiled once, with all its mutants behind a switch, and the source files do not change. A first pass notes which test
// reaches which mutant; "always true" is reached only where the condition is false. Each mutant then runs only those tests, the
// fastest first. A test that hangs has caught its mutant.
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
)

type options struct {
	targets   []string
	base      string
	tests     string
	sample    int
	seed      uint64
	reachOnly bool
}

func main() {
	var o options
	flag.StringVar(&o.base, "base", "", "mutate only the lines added since this `commit`")
	flag.StringVar(&o.tests, "run", "^(Test|Fuzz|Example)", "run only the tests that match this `regexp`")
	flag.IntVar(&o.sample, "sample", 0, "draw this many mutants at random")
	flag.Uint64Var(&o.seed, "seed", uint64(rand.Uint32()), "the seed of the sample")
	flag.BoolVar(&o.reachOnly, "reach", false, "only list the mutants that no test reaches")
	flag.Parse()
	o.targets = flag.Args()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, os.Stdout, o); err != nil {
		fmt.Fprintln(os.Stderr, "mutate:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, out io.Writer, o options) error {
	mutants, err := collect(ctx, o.targets, o.base)
	if err != nil {
		return err
	}
	if o.sample > 0 && o.sample < len(mutants) {
		fmt.Fprintf(out, "%d of %d mutants, -seed %d\n", o.sample, len(mutants), o.seed)
		mutants = sample(mutants, o.sample, o.seed)
	}
	packages := map[string][]mutant{}
	for _, m := range mutants {
		dir := filepath.Dir(m.source.path)
		packages[dir] = append(packages[dir], m)
	}
	missed := 0
	for _, dir := range slices.Sorted(maps.Keys(packages)) {
		n, err := judge(ctx, out, dir, packages[dir], o)
		if err != nil {
			return fmt.Errorf("test %s: %w", dir, err)
		}
		missed += n
	}
	verb := "catch"
	if o.reachOnly {
		verb = "reach"
	}
	fmt.Fprintf(out, "the tests %s %d of %d mutants\n", verb, len(mutants)-missed, len(mutants))
	return nil
}

// sample keeps the order of the mutants.
func sample(all []mutant, size int, seed uint64) (drawn []mutant) {
	indices := rand.New(rand.NewPCG(seed, 0)).Perm(len(all))[:size]
	slices.Sort(indices)
	for _, i := range indices {
		drawn = append(drawn, all[i])
	}
	return drawn
}

// judge prints and counts the mutants of one package that its tests miss.
func judge(ctx context.Context, out io.Writer, dir string, mutants []mutant, o options) (missed int, err error) {
	work, err := os.MkdirTemp("", "mutate")
	if err != nil {
		return 0, err
	}
	defer func() { _ = os.RemoveAll(work) }()
	p := program{dir: dir, work: work}
	if err := p.build(ctx, mutants); err != nil {
		return 0, err
	}
	reaching, err := p.trace(ctx, out, o.tests)
	if err != nil {
		return 0, err
	}
	for id, m := range mutants {
		switch {
		case len(reaching[id]) == 0:
			fmt.Fprintln(out, m.report("not reached"))
			missed++
		case !o.reachOnly && !p.catches(ctx, id, reaching[id]):
			fmt.Fprintln(out, m.report("survived"))
			missed++
		}
	}
	return missed, ctx.Err()
}
