//go:build load

package bench_test

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/load/bench"
)

// TestAParticipantHasTwoGoroutines counts them after the handshake. The limits on memory are in make bench.
func TestAParticipantHasTwoGoroutines(t *testing.T) {
	w, err := bench.MemoryBench{Programs: bench.Programs{Node: program()}, People: 20, Settle: 5 * time.Second}.Run(t.Context(), bench.Receiver)
	if err != nil {
		t.Fatal(err)
	}
	if w.Goroutines != 2 {
		t.Errorf("%+v", w)
	}
}
