//go:build long

package link

import (
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/simnet"
)

// The node with the lowest name dials all its links itself, here over round trips of 150 ms.
func TestScaleLinking(t *testing.T) {
	simulate(t, 200, func(t *testing.T, r *rig) {
		r.net.SetDefault(simnet.Link{Delay: 75 * time.Millisecond})
		first, others := r.nodes[0], r.nodes[1:]
		first.setPeers(false, others...)
		for _, n := range others {
			n.setPeers(false, first)
		}
		took := within(t, 3*time.Second, "all media connections", func() bool {
			time.Sleep(100 * time.Millisecond)
			return !slices.ContainsFunc(first.e.Peers(), func(r Report) bool { return !r.Media })
		})
		t.Logf("figure: %d links after %v", len(others), took)
	})
}
