package testcluster

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/config"
)

// StartOnSockets runs one node outside the simulation, at the addresses in its flags. The function that it returns
// stops the node, and fails the test if the node does not stop cleanly within stopTimeout.
//
// The node does not shed, because other tests may starve it at any time. Overload is tested in virtual time and by the benchmark.
func StartOnSockets[N Node](t *testing.T, start func(config.Config, *slog.Logger) (N, error), stopTimeout time.Duration, flags ...string) (n N, stop func()) {
	t.Helper()
	cfg, err := config.Load(flags, []string{"ATOLL_SHEDDING=off"})
	if err != nil {
		t.Fatal(err)
	}
	if n, err = start(cfg, slog.New(slog.DiscardHandler)); err != nil {
		t.Fatal(err)
	}
	return n, func() {
		ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
		defer cancel()
		if err := n.Stop(ctx); err != nil {
			t.Error(err)
		}
	}
}
