package conference

import (
	"time"

	"github.com/atoll-mesh/atoll/node/internal/shed"
)

const (
	// shedInterval is below tick, so that no tick skips it.
	shedInterval = tick - flowTick/2
	// repairVersion is the first wire version whose carrier retransmits.
	repairVersion = 5
)

// shed fits what the room sends to each node into its share of the link.
func (x *exchange) shed(now time.Time) {
	for node, r := range x.relays {
		if now.Sub(r.allocated) < shedInterval {
			continue
		}
		r.allocated = now
		var steps []shed.Step
		next, share := r.nextHop(), x.room
		if next != node {
			share += " " + string(node) // the room may send to the transit node too
		}
		if budget, limited := x.mesh.Budget(next); limited {
			steps = x.sfu.Demand(now, r.media)
			x.mesh.Allocate(now, next, budget, share, steps)
		}
		x.cast.applySFU(now, x.sfu.Grant(now, r.media, steps))
	}
}
