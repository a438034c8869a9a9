package conference

import (
	"math"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/internal/ticket"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// successionDelay is how long a successor must have been the automatic owner before tickets name it. When the nodes of
// a cluster stop one after the other, the role passes to whoever is still connected.
const successionDelay = 30 * time.Second

// Every change of the room state outdates the tickets of all holders. Changes that are not weighty, such as the votes
// of a large room, wait while the tickets that were sent exceed this rate.
const (
	ticketBytesPerSecond = 256 << 10
	maxTicketDebt        = 2 * time.Second
)

// issuedTicket describes a participant's most recent ticket.
type issuedTicket struct {
	ticketContent
	sent     *ticket.Ticket // nil if none was sent
	meeting  string
	returned bool      // its seat is from an earlier occupancy in that meeting
	renewAt  time.Time // zero: never
}

// ticketContent changes whenever the holders need new tickets. It is never zero.
type ticketContent struct {
	stateVersion uint64
	seniority    room.Time
}

// succession follows the join time of the automatic owner, delaying later ones by successionDelay.
type succession struct {
	known     bool
	seniority room.Time
	changeAt  time.Time // when a later join time takes effect; zero if none is pending
}

func (s *succession) follow(now time.Time, seniority room.Time) room.Time {
	switch {
	case !s.known, seniority <= s.seniority, isDue(s.changeAt, now):
		*s = succession{known: true, seniority: seniority}
	case s.changeAt.IsZero():
		s.changeAt = now.Add(successionDelay)
	}
	return s.seniority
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
		syncMUC(time.Time)
	}
	access   interface{ mayEnter(jid string) bool }
	sessions interface{ isStopping() bool }
	expected interface{ count() int }

	succession succession
	// stateVersion is the version of the room state that tickets are issued for, and weightyVersion its weighty part.
	stateVersion, weightyVersion uint64
	debtUntil                    time.Time // when the tickets that were sent are paid off
}

// redeem returns the claim of the ticket in a join, and restores the room from the ticket if a restart has lost it. It
// returns false unless st is the join of a client that asks for tickets.
func (ts *tickets) redeem(now time.Time, jid string, st *stanza.Element) (muc.Claim, bool) {
	if ts.authority == nil || st.Local != "presence" || st.Attr("type") != "" || ts.roster.byJID[jid] != nil {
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
	t, err := ts.authority.key.Open(now, ts.jid, presented.Text)
	if err != nil {
		ts.log.Debug("invalid room ticket", "error", err)
		return muc.Claim{}, true
	}
	if check := module.StoredCheck(t.Header.Read(ts.cfg.Modules.Schema)); check != "" && check != module.CheckOf(st) {
		return muc.Claim{}, true // its holder has another link now, which the old meeting would refuse
	}
	if ts.mayRestore(now, jid, t) {
		ts.restore(now, t)
	}
	if room.FieldMeeting.Get(t.Header.Read(nil)) != room.FieldMeeting.Get(ts.replica) || t.Joined <= room.FieldDestroyed.Get(ts.replica).At {
		return muc.Claim{}, true
	}
	password := ts.cfg.Modules.Credential(t.Header.Read(ts.cfg.Modules.Schema))
	return muc.Claim{Seat: t.Seat, Nick: t.Nick, Joined: t.Joined, Password: password}, true
}

func (ts *tickets) mayRestore(now time.Time, jid string, t ticket.Ticket) bool {
	if ts.expected.count() == 0 && ts.muc.WouldOwn(jid) {
		return true
	}
	// Whatever let the first ticket restore the room, a newer ticket of the same meeting must be able to correct it.
	prior, restoring := ts.replica.Restoring(now)
	return ts.access.mayEnter(jid) && (restoring && prior.Meeting == room.FieldMeeting.Get(t.Header.Read(nil)) || ts.authority.interrupted(now, t))
}

func (ts *tickets) restore(now time.Time, t ticket.Ticket) {
	before := room.FieldMeeting.Get(ts.replica)
	reopens := room.FieldMeeting.Get(t.Header.Read(nil)) != before && !ts.authority.interrupted(now, t)
	wasOwner := t.Joined <= t.Seniority
	if reopens {
		t.Seniority = math.MaxUint64 // an empty room waits for no moderator
	}
	effects := ts.replica.Restore(now, t.Header, t.Seniority, t.Provisional)
	if len(effects) == 0 {
		return
	}
	ts.effects.applyReplica(now, effects)
	ts.state.syncMUC(now)     // the MUC has reset its room state if everybody had to leave
	if reopens && !wasOwner { // a recording or a broadcast may have been stopped since; a host who reloads while alone keeps it
		if writes := append(module.ForgetRecordings(now, ts.replica), module.ForgetBroadcast(ts.replica)...); len(writes) > 0 {
			ts.effects.applyMUC(now, ts.muc.Write(now, writes...))
		}
	}
	if room.FieldMeeting.Get(ts.replica) != before {
		ts.log.Info("a meeting is restored from a ticket", "locked", module.FieldPassword.Get(ts.replica) != "")
	}
}

func (ts *tickets) Next(time.Time) time.Time {
	next := earliest(ts.succession.changeAt, ts.roster.earliestOf(func(p *participant) time.Time { return p.ticket.renewAt }))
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
		ts.succession = succession{}
		ts.catchUp()
		return
	}
	if ts.weightyVersion != ts.state.weightyVersion() || ts.debtUntil.Sub(now) <= maxTicketDebt {
		ts.catchUp()
	}
	meeting := room.FieldMeeting.Get(ts.replica)
	content := ticketContent{stateVersion: ts.stateVersion + 1, seniority: ts.succession.follow(now, ts.muc.Seniority())}
	var state room.State
	for _, p := range ts.roster.local {
		last := &p.ticket
		if last.ticketContent == content && !isDue(last.renewAt, now) {
			continue
		}
		if last.returned && last.meeting != meeting {
			if _, restoring := ts.replica.Restoring(now); restoring { // its rank is from another meeting: it must rejoin
				ts.effects.applyMUC(now, ts.muc.Interrupt(now, p.jid))
				continue
			}
		}
		claim, isHolder := ts.muc.NextClaim(string(p.endpoint))
		if !isHolder || meeting == "" {
			last.ticketContent = content
			continue
		}
		if state.Context == nil {
			state = ts.replica.Save()
		}
		t := &ticket.Ticket{
			Issuer: ts.self, Issued: now, Seat: claim.Seat, Nick: claim.Nick, Joined: claim.Joined, Seniority: content.seniority, Header: state,
			Provisional: ts.authority.recentlyStarted(now) && ts.replica.IsRestorable(now) && room.FieldRestored.Get(ts.replica) == (room.Restoration{}),
		}
		*last = issuedTicket{content, t, meeting, claim.Seat != bare(p.jid), now.Add(ticket.Renewal)}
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
	b := message.Append(nil, stanza.New(ticket.Namespace, "ticket").WithText(ts.authority.key.Seal(ts.jid, t)).Bytes())
	p.session.Send(b)
	return len(b)
}

// spend invalidates p's tickets if it has left for a reason after which no restart should bring it back.
func (ts *tickets) spend(now time.Time, p *participant, cause muc.Cause) {
	if p.ticket.sent == nil || cause == muc.Gone || cause == muc.Failed || cause == muc.Moved {
		return
	}
	if p.ticket.returned || ts.authority.recentlyStarted(now) { // otherwise none of its tickets would restore the room here
		ts.authority.spend(now, p.ticket.sent.Seat)
	}
}
