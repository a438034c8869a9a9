package conference

import (
	"errors"
	"fmt"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
)

// claim says how far a participant's client has confirmed that this node serves it. Two nodes can end up with a copy of one session: after a
// hand-over without an answer, or when a node that is cut off revives a record. The higher epoch stays, so epochs follow the client:
// a copy gains little by being adopted, and more when its client shows up.
type claim int

const (
	claimSettled   claim = iota // its client has been here; each resumption raises the epoch
	claimArrived                // it was handed over
	claimContested              // another node may have adopted it too; its resumption raises the epoch
	claimRevived                // from a record; the epoch jumps at the client's first stanza, as a resumption may have been answered into the void
)

// resumeStep outranks a copy that another node has adopted from the same epoch.
const resumeStep = 2

func (k claim) disputed() bool { return k == claimContested || k == claimRevived }

// firstEpoch returns the epoch in which an arrival is served until its client shows up.
func (c *Conference) firstEpoch(a Arrival) (room.Epoch, claim) {
	v := a.Participant
	switch {
	case a.TakenBack:
		return v.Epoch - 1, claimContested
	case a.AfterCrash && v.Epoch > session.JumpEpoch:
		recorded := v.Epoch - session.JumpEpoch
		if r := c.remotes[v.Endpoint]; r != nil {
			recorded = max(recorded, r.occupant.Epoch)
		}
		return recorded + 1, claimRevived
	case v.Contested:
		return v.Epoch, claimContested
	}
	return v.Epoch, claimArrived
}

// confirmByResumption is called when the client of p has resumed its stream here.
func (c *Conference) confirmByResumption(now time.Time, p *participant) {
	switch p.claim {
	case claimArrived:
		p.claim = claimSettled
	case claimSettled, claimContested:
		c.raiseEpoch(now, p, resumeStep)
	case claimRevived:
	}
}

// confirmByStanza is called for each stanza of a client.
func (c *Conference) confirmByStanza(now time.Time, jid string) {
	if p := c.byJID[jid]; p != nil && p.claim == claimRevived {
		c.raiseEpoch(now, p, session.JumpEpoch)
	}
}

func (c *Conference) raiseEpoch(now time.Time, p *participant, by room.Epoch) {
	p.epoch, p.claim = p.epoch+by, claimSettled
	c.publish(now, p)
	c.pushRecords(now, p)
}

// checkEpoch refuses an arrival that is a stale copy.
func (c *Conference) checkEpoch(a Arrival) error {
	v, r := a.Participant, c.remotes[a.Participant.Endpoint]
	switch {
	case a.TakenBack:
		if m, in := c.replica.Occupant(v.Endpoint); in && m.Node != c.self || c.replica.Departed(v.Endpoint) {
			return errors.New("it has gone on at another node")
		}
	case r == nil:
	case a.From != "" && (r.node != a.From || v.Epoch != r.occupant.Epoch+1):
		return fmt.Errorf("%s gives away epoch %d, but %s serves it in epoch %d", a.From, v.Epoch, r.node, r.occupant.Epoch)
	case v.Epoch <= r.occupant.Epoch || c.movedSince(a, r):
		return fmt.Errorf("epoch %d is stale: %s serves it in epoch %d", v.Epoch, r.node, r.occupant.Epoch)
	}
	return nil
}

// movedSince reports whether a dead node's record is from before its participant moved to a node that still serves it. The jump of the
// epoch would let that record evict the live session.
func (c *Conference) movedSince(a Arrival, r *remote) bool {
	v := a.Participant
	return a.AfterCrash && v.Occupancy.Node != "" && v.Occupancy.Node != string(r.node) &&
		v.Epoch < r.occupant.Epoch+session.JumpEpoch && c.contact.unserved(v.Endpoint, r.node).IsZero()
}
