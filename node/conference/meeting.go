package conference

import (
	"errors"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/mesh/replication"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

var errOtherMeeting = errors.New("the session belongs to another meeting of the room")

func newMeetingID() string { return randomHex(16) }

// meeting decides whether somebody who enters a vacant room continues its meeting or begins the next one.
type meeting struct {
	*core
	part.Base
	access       *access
	closing      *closing
	history      *replication.History
	standby      *standby
	registration *registration

	// interruptedUntil is how long the interrupted meeting returns with any of its participants.
	interruptedUntil time.Time
	// vacantUntil is when a meeting that only bots or waiting guests keep at this node is dropped.
	vacantUntil time.Time
}

// isVacant reports whether the meeting has begun and has no participant now.
func (m *meeting) isVacant() bool {
	return !m.IsBreakout && m.MUC.IsVacant() && !room.FieldIdle.Get(m.Replica)
}

// isOver reports whether the meeting's participants are known to have left.
func (m *meeting) isOver(now time.Time) bool {
	m.closing.Tick(now)
	return m.isVacant() && m.closing.checkpoint(now, m.Replica).Phase != wire.Running
}

// isFree reports whether a new meeting would displace none.
func (m *meeting) isFree(now time.Time) bool {
	return m.MUC.IsVacant() && room.FieldIdle.Get(m.Replica) || m.isOver(now)
}

// learn takes the directory's copies: the meeting of the last holder that wrote, and the one that it has interrupted.
func (m *meeting) learn(now time.Time, states []room.State) {
	for _, s := range states {
		switch {
		case room.FieldDestroyed.Get(s.Read(nil)).At != 0: // it may have ended on one side of a partition only
		case m.Replica.IsForeign(s.Context):
			m.setAside(now, s)
		default:
			m.Effects.ApplyReplica(now, m.Replica.Adopt(now, []room.State{s}))
		}
	}
}

func (m *meeting) setAside(now time.Time, s room.State) {
	values := s.Read(nil)
	if m.registration.interrupted == nil && !room.FieldIdle.Get(values) && m.closing.checkpoint(now, values).Phase == wire.Running {
		m.registration.interrupted = &s
		m.interruptedUntil = now.Add(room.RestoreWindow)
	}
}

func (m *meeting) opened(now time.Time) {
	if m.isVacant() && m.roster.size() == 0 && !m.isOver(now) {
		m.closing.awaitSessions(now.Add(resumeTimeout))
	}
}

// prepareJoin begins a new meeting if a join without a ticket finds the last one vacant. It returns false if it has
// refused the join.
func (m *meeting) prepareJoin(now time.Time, jid string, join *stanza.Element) bool {
	if m.registration.interrupted != nil && m.isOver(now) { // its restrictions outlast the meeting that it made way for
		m.resume(now, "")
	}
	switch {
	case !m.isVacant():
	case m.isOver(now):
		if open, _ := m.MUC.Admission().MayOpen(jid); open {
			m.reset(now)
		}
	case !m.MUC.Admission().IsKnown(jid):
		if refusal := m.MUC.Admission().CheckJoin(now, jid, join); refusal != nil {
			m.Effects.ApplyMUC(now, refusal)
			return false
		}
		m.begin(now, m.MUC.Inheritance(now, jid))
	}
	return true
}

// prepareArrival is prepareJoin for a session from another node. A session continues in another meeting than its own
// only if neither has restrictions. Otherwise its client has to join again.
func (m *meeting) prepareArrival(now time.Time, o session.Occupancy) error {
	if m.IsBreakout {
		return nil
	}
	isRunning := o.Meeting == room.FieldMeeting.Get(m.Replica) && !m.isVacant() // it may have ended on one side of a partition only
	if !isRunning && m.closing.checkpoint(now, room.Values{room.FieldMeeting.Key: o.Meeting}).Phase == wire.Ended {
		return errOtherMeeting
	}
	m.resume(now, o.Meeting)
	switch {
	case m.Replica.IsForeign(room.AdmittedUnder(now, o.Passed)):
		return errOtherMeeting
	case o.Meeting == "" || o.Meeting == room.FieldMeeting.Get(m.Replica):
		m.closing.awaitSessions(time.Time{}) // the session names those who are still missing
	case m.isOver(now):
		m.reset(now)
	case m.Replica.IsRestricted():
		return errOtherMeeting
	case m.isVacant():
		m.begin(now, m.MUC.Inheritance(now, ""))
	}
	return nil
}

// resume brings the interrupted meeting back if it has the id, or if that is "".
func (m *meeting) resume(now time.Time, id string) {
	if s := m.registration.interrupted; s != nil && (id == "" || id == room.FieldMeeting.Get(s.Read(nil))) {
		m.Effects.ApplyReplica(now, m.Replica.Resume(now, *s))
	}
}

func (m *meeting) begin(now time.Time, values room.Values) {
	values[room.FieldMeeting.Key] = newMeetingID()
	m.Effects.ApplyReplica(now, m.Replica.Found(now, values))
}

// reset leaves the room as a new one is.
func (m *meeting) reset(now time.Time) {
	m.begin(now, make(room.Values).With(room.FieldIdle.Set(true)))
}

// changed admits the local occupants again, to the meeting that has replaced theirs.
func (m *meeting) changed(now time.Time, e room.MeetingChanged) {
	if e.Former.Vacant {
		m.setAside(now, e.Former)
	}
	if m.registration.interrupted != nil && !m.Replica.IsForeign(m.registration.interrupted.Context) {
		m.registration.interrupted = nil
	}
	before := len(m.roster.local)
	m.updateSequencer()
	isOtherRoom := m.access.stored.update(now)
	m.Effects.ApplyMUC(now, m.MUC.SetMeeting(now, m.Replica.Values(), e.Founded))
	if isOtherRoom {
		m.notifyRightsChanged()
	}
	for _, o := range m.MUC.Occupants() {
		m.admit(now, room.EndpointID(o.Nick))
	}
	if !e.Former.Vacant {
		m.Log.Info("two meetings of one room have met, and this node's has yielded", "admitted", len(m.roster.local), "removed", before-len(m.roster.local))
	}
	m.vacantUntil = time.Time{}
	m.closing.restart()
	m.history.Restart(now)
	m.standby.pushRecords(now, nil)
}

func (m *meeting) Next(time.Time) time.Time { return part.Earliest(m.vacantUntil, m.interruptedUntil) }

// Tick forgets the meetings that nobody has returned to.
func (m *meeting) Tick(now time.Time) {
	switch {
	case !m.gate.IsOpen() || !m.isVacant() || m.MUC.HasMedia():
		m.vacantUntil = time.Time{}
	case m.vacantUntil.IsZero():
		m.vacantUntil = now.Add(room.RestoreWindow)
	case part.IsDue(m.vacantUntil, now):
		m.reset(now)
	}
	if part.IsDue(m.interruptedUntil, now) {
		m.registration.interrupted = nil
		m.interruptedUntil = time.Time{}
		if m.registration.held {
			m.Register()
		}
	}
}
