// Command suite selects and runs the tests of a tier. The Makefile calls it from the repository's root.
//
//	suite test ARGS      go test ARGS, with progress, the output of failures only, a count and the slowest packages
//	suite quick ARGS     the same for the packages that differ from main, and for the architecture
//	suite sim ARGS       the same for the tests that begin with tier.Sim
//	suite long PART      a part of make long, until its time is up
//	suite rotation PART  all of a part that has not yet passed at this commit
//	suite status         the commit at which each test of make long last passed
//
// A part consists of jobs. A job is a slow test, the short tests of a package, or a file of browser tests. Jobs that failed run first, and
// then those that have waited longest. Each gets a fresh seed, and runs at most once unless its part exists to play seeds. A job that
// the end of the part interrupts keeps its place, and fails only if it had the whole time. A ledger keeps the results between runs.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"
)

var (
	baseFlag   = flag.String("base", "", "quick: the `commit` to compare with, instead of main")
	budgetFlag = flag.Duration("time", 20*time.Minute, "long: the time for the part; rotation: for each job")
	ledgerFlag = flag.String("ledger", "", "the `file` with the results of make long")
	commitFlag = flag.String("commit", "unknown", "what the ledger calls the code under test")
)

func main() {
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "suite:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string) error {
	switch {
	case len(args) > 0 && args[0] == "test":
		return goTest(ctx, args[1:])
	case len(args) > 0 && args[0] == "quick":
		return testChanged(ctx, *baseFlag, args[1:])
	case len(args) > 0 && args[0] == "sim":
		return testSimulations(ctx, args[1:])
	}
	parts, err := findParts(os.DirFS("."))
	if err != nil {
		return err
	}
	results, err := openLedger(*ledgerFlag)
	if err != nil {
		return err
	}
	r := rotation{out: os.Stdout, ledger: results, commit: *commitFlag, budget: *budgetFlag, execute: execute}
	switch {
	case len(args) == 1 && args[0] == "status":
		results.print(os.Stdout, parts)
		return nil
	case len(args) != 2 || parts[args[1]] == nil:
	case args[0] == "long":
		return r.runPart(ctx, parts[args[1]], args[1] == seedsPart)
	case args[0] == "rotation":
		return r.complete(ctx, parts[args[1]])
	}
	return errors.New("unknown command or part; see go doc ./tools/suite")
}
