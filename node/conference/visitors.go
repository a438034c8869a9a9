package conference

import (
	"reflect"
	"time"

	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// visit is one stay of a participant of the main room in a breakout room, where it is a second participant, the guest.
type visit struct {
	session Session
	owner   *session.Ownership
	room    *Conference

	occupancy session.Occupancy // in the main room
	isCurrent bool              // occupancy is from this node's main room
	seat      string
	name      string    // as the main room knows it
	hand      bool      // likewise
	timeout   time.Time // of the transit that led here, which goes on if the join fails
}

// guest returns p's participant in a breakout room, or nil.
func (p *participant) guest() *participant {
	if p.visit == nil {
		return nil
	}
	return p.visit.room.roster.byJID[p.jid]
}

// visitors is a breakout room's side of its visits. The main room says who may be here, who moderates, and which rules hold.
type visitors struct {
	*core
	part.Base
	byJID map[string]*visit

	inherited inheritance // when the rules were last compared
}

type inheritance struct {
	main, own   uint64 // versions of the room states
	isSequencer bool
}

// Tick follows the changes of the main room's rules, and catches up when this node becomes the sequencer.
func (vs *visitors) Tick(now time.Time) {
	if vs.IsBreakout && vs.inherited != vs.inheritance() {
		vs.inherit(now)
	}
}

func (vs *visitors) inheritance() inheritance {
	return inheritance{vs.main.StateVersion, vs.StateVersion, vs.Replica.MayWrite()}
}

// inherit waits for both rooms to open: rules that are not known yet must not be taken for lifted ones.
func (vs *visitors) inherit(now time.Time) {
	if !vs.gate.IsOpen() || !vs.main.gate.IsOpen() || len(vs.main.roster.local) == 0 {
		return
	}
	vs.inherited = vs.inheritance()
	vs.Effects.ApplyMUC(now, vs.MUC.Inherit(now, vs.main.MUC.RulesForGroups()))
}

// rights implements [muc.Config].Rights.
func (vs *visitors) rights(jid string) (muc.Rights, bool) {
	v := vs.byJID[jid]
	if v == nil {
		return muc.Rights{Why: "not in the meeting"}, true
	}
	rights := muc.Rights{Open: true, Enter: true, Host: muc.Occupant{Role: v.occupancy.Role}.Moderator(), Follower: true, Seat: v.seat}
	if login := vs.cfg.Login; login != nil && login.Active() {
		granted := login.Rights(v.session.Person(), localPart(vs.JID))
		rights.Identity = granted.Identity
		rights.User = granted.User
	}
	return rights, true
}

func (vs *visitors) add(v *visit) {
	if vs.byJID == nil {
		vs.byJID = make(map[string]*visit)
	}
	vs.byJID[v.session.JID()] = v
	v.seat = vs.MUC.SeatOf(v.session.JID(), v.occupancy)
}

// find returns the guest of a visit that is the client's current one, or nil.
func (vs *visitors) find(v *visit) *participant {
	if vs.byJID[v.session.JID()] != v {
		return nil
	}
	return vs.roster.byJID[v.session.JID()]
}

// update applies a visitor's occupancy of the main room.
func (vs *visitors) update(now time.Time, v *visit, o session.Occupancy) {
	isSame := reflect.DeepEqual(v.occupancy, o)
	v.occupancy = o
	v.isCurrent = true
	vs.withGuest(now, v, func(now time.Time, p *participant) {
		if !isSame {
			p.recorded = nil
		}
		vs.Effects.ApplyMUC(now, vs.MUC.SetMainLobby(vs.main.MUC.Admission().HasLobby()))
		vs.Effects.ApplyMUC(now, vs.MUC.RefreshRights(now, p.jid))
	})
}

// dismiss ends a visit because the main room says so.
func (vs *visitors) dismiss(now time.Time, v *visit, why muc.Left, venue string) {
	vs.withGuest(now, v, func(now time.Time, p *participant) {
		if why.Cause == muc.Destroyed {
			vs.Effects.ApplyMUC(now, vs.MUC.Dismiss(now, p.jid, why.Reason, venue))
			return
		}
		why.Occupant.Nick = string(p.endpoint)
		vs.Effects.ApplyMUC(now, vs.MUC.Evict(now, removal(why)))
	})
}

// withGuest runs f for the main room: after the joins of the visitor that are still waiting, and only
// if the visit has a guest then.
func (vs *visitors) withGuest(now time.Time, v *visit, f func(time.Time, *participant)) {
	vs.mailbox.Wake()
	vs.gate.run(now, v.session.JID(), func(now time.Time) {
		if p := vs.find(v); p != nil {
			f(now, p)
		}
	})
}

// membership returns what another node needs to continue a visitor's place in the main room, or nil.
func (vs *visitors) membership(p *participant) *session.Membership {
	if v := vs.byJID[p.jid]; v != nil {
		return &session.Membership{Epoch: p.owner.Epoch(), Occupancy: v.occupancy}
	}
	return nil
}
