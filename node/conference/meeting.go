package conference

import (
	"errors"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

var errOtherMeeting = errors.New("the session belongs to another meeting of the room")

func newMeetingID() string { return randomHex(16) }

// meeting decides whether somebody who enters a vacant room continues its meeting or begins the next one.
type meeting struct {
	*env
	muc     *muc.Room
	replica *room.Replica
	roster  *roster
	effects effectSink
	opening interface{ isOpen() bool }
	closing *closing
	history interface{ restart(time.Time) }
	standby interface{ pushRecords(time.Time, *participant) }
	state   interface {
		updateSequencer()
		admit(time.Time, room.EndpointID)
		register()
	}

	// interrupted is a meeting that has made way for the current one, and returns with any of its participants until
	// interruptedUntil. It travels with the directory's copy, so that every node of the room has it.
	interrupted      *room.State
	interruptedUntil time.Time
	// vacantUntil is when a meeting that only bots or waiting guests keep at this node is dropped.
	vacantUntil time.Time
}

// isVacant reports whether the meeting has begun and has no participant now.
func (m *meeting) isVacant() bool {
	return !m.isBreakout() && m.muc.IsVacant() && !room.FieldIdle.Get(m.replica)
}

// isOver reports whether the meeting's participants are known to have left.
func (m *meeting) isOver(now time.Time) bool {
	m.closing.Tick(now)
	return m.isVacant() && m.closing.checkpoint(now, m.replica).Phase != wire.Running
}

// isFree reports whether a new meeting would displace none.
func (m *meeting) isFree(now time.Time) bool {
	return m.muc.IsVacant() && room.FieldIdle.Get(m.replica) || m.isOver(now)
}

// learn takes the directory's copies: the meeting of the last holder that wrote, and the one that it has interrupted.
func (m *meeting) learn(now time.Time, states []room.State) {
	for _, s := range states {
		switch {
		case room.FieldDestroyed.Get(s.Read(nil)).At != 0: // it may have ended on one side of a partition only
		case m.replica.IsForeign(s.Context):
			m.setAside(now, s)
		default:
			m.effects.applyReplica(now, m.replica.Adopt(now, []room.State{s}))
		}
	}
}

// copies returns what the directory keeps of the room.
func (m *meeting) copies() []room.State {
	if m.interrupted == nil {
		return []room.State{m.replica.Snapshot()}
	}
	return []room.State{m.replica.Snapshot(), *m.interrupted}
}

func (m *meeting) setAside(now time.Time, s room.State) {
	values := s.Read(nil)
	if m.interrupted == nil && !room.FieldIdle.Get(values) && m.closing.checkpoint(now, values).Phase == wire.Running {
		m.interrupted, m.interruptedUntil = &s, now.Add(room.RestoreWindow)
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
	if m.interrupted != nil && m.isOver(now) { // its restrictions outlast the meeting that it made way for
		m.resume(now, "")
	}
	switch {
	case !m.isVacant():
	case m.isOver(now):
		if open, _ := m.muc.Admission().MayOpen(jid); open {
			m.reset(now)
		}
	case !m.muc.Admission().IsKnown(jid):
		if refusal := m.muc.Admission().CheckJoin(now, jid, join); refusal != nil {
			m.effects.applyMUC(now, refusal)
			return false
		}
		m.begin(now, m.muc.Inheritance(now))
	}
	return true
}

// prepareArrival is prepareJoin for a session from another node. A session continues in another meeting than its own
// only if neither has restrictions. Otherwise its client has to join again.
func (m *meeting) prepareArrival(now time.Time, o session.Occupancy) error {
	if m.isBreakout() {
		return nil
	}
	isRunning := o.Meeting == room.FieldMeeting.Get(m.replica) && !m.isVacant() // it may have ended on one side of a partition only
	if !isRunning && m.closing.checkpoint(now, room.Values{room.FieldMeeting.Key: o.Meeting}).Phase == wire.Ended {
		return errOtherMeeting
	}
	m.resume(now, o.Meeting)
	switch {
	case m.replica.IsForeign(room.AdmittedUnder(now, o.Passed)):
		return errOtherMeeting
	case o.Meeting == "" || o.Meeting == room.FieldMeeting.Get(m.replica):
		m.closing.awaitSessions(time.Time{}) // the session names those who are still missing
	case m.isOver(now):
		m.reset(now)
	case m.replica.IsRestricted():
		return errOtherMeeting
	case m.isVacant():
		m.begin(now, m.muc.Inheritance(now))
	}
	return nil
}

// resume brings the interrupted meeting back if it has the id. A session of an older release names none.
func (m *meeting) resume(now time.Time, id string) {
	if s := m.interrupted; s != nil && (id == "" || id == room.FieldMeeting.Get(s.Read(nil))) {
		m.effects.applyReplica(now, m.replica.Resume(now, *s))
	}
}

func (m *meeting) begin(now time.Time, values room.Values) {
	values[room.FieldMeeting.Key] = newMeetingID()
	m.effects.applyReplica(now, m.replica.Found(now, values))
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
	if m.interrupted != nil && !m.replica.IsForeign(m.interrupted.Context) {
		m.interrupted = nil
	}
	before := len(m.roster.local)
	m.state.updateSequencer()
	m.effects.applyMUC(now, m.muc.SetMeeting(now, m.replica.Values(), e.Founded))
	for _, o := range m.muc.Occupants() {
		m.state.admit(now, room.EndpointID(o.Nick))
	}
	if !e.Former.Vacant {
		m.log.Info("two meetings of one room have met, and this node's has yielded", "admitted", len(m.roster.local), "removed", before-len(m.roster.local))
	}
	m.vacantUntil = time.Time{}
	m.closing.restart()
	m.history.restart(now)
	m.standby.pushRecords(now, nil)
}

func (m *meeting) Next(time.Time) time.Time { return earliest(m.vacantUntil, m.interruptedUntil) }

// Tick forgets the meetings that nobody has returned to.
func (m *meeting) Tick(now time.Time) {
	switch {
	case !m.opening.isOpen() || !m.isVacant() || m.muc.HasMedia():
		m.vacantUntil = time.Time{}
	case m.vacantUntil.IsZero():
		m.vacantUntil = now.Add(room.RestoreWindow)
	case isDue(m.vacantUntil, now):
		m.reset(now)
	}
	if isDue(m.interruptedUntil, now) {
		m.interrupted, m.interruptedUntil = nil, time.Time{}
		m.state.register()
	}
}
