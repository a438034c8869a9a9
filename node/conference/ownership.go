package conference

import (
	"errors"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
)

// confirm applies a transition of the ownership of a client's session, and publishes a new epoch in all its rooms.
func (c *Conference) confirm(now time.Time, jid string, transition func(*session.Ownership) bool) {
	in := c.loop.main
	p := in.roster.byJID[jid]
	if p == nil || !transition(p.owner) {
		return
	}
	in.publish(now, p)
	in.mailbox.Wake()
	if guest := p.guest(); guest != nil {
		in, p = p.visit.room, guest
		in.publish(now, p)
		in.mailbox.Wake()
	}
	in.standby.pushRecords(now, p)
}

// resumed is called in every room of a stream. Only the room with its media counts the resumption.
func (c *Conference) resumed(now time.Time, s Session) {
	c.sessions.resumed(now, s)
	if p := c.roster.byJID[s.JID()]; p != nil && p.guest() == nil {
		c.confirm(now, s.JID(), (*session.Ownership).OnResume)
	}
}

// claim returns the ownership of an arrival, unless it is a stale copy in any of its rooms.
func (c *Conference) claim(a Arrival) (*session.Ownership, error) {
	state := a.Participant
	if c.IsBreakout != (state.Main != nil) {
		return nil, errors.New("a breakout room needs the participant's place in the main room")
	}
	t := session.Transfer{
		Epoch: state.Epoch, Contested: state.Contested, Revived: state.Revived, From: string(a.From), Recorder: state.Occupancy.Node,
		AfterCrash: a.AfterCrash, TakenBack: a.TakenBack,
	}
	known, err := c.checkTransfer(state.Endpoint, t)
	if err == nil && c.IsBreakout {
		var inMain room.Epoch
		t = t.InMainRoom()
		inMain, err = c.main.checkTransfer(state.Endpoint, t)
		known = max(known, inMain)
	}
	return t.Adopt(known), err
}

// checkTransfer returns the epoch in which the room has the session.
func (c *core) checkTransfer(id room.EndpointID, t session.Transfer) (room.Epoch, error) {
	m, present := c.Replica.Occupant(id)
	isElsewhere := present && m.Node != c.Self
	if t.TakenBack && (isElsewhere || c.Replica.Departed(id)) {
		return 0, errors.New("the session has continued at another node")
	}
	var h session.Holder
	if r := c.roster.remote[id]; r != nil {
		h = session.Holder{Node: string(r.node), Epoch: r.occupant.Epoch, IsServing: c.roster.unservedSince(id, r.node).IsZero()}
	}
	return h.Epoch, t.Check(h)
}
