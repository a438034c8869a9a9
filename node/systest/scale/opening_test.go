//go:build long

package scale

import (
	"fmt"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// Each node opens its first room. The time includes the client's own round trips.
func TestScaleOpening(t *testing.T) {
	for _, nodes := range []int{10, 50} {
		runGlobe(t, nodes, func(g *globe) {
			var slowest time.Duration
			for i := range nodes {
				began := time.Now()
				g.join(i, participant.Config{Room: fmt.Sprint("room", i), SignallingOnly: true})
				slowest = max(slowest, time.Since(began))
			}
			what := fmt.Sprintf("%d idle nodes: ms to open a room beyond the worst RTT of %v", nodes, globeWorstRTT)
			tier.AtMost(what, float64((slowest - globeWorstRTT).Milliseconds()), 50, 50).Report(g.T)
		})
	}
}
