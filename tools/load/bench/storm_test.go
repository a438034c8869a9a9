//go:build load

package bench_test

import (
	"os"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/load/bench"
)

// Two hundred join within two seconds while a meeting goes on at the same node.
func TestStormOfJoins(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	w, err := bench.Storm{
		Programs: bench.Programs{Node: program()}, Rush: []string{self, "rush"}, People: 200, Within: 2 * time.Second, Calm: 4 * time.Second, Out: t.Output(),
	}.Run(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if err := w.Verdict().Err(); err != nil || len(w.Each) != 200 {
		t.Errorf("%d of 200 have joined: %v", len(w.Each), err)
	}
	if w.Busy.CPU >= w.Stormy.CPU {
		t.Errorf("the node spent %v while they joined, %v while they joined elsewhere", w.Stormy.CPU, w.Busy.CPU)
	}
}
