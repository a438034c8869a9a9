// Package observer is the part of a conference that reports who comes and goes at this node, for node/webhook/lifecycle.
// It is an engine.
package observer

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/audit/auditor"
	"github.com/atoll-mesh/atoll/node/calls/summary"
	"github.com/atoll-mesh/atoll/node/part"
	hook "github.com/atoll-mesh/atoll/node/webhook/event"
	"github.com/atoll-mesh/atoll/node/webhook/lifecycle"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// meetingKey tells the meetings of a room apart. The id in the room state is not enough: it outlives an owner's
// destroy, and a ticket brings it back after the room has closed.
type meetingKey struct{ id, restored, destroyed string }

// Observer observes one room.
type Observer struct {
	*part.Room
	part.Base

	observe func(lifecycle.Change)

	key      meetingKey
	meeting  string
	awaited  string                     // the meeting for which guests were reported to wait
	sessions map[room.EndpointID]string // of the local participants that were reported
}

// Parts returns the factory of an observer. observe is called on the room's loop, and must not block.
func Parts(observe func(lifecycle.Change)) part.Factory {
	return func(r *part.Room) []part.Part {
		if r.IsBreakout { // its visitors remain occupants of the main room
			return nil
		}
		return []part.Part{&Observer{Room: r, observe: observe, sessions: make(map[room.EndpointID]string)}}
	}
}

var _ interface {
	part.OccupantObserver
	part.RemoteObserver
} = (*Observer)(nil)

// summarizer is a part that has the summary of a session that has just ended.
type summarizer interface {
	SummaryOf(jid string) *summary.Summary
}

// Phase lets a session be summed up before its departure is reported.
func (ob *Observer) Phase() part.Phase { return part.Reporting }

// MeetingID returns the id under which the meeting was last reported, or "".
func (ob *Observer) MeetingID() string { return ob.meeting }

// Joined reports a local occupant's join.
func (ob *Observer) Joined(now time.Time, o muc.Occupant) {
	ob.add(now, lifecycle.Joined, o)
}

func (ob *Observer) add(now time.Time, kind lifecycle.Kind, o muc.Occupant) {
	id := room.EndpointID(o.Nick)
	ob.updateMeeting()
	ob.sessions[id] = ob.SessionID(o.JID, o.Joined)
	c := ob.change(kind, id, ob.sessions[id], "")
	c.User = ob.user(o)
	c.Young = ob.Replica.IsRestorable(now)
	ob.observe(c)
}

// Left reports a local occupant's departure, with the summary of its session.
func (ob *Observer) Left(_ time.Time, e muc.Left) {
	if e.Cause == muc.Moved {
		return
	}
	id := room.EndpointID(e.Occupant.Nick)
	delete(ob.sessions, id)
	c := ob.change(lifecycle.Left, id, ob.SessionID(e.Occupant.JID, e.Occupant.Joined), part.LeaveReason(e.Cause))
	for s := range part.All[summarizer](ob.Room) {
		c.Summary = s.SummaryOf(e.Occupant.JID)
	}
	c.User = ob.user(e.Occupant)
	c.By = ob.remover(e.Actor)
	ob.observe(c)
}

// Vanished reports a remote occupant whose own node may not be able to. It must be called while the roster has it.
func (ob *Observer) Vanished(removal room.Removal) {
	if removal.Cause != room.Gone {
		return
	}
	if m, ok := ob.Roster.RemoteMember(removal.Endpoint); ok {
		ob.observe(ob.change(lifecycle.Vanished, removal.Endpoint, ob.SessionID(m.JID, m.Joined), lifecycle.ReasonLost))
	}
}

// Tick reports the hand-overs, which have no effects of the MUC, a new id of the meeting, and waiting guests.
func (ob *Observer) Tick(now time.Time) {
	for id := range ob.Roster.Locals() {
		if ob.sessions[id] != "" {
			continue
		}
		if o, ok := ob.MUC.Occupant(string(id)); ok {
			ob.add(now, lifecycle.MovedIn, o)
		}
	}
	for id, session := range ob.sessions {
		if !ob.Roster.IsLocal(id) {
			delete(ob.sessions, id)
			ob.observe(ob.change(lifecycle.MovedOut, id, session, ""))
		}
	}
	if ob.updateMeeting() {
		ob.observe(ob.change(lifecycle.Renamed, "", "", ""))
	}
	ob.setAwaited(ob.Meeting.Waiting() > 0)
}

func (ob *Observer) setAwaited(awaited bool) {
	if ob.awaited != "" && (!awaited || ob.awaited != ob.meeting) {
		ob.observe(lifecycle.Change{Kind: lifecycle.LobbyEmptied, Data: hook.Data{Meeting: ob.awaited}})
		ob.awaited = ""
	}
	if awaited && ob.awaited != ob.meeting {
		ob.awaited = ob.meeting
		ob.observe(lifecycle.Change{Kind: lifecycle.GuestsWait, Data: hook.Data{Meeting: ob.awaited}})
	}
}

// Abandon reports everybody as lost after a panic. It calls none of the engines.
func (ob *Observer) Abandon() {
	ob.setAwaited(false)
	for id, session := range ob.sessions {
		data := hook.Data{Room: ob.JID, Participant: string(id), Session: session, Reason: lifecycle.ReasonLost}
		ob.observe(lifecycle.Change{Kind: lifecycle.Left, Data: data})
	}
}

func (ob *Observer) updateMeeting() (changed bool) {
	key := meetingKey{ob.Replica.Value(room.FieldMeeting.Key), ob.Replica.Value(room.FieldRestored.Key), ob.Replica.Value(room.FieldDestroyed.Key)}
	if key == ob.key || key.id == "" {
		return false
	}
	ob.key = key
	ob.meeting = room.DeriveID(ob.JID, key.id, key.restored, key.destroyed)
	return true
}

func (ob *Observer) change(kind lifecycle.Kind, id room.EndpointID, session, reason string) lifecycle.Change {
	c := lifecycle.Change{Kind: kind, Data: hook.Data{Room: ob.JID, Meeting: ob.meeting, Participant: string(id), Session: session, Reason: reason}}
	if len(ob.sessions) <= 1 { // it matters only for the first and the last participant
		c.Company = ob.company()
	}
	return c
}

func (ob *Observer) company() (nodes []identity.Name) {
	orphans := ob.Replica.Orphans()
	for m := range ob.Roster.Remotes() {
		if _, present := ob.MUC.Occupant(string(m.Endpoint)); !present { // the meeting has ended, and its node has not said so yet
			continue
		}
		node := m.Node
		if _, unserved := orphans[m.Endpoint]; unserved || node == ob.Self {
			node = ""
		}
		if !slices.Contains(nodes, node) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// identify returns who an occupant is, or the zero value while events name nobody.
func (ob *Observer) identify(o muc.Occupant) audit.Party {
	if a := part.Find[*auditor.Auditor](ob.Room); a != nil {
		return a.Identify(o)
	}
	return audit.Party{}
}

func (ob *Observer) user(o muc.Occupant) string {
	return ob.identify(o).ID // a guest has none
}

func (ob *Observer) remover(nick string) string {
	if o, present := ob.MUC.Occupant(nick); present {
		return ob.identify(o).Label()
	}
	return ""
}
