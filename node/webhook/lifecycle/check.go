package lifecycle

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/webhook/event"
)

const (
	// settleTime lets a join that is under way at another node finish.
	settleTime = time.Second
	// confirmDelay is the pause between two questions about a subject.
	confirmDelay = 2 * time.Second
	// maxFailures is how many questions a live peer may fail before it counts as serving nobody.
	maxFailures = 30
)

// check is a session or meeting that this node reports as ended unless some node serves it.
type check struct {
	data     event.Data
	due      time.Time
	missed   bool // the last question found nobody
	failures int

	// These are set for a meeting of this node, and not for a peer's lease.
	vacated time.Time
	company []identity.Name
}

func (c *check) isOwn() bool { return !c.vacated.IsZero() }

// Poll is the result of asking the peers about subjects.
type Poll struct {
	Subjects []string
	Served   map[string]bool // by at least one peer
	Awaited  map[string]bool // at a peer
	Answered []identity.Name
	Failed   bool // a live peer gave no answer
	// Final says that this node stops, so it cannot ask again.
	Final bool
}

// Due returns at most limit subjects to ask the peers about. With final these are all vacated meetings of this node.
func (t *Tracker) Due(now time.Time, limit int, final bool) (subjects []string) {
	for id, c := range t.checks {
		if len(subjects) < limit && (final && c.isOwn() || !final && !now.Before(c.due)) {
			subjects = append(subjects, id)
		}
	}
	return subjects
}

// Whereabouts returns the room of a subject that is due, and the nodes that must be asked besides its holders.
func (t *Tracker) Whereabouts(subject string) (room string, company []identity.Name) {
	c := t.checks[subject]
	return c.data.Room, c.company
}

// Resolve takes the peers' answers and returns the events to report, departures first.
func (t *Tracker) Resolve(now time.Time, p Poll) []event.Event {
	var left, closed []event.Event
	for _, id := range p.Subjects {
		c := t.checks[id]
		if c == nil || !p.Final && now.Before(c.due) { // it was renewed during the poll
			continue
		}
		served := p.Served[id] || t.Serves(id)
		if !served && !c.isOver(now, p, p.Awaited[id] || t.awaited[id]) {
			if p.Final {
				delete(t.checks, id) // the witness decides
			}
			continue
		}
		delete(t.checks, id)
		at := now
		if c.isOwn() {
			at = c.vacated
		}
		if c.isOwn() && !served { // otherwise another node may have given the same witness this lease
			t.send(Lease{Data: c.data, Ended: true})
		}
		switch {
		case served:
		case c.data.Session == "":
			closed = append(closed, event.New(event.RoomClosed, id, at, c.data))
		default:
			c.data.Reason = ReasonLost
			left = append(left, event.New(event.ParticipantLeft, id, at, c.data))
			t.checkMeeting(now, c.data)
		}
	}
	return append(left, closed...)
}

// checkMeeting checks the meeting of a lost participant. Its lease may be missing, because a node takes none for a
// meeting that it has just vacated itself.
func (t *Tracker) checkMeeting(now time.Time, d event.Data) {
	if d.Meeting != "" && t.checks[d.Meeting] == nil {
		t.checks[d.Meeting] = &check{data: event.Data{Room: d.Room, Meeting: d.Meeting}, due: now}
	}
}

// isOver takes a poll that has not found the subject, and schedules the next one if this one does not settle it.
func (c *check) isOver(now time.Time, p Poll, awaited bool) bool {
	switch {
	case slices.ContainsFunc(c.company, func(node identity.Name) bool { return !slices.Contains(p.Answered, node) }):
		c.company = nil
		c.missed = false
		c.due = now.Add(leaseTime)
		c.vacated = time.Time{} // from now on it is like the lease of that node
		return false
	case awaited:
		c.missed = false
	case p.Final:
		return true
	case p.Failed && c.failures < maxFailures:
		c.failures++
	case c.missed:
		return true
	default:
		c.missed = true
	}
	c.due = now.Add(confirmDelay)
	return false
}
