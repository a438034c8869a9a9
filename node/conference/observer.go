package conference

import (
	"slices"
	"strconv"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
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

// meetingKey tells the meetings of a room apart. The id in the room state is not enough: it outlives an owner's
// destroy, and a ticket brings it back after the room has closed.
type meetingKey struct{ id, restored, destroyed string }

// observer tells [Config].Observe who comes and goes.
type observer struct {
	*core
	part.Base
	lobby   *waitingRoom
	observe func(lifecycle.Change) // nil if nobody listens

	key      meetingKey
	meeting  string
	awaited  string                     // the meeting for which guests were reported to wait
	sessions map[room.EndpointID]string // of the local participants that were reported
}

// session identifies an occupancy. Neither value changes when the occupant moves.
func (ob *observer) session(jid string, joined room.Time) string {
	return hook.Digest(ob.JID, jid, strconv.FormatUint(uint64(joined), 10))
}

func (ob *observer) joined(now time.Time, o muc.Occupant) {
	if ob.observe != nil {
		ob.add(now, lifecycle.Joined, o)
	}
}

func (ob *observer) add(now time.Time, kind lifecycle.Kind, o muc.Occupant) {
	id := room.EndpointID(o.Nick)
	ob.updateMeeting()
	ob.sessions[id] = ob.session(o.JID, o.Joined)
	c := ob.change(kind, id, ob.sessions[id], "")
	c.Young = ob.Replica.IsRestorable(now)
	ob.observe(c)
}

func (ob *observer) left(e muc.Left) {
	if ob.observe == nil || e.Cause == muc.Moved {
		return
	}
	id := room.EndpointID(e.Occupant.Nick)
	delete(ob.sessions, id)
	ob.observe(ob.change(lifecycle.Left, id, ob.session(e.Occupant.JID, e.Occupant.Joined), leaveReasons[e.Cause]))
}

// vanished reports a remote occupant whose own node may not be able to. It must be called while the roster has it.
func (ob *observer) vanished(removal room.Removal) {
	if ob.observe == nil || removal.Cause != room.Gone {
		return
	}
	if r := ob.roster.remote[removal.Endpoint]; r != nil {
		ob.observe(ob.change(lifecycle.Vanished, removal.Endpoint, ob.session(r.occupant.JID, r.occupant.Joined), lifecycle.ReasonLost))
	}
}

// Tick reports the hand-overs, which have no effects of the MUC, a new id of the meeting, and waiting guests.
func (ob *observer) Tick(now time.Time) {
	if ob.observe == nil {
		return
	}
	for id := range ob.roster.local {
		if ob.sessions[id] != "" {
			continue
		}
		if o, ok := ob.MUC.Occupant(string(id)); ok {
			ob.add(now, lifecycle.MovedIn, o)
		}
	}
	for id, session := range ob.sessions {
		if ob.roster.local[id] == nil {
			delete(ob.sessions, id)
			ob.observe(ob.change(lifecycle.MovedOut, id, session, ""))
		}
	}
	if ob.updateMeeting() {
		ob.observe(ob.change(lifecycle.Renamed, "", "", ""))
	}
	ob.setAwaited(ob.lobby.Waiting() > 0)
}

func (ob *observer) setAwaited(awaited bool) {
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
func (ob *observer) Abandon() {
	ob.setAwaited(false)
	for id, session := range ob.sessions {
		data := hook.Data{Room: ob.JID, Participant: string(id), Session: session, Reason: lifecycle.ReasonLost}
		ob.observe(lifecycle.Change{Kind: lifecycle.Left, Data: data})
	}
}

func (ob *observer) updateMeeting() (changed bool) {
	key := meetingKey{ob.Replica.Value(room.FieldMeeting.Key), ob.Replica.Value(room.FieldRestored.Key), ob.Replica.Value(room.FieldDestroyed.Key)}
	if key == ob.key || key.id == "" {
		return false
	}
	ob.key, ob.meeting = key, hook.Digest(ob.JID, key.id, key.restored, key.destroyed)
	return true
}

func (ob *observer) change(kind lifecycle.Kind, id room.EndpointID, session, reason string) lifecycle.Change {
	c := lifecycle.Change{Kind: kind, Data: hook.Data{Room: ob.JID, Meeting: ob.meeting, Participant: string(id), Session: session, Reason: reason}}
	if len(ob.sessions) <= 1 { // it matters only for the first and the last participant
		c.Company = ob.company()
	}
	return c
}

func (ob *observer) company() (nodes []identity.Name) {
	orphans := ob.Replica.Orphans()
	for id, r := range ob.roster.remote {
		if _, present := ob.MUC.Occupant(string(id)); !present { // the meeting has ended, and its node has not said so yet
			continue
		}
		node := r.node
		if _, unserved := orphans[id]; unserved || node == ob.Self {
			node = ""
		}
		if !slices.Contains(nodes, node) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}
