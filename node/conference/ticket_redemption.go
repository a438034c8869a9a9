package conference

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/internal/ticket"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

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
	t, err := ts.authority.key.Open(now, ts.jid, presented.Text)
	if err != nil {
		ts.log.Debug("invalid room ticket", "error", err)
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
		ts.restore(now, t, last)
	}
	isCurrent := ts.isSameMeeting(saved) && !ts.meeting.isOver(now)
	switch {
	case isCurrent && t.Joined > room.FieldDestroyed.Get(ts.replica).At, !isCurrent && ts.reopen(now, jid, t, last):
		return muc.Claim{Seat: t.Seat, Nick: t.Nick, Joined: t.Joined, Password: ts.cfg.Modules.Credential(saved)}, true
	case !isCurrent: // the seat keeps its rights in a meeting that a partition hides
		return muc.Claim{Seat: t.Seat}, true
	}
	return muc.Claim{}, true
}

func (ts *tickets) isSameMeeting(saved room.Values) bool {
	return room.FieldMeeting.Get(saved) == room.FieldMeeting.Get(ts.replica)
}

// restore continues a meeting that a restart has interrupted. Whatever let the first ticket do so, a newer ticket of the
// same meeting can correct it.
func (ts *tickets) restore(now time.Time, t ticket.Ticket, last wire.Checkpoint) {
	isOther, before := ts.replica.IsForeign(t.Header.Context), module.OutputSum(ts.replica)
	if isOther && !ts.authority.interrupted(now, t) {
		return
	}
	effects := ts.replica.Restore(now, t.Header, t.Seniority, t.Provisional)
	ts.effects.applyReplica(now, effects)
	if sum := module.OutputSum(ts.replica); sum != before && last.At != 0 && sum != last.Sum {
		ts.effects.applyReplica(now, ts.replica.TakeOver(now))
		ts.effects.applyMUC(now, ts.muc.Write(now, module.ForgetOutputs(now, ts.replica)...))
	}
	if isOther && len(effects) > 0 {
		ts.log.Info("a meeting is restored from a ticket", "locked", module.FieldPassword.Get(ts.replica) != "")
	}
}

// reopen gives a free room the settings of the ticket's meeting, which a holder who may own the room could also set by
// hand. They begin a history of their own, so they yield to that meeting if it still runs somewhere. Recordings, the
// broadcast and the keys return only to a moderator, and only as the checkpoint says that they were last.
func (ts *tickets) reopen(now time.Time, jid string, t ticket.Ticket, last wire.Checkpoint) bool {
	if _, owns := ts.muc.MayOpen(jid); !owns || last.Phase == wire.Ended || ts.expected.count() > 0 || !ts.meeting.isFree(now) {
		return false
	}
	values := t.Header.Read(ts.cfg.Modules.Schema)
	isReload := last.Phase == wire.Closed && t.Joined <= t.Seniority && module.OutputSum(values) == last.Sum
	// A directory server that was cut off retains a copy that is older than the ticket.
	isOutdated := isReload && module.OutputSum(ts.replica) != last.Sum ||
		!ts.replica.IsForeign(t.Header.Context) && !ts.replica.Context().Covers(t.Header.Context)
	if ts.isSameMeeting(values) && !isOutdated { // somebody has stayed
		if isReload {
			return true
		}
		values = ts.replica.Values()
	}
	if !isReload {
		values.With(module.ForgetOutputs(now, values)...)
	}
	if !isReload || ts.opening.isProvisional() {
		values.With(room.FieldBegan.Set(0))
	}
	reopened := room.Restoration{Term: ts.replica.Stamp(now), Seniority: t.Seniority, Meeting: room.FieldMeeting.Get(values)}
	ts.effects.applyReplica(now, ts.replica.Found(now, values.With(room.FieldRestored.Set(reopened))))
	return true
}
