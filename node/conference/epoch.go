package conference

import (
	"errors"
	"fmt"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
)

// claim says how far a participant's client has confirmed that this node serves it. Two nodes can end up with a copy of
// one session: after an unacknowledged hand-over, or when a partitioned node revives a record. The higher epoch wins,
// so epochs follow the client: a copy gains little by being adopted, and more when its client connects.
type claim int

const (
	claimSettled   claim = iota // its client has been here; each resumption raises the epoch
	claimArrived                // it was handed over
	claimContested              // another node may have adopted it too; its resumption raises the epoch
	claimRevived                // from a record; the epoch jumps at the client's first stanza, as <resumed/> may never arrive
)

// resumeStep outranks a copy that another node has adopted from the same epoch.
const resumeStep = 2

func (k claim) disputed() bool { return k == claimContested || k == claimRevived }

// confirmByResumption is called when p's client has resumed its stream here.
func (s *sessions) confirmByResumption(now time.Time, p *participant) {
	switch p.claim {
	case claimArrived:
		p.claim = claimSettled
	case claimSettled, claimContested:
		s.raiseEpoch(now, p, resumeStep)
	case claimRevived:
	}
}

// confirmByStanza is called for each stanza of a client.
func (s *sessions) confirmByStanza(now time.Time, jid string) {
	if p := s.roster.byJID[jid]; p != nil && p.claim == claimRevived {
		s.raiseEpoch(now, p, session.JumpEpoch)
	}
}

func (s *sessions) raiseEpoch(now time.Time, p *participant, by room.Epoch) {
	p.epoch, p.claim = p.epoch+by, claimSettled
	s.publish(now, p)
	s.standby.pushRecords(now, p)
}

// initialEpoch returns the epoch in which an arrival is served until its client connects.
func (as *arrivals) initialEpoch(a Arrival) (room.Epoch, claim) {
	state := a.Participant
	switch {
	case a.TakenBack:
		return state.Epoch - 1, claimContested
	case a.AfterCrash && state.Epoch > session.JumpEpoch:
		recorded := state.Epoch - session.JumpEpoch
		if r := as.roster.remote[state.Endpoint]; r != nil {
			recorded = max(recorded, r.occupant.Epoch)
		}
		return recorded + 1, claimRevived
	case state.Contested:
		return state.Epoch, claimContested
	}
	return state.Epoch, claimArrived
}

// checkEpoch refuses an arrival that is a stale copy.
func (as *arrivals) checkEpoch(a Arrival) error {
	state, r := a.Participant, as.roster.remote[a.Participant.Endpoint]
	switch {
	case a.TakenBack:
		if m, present := as.Replica.Occupant(state.Endpoint); present && m.Node != as.Self || as.Replica.Departed(state.Endpoint) {
			return errors.New("the session has continued at another node")
		}
	case r == nil:
	case a.From != "" && (r.node != a.From || state.Epoch != r.occupant.Epoch+1):
		return fmt.Errorf("%s hands over epoch %d, but %s serves it in epoch %d", a.From, state.Epoch, r.node, r.occupant.Epoch)
	case state.Epoch <= r.occupant.Epoch || as.movedSinceRecord(a, r):
		return fmt.Errorf("epoch %d is stale: %s serves it in epoch %d", state.Epoch, r.node, r.occupant.Epoch)
	}
	return nil
}

// movedSinceRecord reports whether a dead node's record predates its participant's move to a node that still serves it.
// The epoch jump would let that record evict the live session.
func (as *arrivals) movedSinceRecord(a Arrival, r *remote) bool {
	state := a.Participant
	return a.AfterCrash && state.Occupancy.Node != "" && state.Occupancy.Node != string(r.node) &&
		state.Epoch < r.occupant.Epoch+session.JumpEpoch && as.roster.unservedSince(state.Endpoint, r.node).IsZero()
}
