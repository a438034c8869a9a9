package conference

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/conference/ticket"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// Every change of the room state outdates the tickets of all holders. Changes that are not urgent, such as the votes
// of a large room, wait while the tickets that were sent exceed this rate.
const (
	ticketBytesPerSecond = 256 << 10
	maxTicketDebt        = 2 * time.Second
)

// issuedTicket describes a participant's most recent ticket.
type issuedTicket struct {
	version uint64         // of the room state, plus one
	sent    *ticket.Ticket // nil if none was sent
	renewAt time.Time      // zero: never
	meeting string         // that it is a ticket of
}

// tickets issues and redeems the tickets of one room.
type tickets struct {
	*core
	part.Base
	access    *access
	expected  *expectations
	opening   *opening
	meeting   *meeting
	closing   *closing
	authority *ticketAuthority // nil if the node issues no tickets

	// issuedState is the version of the room state that tickets are issued for, and issuedUrgent its ticketVersion.
	issuedState, issuedUrgent uint64
	debtUntil                 time.Time // when the tickets that were sent are paid off
}

func (ts *tickets) Next(time.Time) time.Time {
	next := ts.roster.earliestOf(func(p *participant) time.Time { return p.ticket.renewAt })
	if ts.issuedState != ts.StateVersion {
		return part.Earliest(next, ts.debtUntil.Add(-maxTicketDebt))
	}
	return next
}

// catchUp makes the next tickets those of the current room state.
func (ts *tickets) catchUp() {
	ts.issuedState = ts.StateVersion
	ts.issuedUrgent = ts.ticketVersion
}

// Tick sends a new ticket to every holder whose ticket is out of date.
func (ts *tickets) Tick(now time.Time) {
	if ts.authority == nil || ts.stopping || len(ts.roster.local) == 0 {
		ts.catchUp()
		return
	}
	if ts.issuedUrgent != ts.ticketVersion || ts.debtUntil.Sub(now) <= maxTicketDebt {
		ts.catchUp()
	}
	var state room.State
	for _, p := range ts.roster.local {
		last := &p.ticket
		if last.version == ts.issuedState+1 && !part.IsDue(last.renewAt, now) {
			continue
		}
		claim, isHolder := ts.MUC.NextClaim(string(p.endpoint))
		if !isHolder {
			last.version = ts.issuedState + 1
			continue
		}
		if state.Context == nil {
			state = ts.Replica.Save()
		}
		t := &ticket.Ticket{
			Issuer: ts.Self, Issued: now, Seat: claim.Seat, Nick: claim.Nick, Joined: claim.Joined, Header: state,
			Provisional: ts.isProvisional(now),
		}
		if o, _ := ts.MUC.Occupant(claim.Nick); o.Moderator() {
			t.Seniority = claim.Joined
		}
		*last = issuedTicket{ts.issuedState + 1, t, now.Add(ticket.Renewal), room.FieldMeeting.Get(ts.Replica)}
		cost := time.Duration(ts.send(p, *t)) * time.Second / ticketBytesPerSecond
		ts.debtUntil = now.Add(max(ts.debtUntil.Sub(now), 0) + cost)
	}
}

// Stop gives every holder a ticket of the current room state, marked as final.
func (ts *tickets) Stop(now time.Time) {
	ts.catchUp()
	ts.Tick(now)
	ts.issueFinal(now)
}

// issueFinal resends everybody's last ticket, marked to say that this node interrupts the meeting: the other nodes
// cannot tell that from the meeting's end. It calls none of the engines.
func (ts *tickets) issueFinal(now time.Time) {
	for _, p := range ts.roster.local {
		if p.ticket.sent != nil {
			t := *p.ticket.sent
			t.Issued = now
			t.Final = true
			ts.send(p, t)
		}
	}
}

// send returns the size of the stanza.
func (ts *tickets) send(p *participant, t ticket.Ticket) int {
	message := stanza.Envelope{Name: "message", From: ts.JID, To: p.jid}
	key := ticket.NewKey(ts.authority.primary())
	seat := key.SealSeat(ts.JID, p.ticket.meeting, ticket.Seat{JID: t.Seat, Joined: t.Joined})
	b := message.Append(nil, stanza.New(ticket.Namespace, "ticket", "seat", seat).WithText(key.Seal(ts.JID, t)).Bytes())
	p.session.Send(b)
	return len(b)
}

// spend invalidates p's tickets if it has left for a reason after which no restart should bring it back.
func (ts *tickets) spend(now time.Time, p *participant, cause muc.Cause) {
	mayReturn := cause == muc.Gone || cause == muc.Failed || cause == muc.Moved
	if p.ticket.sent == nil || mayReturn {
		return
	}
	if p.ticket.sent.Seat != bare(p.jid) || ts.authority.recentlyStarted(now) { // otherwise none of its tickets would restore the room here
		ts.authority.spend(now, p.ticket.sent.Seat)
	}
}

// RenewTickets sends every holder a new ticket, which outlasts the removal of the previous secret.
func (r *Rooms) RenewTickets() {
	r.postToAll(func(c *Conference, now time.Time) {
		for _, p := range c.roster.local {
			if p.ticket.sent != nil {
				p.ticket.version = 0
			}
		}
		c.tickets.Tick(now)
	})
}

// isProvisional reports whether the ticket of an earlier meeting may still replace this one.
func (ts *tickets) isProvisional(now time.Time) bool {
	mayLackState := ts.authority.recentlyStarted(now) || ts.opening.isProvisional()
	return mayLackState && ts.Replica.IsRestorable(now) && ts.Replica.Value(room.FieldRestored.Key) == ""
}
