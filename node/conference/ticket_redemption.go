package conference

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/conference/ticket"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/outputs"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// maxReloadTime is how long after its last participant has left a meeting can go on as the same one.
const maxReloadTime = time.Minute

// redeem returns the claim of the ticket in a join, and brings the ticket's meeting back where it may. It returns false
// unless the client asks for tickets.
func (ts *tickets) redeem(now time.Time, jid string, join *stanza.Element) (muc.Claim, bool) {
	presented := join.Child(nsMUC, "x").Child(ticket.Namespace, "ticket")
	if ts.authority == nil || presented == nil {
		return muc.Claim{}, false
	}
	if presented.Text == "" || !ts.access.mayEnter(jid) {
		return muc.Claim{}, true
	}
	t, err := ts.authority.open(now, ts.JID, presented.Text)
	if err != nil {
		ts.Log.Debug("invalid room ticket", "error", err)
		return muc.Claim{}, true
	}
	saved := t.Header.Read(ts.cfg.Modules.Schema)
	if check := module.StoredCheck(saved); check != "" && check != module.CheckOf(join) {
		return muc.Claim{}, true // its holder has another link now, which the old meeting would refuse
	}
	ts.closing.Tick(now)
	last := ts.closing.checkpoint(now, saved)
	if last.Phase == wire.Running {
		ts.meeting.resume(now, room.FieldMeeting.Get(saved))
	}
	// The first to return from a restart may leave again while the others still reconnect.
	closedByRestart := last.Phase == wire.Closed && (t.Final || last.At.Clock().After(ts.authority.started))
	mayRestore := last.Phase == wire.Running || closedByRestart
	isRestored := mayRestore && ts.restore(now, t, last)
	isCurrent := isRestored || ts.isSameMeeting(saved) && !ts.meeting.isOver(now)
	switch {
	case isCurrent && t.Joined > room.FieldDestroyed.Get(ts.Replica).At, !isCurrent && ts.reopen(now, jid, t, last):
		return muc.Claim{Seat: t.Seat, Nick: t.Nick, Joined: t.Joined, Password: module.FieldPassword.Get(saved)}, true
	case !isCurrent: // the seat keeps its rights in a meeting that a partition hides
		return muc.Claim{Seat: t.Seat}, true
	}
	return muc.Claim{}, true
}

// redeemSeat returns the seat that the token in a join names, or "" unless that is one of the running meeting.
func (ts *tickets) redeemSeat(now time.Time, join *stanza.Element) string {
	return ts.seatOf(now, join.Child(nsMUC, "x").Child(ticket.Namespace, "ticket").Attr("seat"))
}

func (ts *tickets) seatOf(now time.Time, token string) string {
	if token == "" || ts.authority == nil || ts.meeting.isOver(now) {
		return ""
	}
	seat, ok := ts.authority.openSeat(ts.JID, room.FieldMeeting.Get(ts.Replica), token)
	if !ok || seat.Joined <= room.FieldDestroyed.Get(ts.Replica).At {
		return ""
	}
	return seat.JID
}

func (ts *tickets) isSameMeeting(saved room.Values) bool {
	return room.FieldMeeting.Get(saved) == room.FieldMeeting.Get(ts.Replica)
}

// restore continues a meeting that a restart has interrupted. Whatever let the first ticket bring a meeting back, a newer
// ticket of the same meeting corrects it. restore reports whether it has replaced the room's meeting.
func (ts *tickets) restore(now time.Time, t ticket.Ticket, last wire.Checkpoint) bool {
	isOther, before := ts.Replica.IsForeign(t.Header.Context), outputs.Sum(ts.Replica)
	if isOther && !ts.authority.interrupted(now, t) {
		return false
	}
	effects := ts.Replica.Restore(now, t.Header, t.Seniority, t.Provisional)
	ts.Effects.ApplyReplica(now, effects)
	if sum := outputs.Sum(ts.Replica); sum != before && last.At != 0 && sum != last.Sum {
		ts.write(now, outputs.Forget(now, ts.Replica))
	}
	if !isOther || len(effects) == 0 {
		return false
	}
	ts.Log.Info("a meeting is restored from a ticket", "locked", module.FieldPassword.Get(ts.Replica) != "")
	return true
}

// reopen gives a free room the settings of the ticket's meeting, which a holder who may own the room could also set by
// hand. Unless that meeting has only just closed, they begin a history of their own, which yields to any meeting that a
// partition hides. Recordings, the broadcast and the keys return only to a moderator, and only as the checkpoint has them.
func (ts *tickets) reopen(now time.Time, jid string, t ticket.Ticket, last wire.Checkpoint) bool {
	if _, owns := ts.MUC.Admission().MayOpen(jid); !owns || last.Phase == wire.Ended {
		return false
	}
	if ts.expected.IsHolding() || !ts.meeting.isFree(now) {
		return false
	}
	values := t.Header.Read(ts.cfg.Modules.Schema)
	if stored := ts.access.stored; stored.exists() && stored.ID() != module.FieldStoredRoom.Get(values) {
		return false // the name was stored since
	}
	isClosed := last.Phase == wire.Closed
	isReload := isClosed && now.Sub(last.At.Clock()) < maxReloadTime
	if !isReload && ts.cfg.isRetired(now, ts.JID) {
		return false
	}
	corrections := func(state room.Reader) (writes []room.Write) {
		mayBeHidden := !isClosed && ts.opening.isProvisional()
		if t.Joined > t.Seniority || outputs.Sum(state) != last.Sum || mayBeHidden {
			writes = outputs.Forget(now, state)
		}
		if ts.roster.size() > 0 && room.FieldMeeting.Get(state) == room.FieldMeeting.Get(ts.Replica) { // the room has not closed
			return writes
		}
		reopened := room.Restoration{Term: ts.Replica.Stamp(now), Seniority: t.Seniority, Meeting: room.FieldMeeting.Get(state)}
		return append(writes, room.FieldRestored.Set(reopened))
	}
	if !isReload {
		ts.Effects.ApplyReplica(now, ts.Replica.Found(now, values.With(corrections(values)...).With(room.FieldBegan.Set(0))))
		return true
	}
	if !ts.Replica.Context().Covers(t.Header.Context) {
		ts.Effects.ApplyReplica(now, ts.Replica.Resume(now, t.Header))
		ts.MUC.SetReopened()
	}
	return ts.isSameMeeting(values) && ts.write(now, corrections(ts.Replica))
}

// write changes the room state before the ticket's holder joins, and reports whether it could.
func (ts *tickets) write(now time.Time, writes []room.Write) bool {
	if len(writes) == 0 {
		return true
	}
	ts.Effects.ApplyReplica(now, ts.Replica.TakeOver(now))
	ts.Effects.ApplyMUC(now, ts.MUC.Write(now, writes...))
	return ts.Replica.MayWrite()
}
