//go:build load

package bench_test

import (
	"context"
	"fmt"
	"os"
	"testing"

	"github.com/atoll-mesh/atoll/tools/load/bench"
	"github.com/atoll-mesh/atoll/tools/load/plain"
)

// TestMain lets this binary be the control server and the rush, as the command load is for its own benchmark.
func TestMain(m *testing.M) {
	var err error
	switch {
	case len(os.Args) >= 2 && os.Args[1] == "plain":
		err = plain.Serve(context.Background(), "127.0.0.1:0", len(os.Args) > 2, os.Stdout)
	case len(os.Args) >= 2 && os.Args[1] == "rush":
		err = bench.RunRush(context.Background(), os.Args[2:], os.Stdout)
	default:
		os.Exit(m.Run())
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// program is the node to test, which make build made; ATOLL_BINARY names another.
func program() string {
	if path := os.Getenv("ATOLL_BINARY"); path != "" {
		return path
	}
	return "../../../bin/atoll"
}
