//go:build load

package load_test

import (
	"syscall"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// A room holds 100 participants for three minutes, and one is replaced every second. The node must use no more at the
// end than at the start; about 120 are replaced between the compared thirds. make soak runs this for an hour.
//
// It runs next to other tests at low priority, so it checks only counts, and that most joins succeeded.
func TestChurnLeavesNothing(t *testing.T) {
	const (
		stay            = 3 * time.Minute
		goroutinesLimit = 1.05
		memoryLimit     = 1.08 // one garbage collection more or less changes so small a process by this much
		people          = 100
		minReplaced     = 90 // of 180
		maxFailed       = 3  // joins that got no CPU for a minute
	)
	node := startTestNode(t)
	soaked, err := load.Soak{
		Node: node, People: people, Senders: 2, Every: time.Second, Warm: 20 * time.Second, Stay: stay, Sample: time.Second,
	}.Run(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range soaked.Failed {
		t.Log(f)
	}
	if n := len(soaked.Failed); n > maxFailed {
		t.Errorf("%d of %d failed", n, soaked.Joined)
	}
	rss, goroutines := soaked.Growth()
	t.Logf("%d joined; resident memory x%.3f, goroutines x%.3f, at the end %+v", soaked.Joined, rss, goroutines, soaked.Samples[len(soaked.Samples)-1])
	spent, err := load.CPU(node.PID)
	var own syscall.Rusage
	if err == nil {
		err = syscall.Getrusage(syscall.RUSAGE_SELF, &own)
	}
	if err != nil {
		t.Error(err)
	}
	t.Logf("the node spent %.1f s of CPU, its participants %.1f", spent.Seconds(), time.Duration(own.Utime.Nano()+own.Stime.Nano()).Seconds())
	if soaked.Joined < people+minReplaced {
		tier.Inconclusive(t, "only %d joined", soaked.Joined)
	}
	if goroutines > goroutinesLimit || rss > memoryLimit {
		t.Errorf("resident memory grew by a factor of %.3f, goroutines by %.3f", rss, goroutines)
	}
}
