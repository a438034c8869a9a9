package route

import (
	"cmp"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

const (
	repairedLoss = 60                   // permille; costs nothing, because the carrier repairs it
	cleanLoss    = 40                   // permille up to which an avoided link counts as recovered
	lossPenalty  = 3 * time.Millisecond // for each permille above repairedLoss
)

// quality describes a link, or two in a row.
type quality struct {
	delay time.Duration // one way, without queuing delay
	loss  int           // permille
}

func (q quality) plus(o quality) quality { return quality{q.delay + o.delay, q.loss + o.loss} }

func (q quality) cost() time.Duration {
	return q.delay + time.Duration(max(q.loss-repairedLoss, 0))*lossPenalty
}

// baseRTT falls back to the smoothed RTT for nodes that announce no minimum.
func (l Link) baseRTT() time.Duration { return cmp.Or(l.MinRTT, l.RTT) }

// link returns one node's measurement of its link to another.
func (t *Table) link(from, to identity.Name) Link {
	if own := t.own[to]; from == t.self && own != nil {
		return own.Link
	}
	return t.rowsOf(from)[to]
}

// quality uses the higher loss of the two directions, because a node measures only outgoing loss.
func (t *Table) quality(from, to identity.Name) quality {
	l := t.link(from, to)
	return quality{l.baseRTT()/2 + hopCost, int(max(l.Loss, t.link(to, from).Loss))}
}

// through returns the quality of the two links between this node and a target.
func (t *Table) through(via, target identity.Name) quality {
	return t.quality(t.self, via).plus(t.quality(via, target))
}
