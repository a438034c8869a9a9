package conference

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/conference/ticket"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// Every change of the room state outdates the tickets of all holders. Changes that are not weighty, such as the votes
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
}

// tickets issues and redeems the tickets of one room.
type tickets struct {
	*env
	muc       *muc.Room
	replica   *room.Replica
	roster    *roster
	effects   effectSink
	authority *ticketAuthority // nil if the node issues no tickets
	state     interface {
		version() uint64
		weightyVersion() uint64
	}
	access   interface{ mayEnter(jid string) bool }
	sessions interface{ isStopping() bool }
	expected interface{ count() int }
	opening  interface{ isProvisional() bool }
	meeting  *meeting
	closing  *closing

	// stateVersion is the version of the room state that tickets are issued for, and weightyVersion its weighty part.
	stateVersion, weightyVersion uint64
	debtUntil                    time.Time // when the tickets that were sent are paid off
}

func (ts *tickets) Next(time.Time) time.Time {
	next := ts.roster.earliestOf(func(p *participant) time.Time { return p.ticket.renewAt })
	if ts.stateVersion != ts.state.version() {
		return earliest(next, ts.debtUntil.Add(-maxTicketDebt))
	}
	return next
}

// catchUp makes the next tickets those of the current room state.
func (ts *tickets) catchUp() {
	ts.stateVersion, ts.weightyVersion = ts.state.version(), ts.state.weightyVersion()
}

// Tick sends a new ticket to every holder whose ticket is out of date.
func (ts *tickets) Tick(now time.Time) {
	if ts.authority == nil || ts.sessions.isStopping() || len(ts.roster.local) == 0 {
		ts.catchUp()
		return
	}
	if ts.weightyVersion != ts.state.weightyVersion() || ts.debtUntil.Sub(now) <= maxTicketDebt {
		ts.catchUp()
	}
	var state room.State
	for _, p := range ts.roster.local {
		last := &p.ticket
		if last.version == ts.stateVersion+1 && !isDue(last.renewAt, now) {
			continue
		}
		claim, isHolder := ts.muc.NextClaim(string(p.endpoint))
		if !isHolder {
			last.version = ts.stateVersion + 1
			continue
		}
		if state.Context == nil {
			state = ts.replica.Save()
		}
		t := &ticket.Ticket{
			Issuer: ts.self, Issued: now, Seat: claim.Seat, Nick: claim.Nick, Joined: claim.Joined, Header: state,
			Provisional: (ts.authority.recentlyStarted(now) || ts.opening.isProvisional()) && ts.replica.IsRestorable(now) && ts.replica.Value(room.FieldRestored.Key) == "",
		}
		if o, _ := ts.muc.Occupant(claim.Nick); o.Moderator() {
			t.Seniority = claim.Joined
		}
		*last = issuedTicket{ts.stateVersion + 1, t, now.Add(ticket.Renewal)}
		cost := time.Duration(ts.send(p, *t)) * time.Second / ticketBytesPerSecond
		ts.debtUntil = now.Add(max(ts.debtUntil.Sub(now), 0) + cost)
	}
}

// issueFinal resends everybody's last ticket, marked to say that this node interrupts the meeting: the other nodes
// cannot tell that from the meeting's end. It calls none of the engines.
func (ts *tickets) issueFinal(now time.Time) {
	for _, p := range ts.roster.local {
		if p.ticket.sent != nil {
			t := *p.ticket.sent
			t.Issued, t.Final = now, true
			ts.send(p, t)
		}
	}
}

// send returns the size of the stanza.
func (ts *tickets) send(p *participant, t ticket.Ticket) int {
	message := stanza.Envelope{Name: "message", From: ts.jid, To: p.jid}
	b := message.Append(nil, stanza.New(ticket.Namespace, "ticket").WithText(ticket.NewKey(ts.authority.primary()).Seal(ts.jid, t)).Bytes())
	p.session.Send(b)
	return len(b)
}

// spend invalidates p's tickets if it has left for a reason after which no restart should bring it back.
func (ts *tickets) spend(now time.Time, p *participant, cause muc.Cause) {
	if p.ticket.sent == nil || cause == muc.Gone || cause == muc.Failed || cause == muc.Moved {
		return
	}
	if p.ticket.sent.Seat != bare(p.jid) || ts.authority.recentlyStarted(now) { // otherwise none of its tickets would restore the room here
		ts.authority.spend(now, p.ticket.sent.Seat)
	}
}

// RenewTickets sends every holder a new ticket, which outlasts the removal of the previous secret.
func (r *Rooms) RenewTickets() {
	r.postToAll(func(c *Conference, now time.Time) {
		for _, p := range c.replication.tickets.roster.local {
			if p.ticket.sent != nil {
				p.ticket.version = 0
			}
		}
		c.replication.tickets.Tick(now)
	})
}
