package conference

import (
	"math"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/internal/ticket"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	// maxSpentSeats bounds the seats that a node remembers.
	maxSpentSeats = 1 << 16
	// successionDelay is how long a successor is the automatic owner before tickets say so. When the nodes of a cluster stop one
	// after the other, the role passes to whoever is still there.
	successionDelay = 30 * time.Second
)

// ticketAuthority is what the rooms of a node know together about tickets.
type ticketAuthority struct {
	key     ticket.Key
	self    identity.Name
	started time.Time
	serving func(identity.Name, time.Time) bool

	mu sync.Mutex
	// spent says when the holders of seats have left: their earlier tickets must not bring back a meeting that has ended. Seats are
	// random, and forgotten after [room.RestoreWindow].
	spent map[string]time.Time
}

func newTicketAuthority(cfg Config) *ticketAuthority {
	if cfg.TicketKey == nil {
		return nil
	}
	return &ticketAuthority{
		key: ticket.NewKey([32]byte(cfg.TicketKey)), self: identity.Name(cfg.Node), started: time.Now(), serving: cfg.Serving,
		spent: make(map[string]time.Time),
	}
}

// restarted reports whether clients may still be on their way back from before the start.
func (o *ticketAuthority) restarted(now time.Time) bool {
	return now.Sub(o.started) < room.RestoreWindow
}

// interrupted reports whether a restart or a panic may have taken the holder of t out of its meeting.
func (o *ticketAuthority) interrupted(now time.Time, t ticket.Ticket) bool {
	switch {
	case t.Final && now.Sub(t.Issued) < room.RestoreWindow:
	case !o.restarted(now), t.Issuer == o.self && !t.Issued.Before(o.started.Truncate(time.Millisecond)):
		return false
	case t.Issuer != o.self && o.serving != nil && o.serving(t.Issuer, t.Issued):
		return false
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	return t.Issued.After(o.spent[t.Seat])
}

func (o *ticketAuthority) spend(now time.Time, seat string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if _, known := o.spent[seat]; !known {
		if len(o.spent) >= maxSpentSeats {
			return
		}
		time.AfterFunc(room.RestoreWindow, func() {
			o.mu.Lock()
			defer o.mu.Unlock()
			delete(o.spent, seat)
		})
	}
	o.spent[seat] = now
}

// issuedTicket is what the last ticket of a participant says.
type issuedTicket struct {
	ticketContent
	sent     *ticket.Ticket // nil: none
	meeting  string
	returned bool      // its seat is from an earlier occupancy in that meeting
	renewAt  time.Time // zero: never
}

// ticketContent changes whenever the holders need new tickets. It is never zero.
type ticketContent struct {
	stateVersion uint64
	seniority    room.Time
}

// succession follows when the automatic owner joined.
type succession struct {
	known     bool
	seniority room.Time
	changeAt  time.Time // when a later one counts, zero: none waits
}

func (s *succession) follow(now time.Time, seniority room.Time) room.Time {
	switch {
	case !s.known, seniority <= s.seniority, !s.changeAt.IsZero() && !now.Before(s.changeAt):
		*s = succession{known: true, seniority: seniority}
	case s.changeAt.IsZero():
		s.changeAt = now.Add(successionDelay)
	}
	return s.seniority
}

// redeem returns what the ticket in a join claims, and restores the room from it where a restart has lost that. It returns false
// when st is no join of a client that asks for tickets.
func (c *Conference) redeem(now time.Time, jid string, st *stanza.Element) (muc.Claim, bool) {
	office := c.rooms.tickets
	if office == nil || st.Local != "presence" || st.Attr("type") != "" || c.byJID[jid] != nil {
		return muc.Claim{}, false
	}
	x := st.Child("http://jabber.org/protocol/muc", "x")
	if x == nil {
		return muc.Claim{}, false
	}
	presented := x.Child(ticket.Namespace, "ticket")
	if presented == nil || presented.Text == "" {
		return muc.Claim{}, presented != nil
	}
	t, err := office.key.Open(now, c.jid, presented.Text)
	if err != nil {
		c.log.Debug("a room ticket does not count", "error", err)
		return muc.Claim{}, true
	}
	if c.mayRestore(now, jid, t) {
		c.restore(now, t)
	}
	if room.FieldMeeting.Get(t.Header.Read(nil)) != room.FieldMeeting.Get(c.replica) || t.Joined <= room.FieldDestroyed.Get(c.replica).At {
		return muc.Claim{}, true
	}
	return muc.Claim{Seat: t.Seat, Nick: t.Nick, Joined: t.Joined, Password: c.rooms.cfg.Modules.Credential(t.Header.Read(c.rooms.cfg.Modules.Schema))}, true
}

func (c *Conference) mayRestore(now time.Time, jid string, t ticket.Ticket) bool {
	if len(c.expected) == 0 && c.muc.WouldOwn(jid) {
		return true
	}
	// Whatever let the first ticket in, a newer one of its meeting has to be able to correct it.
	prior, restoring := c.replica.Restoring(now)
	return c.mayEnter(jid) && (restoring && prior.Meeting == room.FieldMeeting.Get(t.Header.Read(nil)) || c.rooms.tickets.interrupted(now, t))
}

func (c *Conference) mayEnter(jid string) bool {
	if c.rooms.cfg.Login == nil {
		return true
	}
	rights, _ := c.rights(jid)
	return rights.Enter
}

func (c *Conference) restore(now time.Time, t ticket.Ticket) {
	before := room.FieldMeeting.Get(c.replica)
	if room.FieldMeeting.Get(t.Header.Read(nil)) != before && !c.rooms.tickets.interrupted(now, t) {
		t.Seniority = math.MaxUint64 // the holder reopens an empty room, which waits for no moderator
	}
	effects := c.replica.Restore(now, t.Header, t.Seniority, t.Provisional)
	if len(effects) == 0 {
		return
	}
	c.applyReplica(now, effects)
	c.applyMUC(now, c.muc.SetState(now, c.replica.Values())) // the room has forgotten it if everybody had to leave
	if room.FieldMeeting.Get(c.replica) != before {
		c.log.Info("a meeting is restored from a ticket", "locked", module.FieldPassword.Get(c.replica) != "")
	}
}

// issueTickets sends a ticket to every holder whose last one is out of date.
func (c *Conference) issueTickets(now time.Time) {
	office := c.rooms.tickets
	if office == nil || c.stopping || len(c.byEndpoint) == 0 {
		c.succession = succession{}
		return
	}
	meeting := room.FieldMeeting.Get(c.replica)
	content := ticketContent{stateVersion: c.headerVersion + 1, seniority: c.succession.follow(now, c.muc.Seniority())}
	var header room.State
	for _, p := range c.byEndpoint {
		last := &p.ticket
		if last.ticketContent == content && (last.renewAt.IsZero() || now.Before(last.renewAt)) {
			continue
		}
		if last.returned && last.meeting != meeting {
			if _, restoring := c.replica.Restoring(now); restoring { // it has the rank of another meeting: it must join anew
				c.applyMUC(now, c.muc.Interrupt(now, p.jid))
				continue
			}
		}
		claim, holds := c.muc.Certify(string(p.endpoint))
		if !holds || meeting == "" {
			last.ticketContent = content
			continue
		}
		if header.Context == nil {
			header = c.replica.Save()
		}
		t := &ticket.Ticket{
			Issuer: c.self, Issued: now, Seat: claim.Seat, Nick: claim.Nick, Joined: claim.Joined, Seniority: content.seniority, Header: header,
			Provisional: office.restarted(now) && c.replica.Young(now) && room.FieldRestored.Get(c.replica) == (room.Restoration{}),
		}
		*last = issuedTicket{content, t, meeting, claim.Seat != bare(p.jid), now.Add(ticket.Renewal)}
		c.sendTicket(p, *t)
	}
}

// issueFinalTickets repeats everybody's last ticket with the word that this node interrupts the meeting, which the other nodes cannot
// tell from its end. It asks none of the engines.
func (c *Conference) issueFinalTickets(now time.Time) {
	for _, p := range c.byEndpoint {
		if p.ticket.sent != nil {
			t := *p.ticket.sent
			t.Issued, t.Final = now, true
			c.sendTicket(p, t)
		}
	}
}

func (c *Conference) sendTicket(p *participant, t ticket.Ticket) {
	message := stanza.Envelope{Name: "message", From: c.jid, To: p.jid}
	p.session.Send(message.Append(nil, stanza.New(ticket.Namespace, "ticket").WithText(c.rooms.tickets.key.Seal(c.jid, t)).Bytes()))
}

// spendTickets notes that p has left for a reason after which no restart brings it back.
func (c *Conference) spendTickets(now time.Time, p *participant, cause muc.Cause) {
	if p.ticket.sent == nil || cause == muc.Gone || cause == muc.Failed || cause == muc.Moved {
		return
	}
	if office := c.rooms.tickets; p.ticket.returned || office.restarted(now) { // else it has no ticket that would restore here
		office.spend(now, p.ticket.sent.Seat)
	}
}
