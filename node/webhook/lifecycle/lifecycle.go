// Package lifecycle decides when a room has opened or closed and when a participant has joined or left. It is an
// engine; each node has one [Tracker].
//
// A node reports the joins and departures of the participants that it serves. A hand-over is neither. The node of the
// first participant reports that the room has opened.
//
// # Checks
//
// A node cannot see that a room has closed: two nodes whose last participants leave at once each still list the other's.
// So when its last participant has gone, a node asks the room's holders whether they serve anybody in that meeting
// ([Tracker.Due], [Tracker.Resolve]). It takes two answers of no, because a participant is at no node for a moment
// during a hand-over. If the meeting had participants at a node that does not answer, or at none, the check waits until
// they can no longer resume. It also waits while guests are in the lobby at any node: they keep the room state, and so
// the meeting's id, for a host who returns.
//
// # Leases
//
// A dead node reports nothing, and may have been the only one to hold a room. So each node gives a peer, its witness, a
// [Lease] for each of its participants and meetings, renews it, and ends it. The witness checks a lease that expires,
// and reports the departure or the closing unless the participant has resumed at another node.
package lifecycle

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/webhook/event"
)

// ReasonLost is the reason for leaving of a participant whose connection or node has failed.
const ReasonLost = "lost"

// Kind says what a conference has observed.
type Kind int

// The kinds of changes.
const (
	Joined     Kind = iota // a participant has joined at this node
	MovedIn                // it has come from another node
	Left                   // it has left from this node
	MovedOut               // it is on its way to another node
	Vanished               // a participant of another node is gone, and that node may be dead
	Renamed                // the meeting has another id: it was merged with another, or restored
	GuestsWait             // in the lobby at this node
	LobbyEmptied
)

// Change is one observation of a conference.
type Change struct {
	Kind Kind
	event.Data
	// Company lists the other nodes with participants in the room. The name "" stands for participants whom no node
	// serves.
	Company []identity.Name
	// Young says that the room state was created in the last minutes. A participant who resumes after the state was
	// lost with its node moves into a new meeting.
	Young bool
}

// meeting is this node's share of a room.
type meeting struct {
	id       string // "" while the room state is unknown
	sessions map[string]bool
}

// Tracker follows the meetings of one node, and those that it witnesses.
type Tracker struct {
	meetings map[string]*meeting   // by room
	served   map[string]event.Data // the local participants and their meetings, by subject
	awaited  map[string]bool       // the meetings with guests in the lobby here
	unsent   map[string]Lease      // by subject
	renewAt  time.Time
	passive  bool
	checks   map[string]*check // by subject
}

// NewTracker returns a tracker without meetings.
func NewTracker() *Tracker {
	return &Tracker{
		meetings: make(map[string]*meeting), served: make(map[string]event.Data), unsent: make(map[string]Lease), checks: make(map[string]*check),
		awaited: make(map[string]bool),
	}
}

// subject returns the id of the session or, without one, of the meeting.
func subject(d event.Data) string {
	if d.Session != "" {
		return d.Session
	}
	return d.Meeting
}

// Serves reports whether a session is at this node, or a meeting has a participant here.
func (t *Tracker) Serves(subject string) bool {
	_, found := t.served[subject]
	return found
}

// IsAwaited reports whether guests at this node wait in the lobby of a meeting.
func (t *Tracker) IsAwaited(subject string) bool { return t.awaited[subject] }

// Apply takes a change and returns the events to report.
func (t *Tracker) Apply(now time.Time, c Change) (events []event.Event) {
	m := t.meetings[c.Room]
	switch c.Kind {
	case Joined, MovedIn:
		isFirst := m == nil
		if isFirst {
			m = &meeting{sessions: make(map[string]bool)}
			t.meetings[c.Room] = m
		}
		if t.rename(now, m, c) && (!isFirst || len(c.Company) == 0 && (c.Kind == Joined || c.Young)) {
			events = append(events, opened(now, c))
		}
		m.sessions[c.Session] = true
		t.serve(c.Data)
		if c.Kind == Joined {
			events = append(events, event.New(event.ParticipantJoined, c.Session, now, c.Data))
		}
	case GuestsWait:
		t.awaited[c.Meeting] = true
	case LobbyEmptied:
		delete(t.awaited, c.Meeting)
	case Renamed:
		if m != nil && t.rename(now, m, c) {
			events = append(events, opened(now, c))
		}
	case Left, MovedOut, Vanished:
		if m != nil {
			c.Meeting = m.id // the end of a meeting has changed the id already
			t.release(now, m, c)
		}
		if c.Kind != MovedOut {
			events = append(events, event.New(event.ParticipantLeft, c.Session, now, c.Data))
		}
	}
	return events
}

func opened(now time.Time, c Change) event.Event {
	return event.New(event.RoomOpened, c.Meeting, now, event.Data{Room: c.Room, Meeting: c.Meeting})
}

// rename gives m the id in c, and reports whether that is new.
func (t *Tracker) rename(now time.Time, m *meeting, c Change) bool {
	if c.Meeting == m.id || c.Meeting == "" {
		return false
	}
	t.vacate(now, m, nil)
	m.id = c.Meeting
	t.serve(event.Data{Room: c.Room, Meeting: m.id})
	for session := range m.sessions {
		d := t.served[session]
		d.Meeting = m.id
		t.serve(d)
	}
	return true
}

func (t *Tracker) serve(d event.Data) {
	d.User = "" // a lease may outlast the audit trail
	t.served[subject(d)] = d
	delete(t.checks, subject(d))
	t.send(Lease{Data: d})
}

// release forgets a local participant. The lease of one who moves is left to expire, in case it never arrives.
func (t *Tracker) release(now time.Time, m *meeting, c Change) {
	if !m.sessions[c.Session] {
		return
	}
	if c.Kind != MovedOut {
		t.send(Lease{Data: t.served[c.Session], Ended: true})
	}
	delete(t.served, c.Session)
	delete(m.sessions, c.Session)
	if len(m.sessions) == 0 {
		delete(t.meetings, c.Room)
		t.vacate(now, m, c.Company)
	}
}

// vacate starts the check of a meeting that has no participant here any more.
func (t *Tracker) vacate(now time.Time, m *meeting, company []identity.Name) {
	if d, found := t.served[m.id]; found {
		delete(t.served, m.id)
		if !t.passive {
			t.checks[m.id] = &check{data: d, due: now.Add(settleTime), vacated: now, company: company}
		}
	}
}
