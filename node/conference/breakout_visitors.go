package conference

import (
	"reflect"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// reclaimDelay is how long a breakout room waits before it claims a visitor whom the main room has lost to another
// node. Usually the breakout room loses it too in that time.
const reclaimDelay = 2 * time.Second

// visitors is a breakout room's side of its meeting. The main room at this node says who may be here, and who
// moderates. This part tells it who has come from another node, and who has left.
type visitors struct {
	*core
	part.Base
	handleStanza func(time.Time, Session, *stanza.Element)

	byJID map[string]*visitor
}

type visitor struct {
	standing
	seat         string
	name         string     // as the main room knows it
	epoch        room.Epoch // likewise
	reclaimAt    time.Time  // zero while the main room has it
	awaitsClient bool       // it is reclaimed as soon as its client resumes here
}

func (v *visitor) isModerator() bool {
	return muc.Occupant{Role: v.membership.Occupancy.Role}.Moderator()
}

// rights implements [muc.Config].Rights.
func (vs *visitors) rights(jid string) (muc.Rights, bool) {
	v := vs.byJID[jid]
	if v == nil {
		return muc.Rights{Why: "not in the meeting"}, true
	}
	rights := muc.Rights{Open: true, Enter: true, Host: v.isModerator(), Follower: true, Seat: v.seat}
	if login := vs.cfg.Login; login != nil && login.Active() {
		rights.Identity = login.Rights(v.visit.session.Person(), localPart(vs.JID)).Identity
	}
	return rights, true
}

func (vs *visitors) add(s standing) {
	if vs.byJID == nil {
		vs.byJID = make(map[string]*visitor)
	}
	jid := s.visit.session.JID()
	vs.byJID[jid] = &visitor{standing: s, seat: vs.MUC.SeatOf(jid, s.membership.Occupancy)}
}

func (vs *visitors) find(v *visit) *visitor {
	if found := vs.byJID[v.session.JID()]; found != nil && found.visit == v {
		return found
	}
	return nil
}

// enter applies a join that the main room has allowed.
func (vs *visitors) enter(now time.Time, s standing, join *stanza.Element) {
	jid := s.visit.session.JID()
	vs.add(s)
	vs.Effects.ApplyMUC(now, vs.MUC.SetMainLobby(s.lobby))
	vs.handleStanza(now, s.visit.session, join)
	if vs.roster.byJID[jid] == nil {
		vs.left(jid, muc.Failed)
		return
	}
	vs.post(s.visit, (*breakouts).entered)
}

// expect prepares the adoption of a participant from another node.
func (vs *visitors) expect(a Arrival) {
	if m := a.Participant.Main; m != nil {
		vs.add(standing{visit: &visit{session: a.Session, place: vs.breakout}, membership: m})
	}
}

// adopted asks the main room to take over a participant too, or forgets one that was refused.
func (vs *visitors) adopted(s Session) {
	v, p := vs.byJID[s.JID()], vs.roster.byJID[s.JID()]
	switch {
	case v == nil:
	case p == nil:
		delete(vs.byJID, s.JID())
	default:
		told, epoch, suspended := v.standing, p.epoch, p.isSuspended()
		err := vs.rooms.postJoin(s, vs.main, func(c *Conference, now time.Time) { c.breakouts.arrived(now, told, epoch, suspended) })
		if err != nil {
			s.Close(abortCondition)
		}
	}
}

// update applies what the main room says of a visitor.
func (vs *visitors) update(now time.Time, s standing) {
	v, p := vs.find(s.visit), vs.roster.byJID[s.visit.session.JID()]
	if v == nil || p == nil {
		return
	}
	if !reflect.DeepEqual(v.membership, s.membership) {
		p.recorded = nil
	}
	v.standing = s
	vs.Effects.ApplyMUC(now, vs.MUC.SetMainLobby(s.lobby))
	vs.Effects.ApplyMUC(now, vs.MUC.RefreshRights(now, p.jid))
}

// dismiss ends a visit because the main room says so.
func (vs *visitors) dismiss(now time.Time, v *visit, why muc.Left, venue string) {
	p := vs.roster.byJID[v.session.JID()]
	switch {
	case p == nil || vs.find(v) == nil:
	case why.Cause == muc.Destroyed:
		vs.Effects.ApplyMUC(now, vs.MUC.Dismiss(now, p.jid, why.Reason, venue))
	default:
		removal := room.Removal{Endpoint: p.endpoint, Cause: room.Cause(why.Cause), Actor: room.EndpointID(why.Actor), Reason: why.Reason}
		vs.Effects.ApplyMUC(now, vs.MUC.Evict(now, removal))
	}
}

// reclaim is called when another node has taken a visitor's place in the main room.
func (vs *visitors) reclaim(now time.Time, v *visit) {
	found, p := vs.find(v), vs.roster.byJID[v.session.JID()]
	if found == nil || p == nil {
		return
	}
	found.reclaimAt, found.awaitsClient = now.Add(reclaimDelay), p.isSuspended()
	if found.awaitsClient {
		vs.post(v, (*breakouts).closeIfStale)
	}
}

// left tells the main room that a visit has ended.
func (vs *visitors) left(jid string, cause muc.Cause) {
	if v := vs.byJID[jid]; v != nil {
		delete(vs.byJID, jid)
		if cause != muc.Moved {
			vs.reportEpoch(v, vs.roster.byJID[jid])
		}
		vs.post(v.visit, func(b *breakouts, now time.Time, v *visit) { b.left(now, v, cause) })
	}
}

// presenceUpdated tells the main room of a new name, for its list of rooms.
func (vs *visitors) presenceUpdated(o muc.Occupant) {
	if v := vs.byJID[o.JID]; v != nil && v.name != o.Name() {
		v.name = o.Name()
		vs.post(v.visit, func(b *breakouts, now time.Time, v *visit) { b.renamed(now, v, o.Presence) })
	}
}

// membership returns what another node needs to continue a visitor's place in the main room, or nil.
func (vs *visitors) membership(p *participant) *session.Membership {
	if v := vs.byJID[p.jid]; v != nil {
		return v.membership
	}
	return nil
}

// post runs f at the main room.
func (vs *visitors) post(v *visit, f func(*breakouts, time.Time, *visit)) {
	vs.rooms.postToRoom(vs.main, streamEvent(v.session, func(c *Conference, now time.Time) { f(c.breakouts, now, v) }))
}

func (vs *visitors) Next(time.Time) (next time.Time) {
	for _, v := range vs.byJID {
		next = part.Earliest(next, v.reclaimAt)
	}
	return next
}

// Tick tells the main room of its visitors' epochs, and claims those whose clients have turned out to be here after all.
func (vs *visitors) Tick(now time.Time) {
	for jid, v := range vs.byJID {
		p := vs.roster.byJID[jid]
		vs.reportEpoch(v, p)
		switch due := part.IsDue(v.reclaimAt, now); {
		case p == nil:
		case !p.isSuspended() && (due || v.awaitsClient):
			v.reclaimAt, v.awaitsClient = time.Time{}, false
			vs.adopted(p.session)
		case due:
			vs.reclaim(now, v.visit)
		}
	}
}

func (vs *visitors) reportEpoch(v *visitor, p *participant) {
	if p != nil && p.epoch > max(v.epoch, v.membership.Epoch) {
		epoch := p.epoch
		v.epoch = epoch
		vs.post(v.visit, func(b *breakouts, now time.Time, v *visit) { b.raiseEpoch(now, v, epoch) })
	}
}
