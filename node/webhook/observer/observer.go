// Package observer is the part of a conference that reports who comes and goes at this node, for node/webhook/lifecycle.
// It is an engine.
package observer

import (
	"slices"
	"strconv"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/calls/summary"
	"github.com/atoll-mesh/atoll/node/part"
	hook "github.com/atoll-mesh/atoll/node/webhook/event"
	"github.com/atoll-mesh/atoll/node/webhook/lifecycle"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// leaveReasons are the reasons of the webhook participant.left.
var leaveReasons = map[muc.Cause]string{
	muc.ByItself: "left", muc.Kicked: "removed", muc.Banned: "removed", muc.Destroyed: "ended",
	muc.Gone: lifecycle.ReasonLost, muc.Failed: lifecycle.ReasonLost,
}

// Reason returns the reason of the webhook participant.left.
func Reason(cause muc.Cause) string { return leaveReasons[cause] }

// meetingKey tells the meetings of a room apart. The id in the room state is not enough: it outlives an owner's
// destroy, and a ticket brings it back after the room has closed.
type meetingKey struct{ id, restored, destroyed string }

// Observer observes one room.
type Observer struct {
	*part.Room
	part.Base
	// Identify returns who an occupant is, or the zero value while events name nobody. It may be nil.
	Identify func(muc.Occupant) audit.Party

	waiting func() int
	observe func(lifecycle.Change)

	key      meetingKey
	meeting  string
	awaited  string                     // the meeting for which guests were reported to wait
	sessions map[room.EndpointID]string // of the local participants that were reported
}

// New returns an observer that calls observe, or does nothing if that is nil. waiting returns the number of guests in the lobby.
func New(r *part.Room, waiting func() int, observe func(lifecycle.Change)) *Observer {
	return &Observer{Room: r, waiting: waiting, observe: observe, sessions: make(map[room.EndpointID]string)}
}

// session identifies an occupancy. Neither value changes when the occupant moves.
func (ob *Observer) session(jid string, joined room.Time) string {
	return room.DeriveID(ob.JID, jid, strconv.FormatUint(uint64(joined), 10))
}

// Session returns the id of an occupant's session.
func (ob *Observer) Session(o muc.Occupant) string { return ob.session(o.JID, o.Joined) }

// Meeting returns the id under which the meeting was last reported, or "".
func (ob *Observer) Meeting() string { return ob.meeting }

// Joined reports a local occupant's join.
func (ob *Observer) Joined(now time.Time, o muc.Occupant) {
	if ob.observe != nil {
		ob.add(now, lifecycle.Joined, o)
	}
}

func (ob *Observer) add(now time.Time, kind lifecycle.Kind, o muc.Occupant) {
	id := room.EndpointID(o.Nick)
	ob.updateMeeting()
	ob.sessions[id] = ob.Session(o)
	c := ob.change(kind, id, ob.sessions[id], "")
	c.User = ob.user(o)
	c.Young = ob.Replica.IsRestorable(now)
	ob.observe(c)
}

// Left reports a local occupant's departure, with the summary of its session.
func (ob *Observer) Left(e muc.Left, s *summary.Summary) {
	if ob.observe == nil || e.Cause == muc.Moved {
		return
	}
	id := room.EndpointID(e.Occupant.Nick)
	delete(ob.sessions, id)
	c := ob.change(lifecycle.Left, id, ob.Session(e.Occupant), Reason(e.Cause))
	c.Summary = s
	c.User, c.By = ob.user(e.Occupant), ob.remover(e.Actor)
	ob.observe(c)
}

// Vanished reports a remote occupant whose own node may not be able to. It must be called while the roster has it.
func (ob *Observer) Vanished(removal room.Removal) {
	if ob.observe == nil || removal.Cause != room.Gone {
		return
	}
	if m, ok := ob.Roster.RemoteMember(removal.Endpoint); ok {
		ob.observe(ob.change(lifecycle.Vanished, removal.Endpoint, ob.session(m.JID, m.Joined), lifecycle.ReasonLost))
	}
}

// Tick reports the hand-overs, which have no effects of the MUC, a new id of the meeting, and waiting guests.
func (ob *Observer) Tick(now time.Time) {
	if ob.observe == nil {
		return
	}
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
	ob.setAwaited(ob.waiting() > 0)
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
	ob.key, ob.meeting = key, room.DeriveID(ob.JID, key.id, key.restored, key.destroyed)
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

func (ob *Observer) user(o muc.Occupant) string {
	if ob.Identify == nil {
		return ""
	}
	return ob.Identify(o).ID // a guest has none
}

func (ob *Observer) remover(nick string) string {
	if o, present := ob.MUC.Occupant(nick); present && ob.Identify != nil {
		return ob.Identify(o).Label()
	}
	return ""
}
