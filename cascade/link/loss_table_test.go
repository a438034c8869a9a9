package link

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/tier"
)

func TestLossTable(t *testing.T) {
	tier.Sim(t)
	for name, c := range map[string]lossCase{
		"0.1%":       {simnet.Link{Delay: 50 * ms, Loss: 0.001}, 9e6, 0.99, 85 * ms},
		"0.5%":       {simnet.Link{Delay: 50 * ms, Loss: 0.005}, 9e6, 0.99, 85 * ms},
		"5%":         {simnet.Link{Delay: 50 * ms, Loss: 0.05}, 9e6, 0.98, 110 * ms},
		"bursts":     {simnet.Link{Delay: 50 * ms, Loss: 0.02, Burst: 3}, 9e6, 0.99, 110 * ms},
		"250ms RTT":  {simnet.Link{Delay: 125 * ms, Loss: 0.02}, 9e6, 0.99, 250 * ms},
		"50 Mbit":    {simnet.Link{Delay: 50 * ms, Loss: 0.01}, 50e6, 0.99, 85 * ms},
		"20ms RTT":   {simnet.Link{Delay: 10 * ms, Loss: 0.02}, 9e6, 0.99, 45 * ms},
		"jitter":     {simnet.Link{Delay: 50 * ms, Jitter: 30 * ms, Loss: 0.02}, 9e6, 0.99, 115 * ms},
		"reordering": {simnet.Link{Delay: 50 * ms, Jitter: 5 * ms, Reorder: true, Loss: 0.02}, 9e6, 0.99, 90 * ms},
	} {
		t.Run(name, func(t *testing.T) { c.runFor(t, tier.Pick(20*time.Second, time.Minute)) })
	}
}
