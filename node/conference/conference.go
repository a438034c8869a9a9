// Package conference is the part of a room that lives at one node: one loop with one mailbox that orders everything.
//
// A [Conference] owns four engines and calls them from its loop only: the room as XMPP (signaling/muc), one Jingle
// session per participant (signaling/focus), and who is sent what (node/sfu). Sockets belong to others: the XMPP stream
// of a client, its leg and its bridge channel put letters into the mailbox and are sent to without blocking.
//
//	stream ──stanza──▶ ┌────────────┐ ──▶ muc ──▶ stanzas to local clients
//	leg ───connected─▶ │ mailbox →  │ ──▶ focus ─▶ Jingle to one client
//	channel ─message─▶ │   loop     │ ──▶ sfu ───▶ source maps, forwarding tables
//	                   └────────────┘
//
// RTP never passes the loop: a leg hands packets to the sfu participant directly, and so does a link for the participants
// of other nodes.
//
// # Other nodes
//
// The room may stand on several nodes: each has a conference of its own, for its own clients. What the others must know
// goes through the room's replica (cascade/room): who is here, what they send and say, and the header. A room is opened
// when the mesh has said what the cluster knows of it and the nodes that hold it have told who is there, after a quarter of a
// second at the latest; what clients send meanwhile waits.
// The replica's header is the room's; on the sequencer's node the muc writes to it, elsewhere stanzas that would change it are
// sent to the sequencer, and the client is answered when the change has come back. Media of other nodes is pulled (cascade/route)
// while somebody here wants it, and sent to the nodes that pull it.
//
// A participant from whom nothing comes for five seconds, or whose node cannot be reached or has restarted, stays until its session is over: the others are told
// that its connection is lost, and it counts neither as company nor as the moderator that a room has by itself.
//
// A client that resumes here after a crash is told within a second who left at live nodes meanwhile. It goes on listing the others of its
// dead node until they have resumed or their minute is over, and the automatic moderator's role is kept free for three seconds.
//
// Where people log in ([Login]) a conference request is answered like the join that follows it: who may not open the room waits until somebody is there.
//
// Clients that ask for them get tickets (node/internal/ticket), by which they return to their seats and restore the room after a restart.
//
// Into a room of many people newcomers are let in as fast as their clients take everybody's presence.
//
// # Panics
//
// A panic in a room's loop, or where the edge or a link calls into its sfu, ends that room at this node and nothing else. It is logged once
// with the stack and counted ([Rooms.Panics]). The other nodes see this one leave the room. Its clients get a stream error, connect again and join
// a new conference, which takes the header from the nodes that hold the room; without any, from the tickets of its clients. A panic
// while a stanza is routed ends that stream.
//
// A panic that begins in what all rooms share still ends the process, also when a room made the call: the edge with its send batches, the mesh
// with its links and directory, the stream server, log-in and hand-over. So does one while a stream or a bridge channel is read and parsed.
//
// # Order and choices
//
// Order that clients can rely on: presence of an occupant comes before its sources, a source map is sent before the
// media of its slots, and the Jingle session of a participant ends before its unavailable presence.
//
// Choices where the design is silent: a participant is invited once its features are known and somebody else is there;
// a session that the client terminated without asking for a restart stays ended until the client joins anew, which an occupant may do, and
// gets a fresh session; a leg that dies under a living stream is replaced by a fresh session, and so is an offer that is not accepted within a minute. After four sessions in a row the next one has to wait: one every
// ten seconds, so that a client that restarts for ever costs the others little. [Rooms] finds the conference for a stanza, a bridge channel or
// a question of the admin API.
package conference

import (
	"log/slog"
	"net/netip"
	"runtime"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

const (
	// loneSessionTimeout is how long the media session of somebody left alone goes on.
	loneSessionTimeout = 20 * time.Second
	// tickInterval is how often the engines are asked what is due while media flows.
	tickInterval = 100 * time.Millisecond
	// inboundTickInterval is the same while media comes from other nodes: what is missing is asked for at these times.
	inboundTickInterval = 20 * time.Millisecond
	// idleInterval is how often they are asked while nothing is due.
	idleInterval = time.Minute
)

// Conference is one room at this node.
type Conference struct {
	rooms   *Rooms
	jid     string // bare JID of the room
	id      string // in bridge channel URLs
	log     *slog.Logger
	mailbox *mailbox

	aborted       chan struct{} // closed after a panic
	abortOnce     sync.Once
	joinedStreams map[string]Session // who has asked to join and has business here, by full JID; guarded by rooms.mu

	self     identity.Name
	mesh     Mesh
	replica  *room.Replica
	exchange *exchange
	opening  opening
	open     bool            // the cluster has said what it knows of the room
	held     []event         // until then
	others   []identity.Name // nodes that hold the room too
	reach    []identity.Name // nodes that can be reached
	remotes  map[room.EndpointID]*remote
	// recollects are the nodes that were asked what was said before.
	recollects  []identity.Name
	commands    map[uint64]*command
	asking      *remote // whose command is being carried out
	measured    time.Time
	lastCommand uint64

	headerVersion uint64 // counts the changes of the header
	succession    succession

	muc        *muc.Room
	sfu        *sfu.Room
	doors      channelAccess
	byJID      map[string]*participant
	byEndpoint map[room.EndpointID]*participant
	outside    map[string]Session // who asked something without being in: their answers go here
	aloneSince time.Time
	deserted   bool      // nobody was left whom somebody could talk to: media ended
	heldUntil  time.Time // see handingOver
	lingering  []lingeringSource
	expected   map[room.EndpointID]time.Time // who is to come, and until when
	contact    connectivity
	absent     map[room.EndpointID]*absentee
	recordsAt  time.Time         // see pushRecords
	newcomers  []newcomer        // at the door, the first first
	releases   []*releaseRequest // waiting until every stream of theirs is suspended
	without    int               // participants without sound and pictures
	openedFrom netip.Prefix      // where the room was opened from
	empty      bool
	stopping   bool // the node stops
}

func newConference(r *Rooms, jid, id string) *Conference {
	c := &Conference{
		rooms:         r,
		jid:           jid,
		id:            id,
		aborted:       make(chan struct{}),
		joinedStreams: make(map[string]Session),
		log:           r.cfg.Log.With("conference", id),
		self:          identity.Name(r.cfg.Node),
		mesh:          r.cfg.Mesh,
		remotes:       make(map[room.EndpointID]*remote),
		commands:      make(map[uint64]*command),
		sfu:           sfu.NewRoom(sfu.Config{Rand: r.cfg.Rand}),
		byJID:         make(map[string]*participant),
		byEndpoint:    make(map[room.EndpointID]*participant),
		outside:       make(map[string]Session),
		expected:      make(map[room.EndpointID]time.Time),
		contact:       newConnectivity(),
		empty:         true,
	}
	c.mailbox = newMailbox(func() { r.changed.add(c) })
	c.replica = room.NewReplica(room.Config{Self: c.self, Room: jid, Schema: r.cfg.Modules.Schema, Incarnation: uint64(time.Now().UnixMicro())})
	config := muc.Config{
		JID:    jid,
		Focus:  "focus@auth." + r.cfg.Domain + "/" + muc.FocusNick,
		Stamp:  c.replica.Stamp,
		Domain: r.cfg.Domain, Modules: r.cfg.Modules, Settings: r.cfg.Settings,
		Lost: func(nick string) bool { return c.contact.lost[room.EndpointID(nick)] },
	}
	if r.cfg.Login != nil {
		config.Rights = c.rights
	}
	if r.tickets != nil {
		config.Restarted = r.tickets.restarted
	}
	c.muc = muc.New(config)
	c.muc.SetFounded(false)
	c.exchange = newExchange(c.self, jid, c.mesh, c.sfu, c)
	c.opening.entered = time.Now()
	c.mesh.Enter(jid, meshRoom{c})
	return c
}

// run is the loop. It ends when the room is empty and nothing waits, or is aborted.
func (c *Conference) run() {
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	var spare []event
	var wait time.Duration
	for {
		select {
		case <-c.aborted:
			return
		case <-c.mailbox.ready:
		case <-timer.C:
			if wait < idleInterval { // something was due
				c.mailbox.touch()
			}
		}
		batch := c.mailbox.take(spare)
		if l := c.mailbox.jumped(); l != nil {
			l(c, time.Now())
		}
		for _, l := range batch {
			if l := c.mailbox.jumped(); l != nil {
				l(c, time.Now())
			}
			l(c, time.Now())
			runtime.Gosched() // many letters at once must not keep media from a processor
		}
		clear(batch)
		spare = batch
		now := time.Now()
		if c.stopping && len(c.byJID) > 0 { // who was on the way in
			c.shutdown(now)
		}
		c.due(now)
		empty := c.empty && c.open && len(c.expected)+len(c.newcomers) == 0
		needed := c.exchange.handingOff(now, empty) || c.handingOver(now)
		if empty && (!needed || c.stopping) && c.rooms.close(c) {
			c.withdraw(now)
			return
		}
		wait = c.wait(now)
		timer.Reset(wait)
	}
}

// served implements cast.
func (c *Conference) served(id room.EndpointID) (identity.Name, *sfu.Remote, bool) {
	if c.byEndpoint[id] != nil {
		return c.self, nil, true
	}
	if r := c.remotes[id]; r != nil {
		return r.node, r.media, true
	}
	return "", nil, false
}

func (c *Conference) later(f func()) { c.mailbox.add(func(*Conference, time.Time) { f() }) }

// due asks every engine what its time has come for.
func (c *Conference) due(now time.Time) {
	c.openDue(now)
	c.letIn(now)
	again := false
	for _, p := range c.byEndpoint {
		c.applyFocus(now, p, p.focus.Tick(now))
		if at := p.inviteAt; !at.IsZero() && !now.Before(at) {
			p.inviteAt, again = time.Time{}, true
			c.stayed(p)
		}
	}
	if again {
		c.headcount(now)
	}
	c.contact.orphans = c.replica.Orphans()
	c.contactDue(now)
	c.withoutDue(now)
	c.channelDue(now)
	c.applyMUC(now, c.muc.Tick(now))
	c.applyReplica(now, c.replica.Tick(now))
	c.exchange.tick(now)
	c.moveDue(now)
	c.retry(now)
	c.issueTickets(now)
	c.lagDue(now)
	c.absenceDue(now)
	c.showTopology(now)
	c.measure(now)
	for _, r := range c.remotes {
		r.media.Tick(now)
	}
	c.applySFU(now, c.sfu.Tick(now))
	c.exchange.shed(now)
	if !c.aloneSince.IsZero() && now.Sub(c.aloneSince) >= loneSessionTimeout {
		c.endLoneSession(now)
	}
}

func (c *Conference) wait(now time.Time) time.Duration {
	if !c.open && !c.opening.until.IsZero() {
		return max(c.opening.until.Sub(now), time.Millisecond)
	}
	if len(c.byEndpoint)+len(c.expected)+len(c.newcomers)+len(c.exchange.inbound) == 0 && !c.handingOver(now) {
		return time.Hour
	}
	next := now.Add(idleInterval)
	earliest := func(at time.Time) {
		if !at.IsZero() && at.Before(next) {
			next = at
		}
	}
	if len(c.exchange.inbound) > 0 {
		earliest(now.Add(inboundTickInterval))
	}
	if len(c.commands) > 0 {
		earliest(now.Add(tickInterval))
	}
	if len(c.newcomers) > 0 {
		earliest(now.Add(joinPollInterval))
	}
	for _, p := range c.byEndpoint {
		if p.transport != nil {
			earliest(now.Add(tickInterval))
		}
		earliest(p.focus.Next())
		earliest(p.inviteAt)
		earliest(p.withoutNext())
		earliest(p.topologyAt)
		earliest(p.channelDeadline)
		earliest(p.ticket.renewAt)
		if p.backlog != nil {
			earliest(p.backlog.deadline)
		}
	}
	if c.handingOver(now) {
		earliest(c.heldUntil)
	}
	for _, at := range c.expected {
		earliest(at)
	}
	for _, l := range c.lingering {
		earliest(l.until)
	}
	for _, a := range c.absent {
		earliest(a.deadline)
	}
	earliest(c.succession.changeAt)
	earliest(c.contactNext())
	earliest(c.muc.Next())
	earliest(c.replica.Next())
	earliest(c.exchange.subscriptions.Next())
	if at := c.opening.entered; !at.IsZero() {
		earliest(at.Add(stateTimeout))
	}
	if !c.aloneSince.IsZero() {
		earliest(c.aloneSince.Add(loneSessionTimeout))
	}
	return max(next.Sub(now), time.Millisecond)
}
