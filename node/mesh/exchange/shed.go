package exchange

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/sfu/shed"
)

// Shed fits what the room sends to each node into its share of the link.
func (x *Exchange) Shed(now time.Time) {
	for _, r := range x.relays {
		if now.Before(r.allocateAt) {
			continue
		}
		r.allocateAt = part.NextTick(now)
		x.room.Effects.ApplySFU(now, x.room.SFU.Grant(now, r.media, x.allocate(now, r)))
	}
}

// allocate returns the room's steps for a node, or none if this node is not overloaded and no link on the way is congested.
func (x *Exchange) allocate(now time.Time, r *relay) []shed.Step {
	next, share := r.nextHop(), x.room.JID
	budget, firstLimited := x.datagrams.Budget(next)
	secondLimited := false
	if next != r.node {
		share += " " + string(r.node) // the room may send to the transit node too
		secondLimited = x.datagrams.LimitedVia(now, next, r.node)
	}
	if !firstLimited && !secondLimited && !x.room.SFU.ShedsVideo() {
		return nil
	}
	steps, denied := x.room.SFU.SplitShed(x.room.SFU.Demand(now, r.media))
	if secondLimited { // steps that the second link sheds take no share of the first
		x.datagrams.AllocateVia(now, next, r.node, x.room.JID, steps)
		denied = append(denied, slices.DeleteFunc(slices.Clone(steps), func(s shed.Step) bool { return s.Granted })...)
		steps = slices.DeleteFunc(steps, func(s shed.Step) bool { return !s.Granted })
	}
	if firstLimited {
		x.datagrams.Allocate(now, next, budget, share, steps)
	}
	return append(steps, denied...)
}
