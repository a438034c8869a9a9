package conference

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/conference/internal/joinqueue"
	"github.com/atoll-mesh/atoll/node/conference/internal/mailbox"
	"github.com/atoll-mesh/atoll/node/mesh"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/lobby"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// participants are the parts that serve the clients of this node.
type participants struct {
	joins    *joinqueue.Queue
	gate     gate
	access   access
	sessions sessions

	lobby     waitingRoom
	breakouts breakouts
	visitors  visitors

	jingle        jingle
	sources       localSources
	encoders      encoders
	headcount     headcount
	forwarding    forwarding
	channelAccess channelAccess
	channels      channels
	topology      topology

	connectivity connectivity
	health       mediaHealth
	stats        stats

	departures departures
	expected   expectations
	arrivals   arrivals
	catchUp    catchUp
	absentees  absentees
	standby    standby
}

// pending returns the number of participants that are on their way in.
func (p *participants) pending() int {
	return p.expected.count() + p.joins.Len() + p.lobby.Waiting()
}

// replication are the parts that keep the room consistent with other nodes and across restarts.
type replication struct {
	peers         peers
	opening       opening
	meeting       meeting
	closing       closing
	state         roomState
	remotes       remotes
	speakers      speakers
	commands      commands
	confirmations confirmations
	history       history
	tickets       tickets
}

func newConference(r *Rooms, jid, id string) *Conference {
	cfg := &r.cfg
	c := &Conference{
		env:           &env{jid: jid, id: id, self: identity.Name(cfg.Node), cfg: cfg, log: cfg.Log.With("conference", id)},
		rooms:         r,
		joinedStreams: make(map[string]Session),
		sfu:           sfu.NewRoom(sfu.Config{Rand: cfg.Rand, SlowStart: true}),
		roster:        newRoster(),
	}
	c.main, c.breakout = c.names().Main(jid)
	c.mailbox = mailbox.New[event](maxQueuedEvents, func() { r.changed.add(c) })
	c.supervisor = newSupervisor(&r.panics, c.log)
	c.replica = room.NewReplica(room.Config{
		Self: c.self, Room: jid, Schema: cfg.Modules.Schema, Incarnation: uint64(time.Now().UnixMicro()),
		Vacant: func() bool { return c.muc.IsVacant() },
	})
	c.muc = newMUC(c)
	c.exchange = newExchange(c.self, jid, cfg.Mesh, c.sfu, exchangeHost{
		roster: c.roster, occupiedNodes: c.participants.connectivity.occupiedNodes,
		applySFU: c.applySFU, post: c.post, supervisor: c.supervisor,
	})
	wireSessions(c)
	wireMedia(c)
	wireHandOver(c)
	wireReplication(c)
	wireMeeting(c)
	c.modules = modules{
		env: c.env, muc: c.muc, replica: c.replica, roster: c.roster, effects: c, peers: &c.replication.peers, sources: &c.participants.sources,
		jingle: &c.participants.jingle,
	}
	c.observer = newObserver(c)
	wireRecordings(c)
	wireViewers(c)
	c.viewerCount = viewerCount{env: c.env, muc: c.muc, replica: c.replica, effects: c, peers: &c.replication.peers}
	c.timers = listTimers(c)
	cfg.Mesh.Enter(jid, meshRoom{c})
	return c
}

// listTimers returns every timer of a conference. They tick in this order, which clients see in the order of stanzas.
func listTimers(c *Conference) []timer {
	p, r := &c.participants, &c.replication
	return []timer{
		&r.opening,
		p.joins,
		&p.jingle,
		&p.connectivity,
		&p.health,
		&p.channels,
		&c.modules,
		timerFuncs{c.muc.Next, func(now time.Time) { c.applyMUC(now, c.muc.Tick(now)) }},
		timerFuncs{tick: p.encoders.Tick},
		timerFuncs{c.replica.Next, func(now time.Time) { c.applyReplica(now, c.replica.Tick(now)) }},
		c.exchange,
		&p.departures,
		&p.expected,
		timerFuncs{c.exchange.nextLingerDeadline, c.exchange.expireLingering},
		&r.commands,
		&r.confirmations,
		&p.lobby,
		&p.breakouts,
		&p.visitors,
		timerFuncs{tick: r.speakers.resignIfDeaf},
		&r.tickets,
		&p.catchUp,
		&p.absentees,
		timerFuncs{tick: r.closing.Tick},
		&r.meeting,
		&p.topology,
		&c.recordings,
		&c.viewers,
		&c.viewerCount,
		timerFuncs{tick: p.stats.collect},
		&p.forwarding,
		timerFuncs{tick: c.exchange.shed},
		&p.headcount,
		timerFuncs{tick: c.observer.Tick},
	}
}

func newMUC(c *Conference) *muc.Room {
	config := muc.Config{
		JID:        c.jid,
		Focus:      "focus@auth." + c.cfg.Domain + "/" + muc.FocusNick,
		Domain:     c.cfg.Domain,
		Modules:    c.cfg.Modules,
		Settings:   c.cfg.Settings,
		Recorder:   c.cfg.Recorder.Offer(),
		Stamp:      c.replica.Stamp,
		Incomplete: c.replica.IsIncomplete,
		MayAssign:  c.replication.state.mayAssign,
		Lost:       func(nick string) bool { return c.participants.connectivity.isLost(room.EndpointID(nick)) },
	}
	config.Throttle = func(now time.Time, jid string) muc.Throttle {
		return c.rooms.guesses.at(now, c.jid, c.roster.session(jid).Network())
	}
	if c.cfg.Login != nil {
		config.Rights = c.participants.access.rights
	}
	if c.rooms.tickets != nil {
		config.Restarted = c.rooms.tickets.recentlyStarted
	}
	if c.isBreakout() {
		config.Modules, config.Rights, config.QuietCreation = c.cfg.Modules.Breakout, c.participants.visitors.rights, true
	}
	m := muc.New(config)
	m.SetCreatedHere(false)
	return m
}

func wireSessions(c *Conference) {
	p, r := &c.participants, &c.replication
	p.joins = joinqueue.New(p.sessions.congested)
	p.gate = gate{roster: c.roster, joins: p.joins, opening: &r.opening}
	p.access = access{env: c.env, muc: c.muc, roster: c.roster, effects: c, gate: &p.gate, opening: &r.opening}
	p.sessions = sessions{
		env: c.env, muc: c.muc, roster: c.roster, effects: c, caps: &c.rooms.caps, streams: streamIndex{c},
		access: &p.access, jingle: &p.jingle, headcount: &p.headcount, departures: &p.departures, standby: &p.standby,
		state: &r.state, tickets: &r.tickets, commands: &r.commands, lobby: &p.lobby, breakouts: &p.breakouts, visitors: &p.visitors,
		meeting: &r.meeting, empty: true,
	}
	p.connectivity = connectivity{
		env: c.env, muc: c.muc, roster: c.roster, effects: c, peers: &r.peers, replica: c.replica, headcount: &p.headcount,
		lost:             make(map[room.EndpointID]bool),
		reported:         make(map[identity.Name][]room.EndpointID),
		unreachableSince: make(map[identity.Name]time.Time),
	}
}

func wireMedia(c *Conference) {
	p, r := &c.participants, &c.replication
	p.jingle = jingle{
		env: c.env, sfu: c.sfu, roster: c.roster, effects: c, peers: &r.peers, channelAccess: &p.channelAccess,
		counters: &c.rooms.media, supervisor: c.supervisor, mailbox: c.mailbox, post: c.post,
		headcount: &p.headcount, sources: &p.sources, forwarding: &p.forwarding, state: &r.state, encoders: &p.encoders,
	}
	p.encoders = encoders{
		env: c.env, muc: c.muc, sfu: c.sfu, replica: c.replica, roster: c.roster, effects: c,
		sessions: &p.sessions, jingle: &p.jingle, sources: &p.sources, state: &r.state, recordings: &c.recordings,
		opening: &r.opening, meeting: &r.meeting,
	}
	p.sources = localSources{muc: c.muc, sfu: c.sfu, roster: c.roster, effects: c, state: &r.state}
	p.headcount = headcount{roster: c.roster, connectivity: &p.connectivity, jingle: &p.jingle, recordings: &c.recordings, viewers: &c.viewers}
	p.forwarding = forwarding{sfu: c.sfu, roster: c.roster, effects: c}
	p.channels = channels{
		env: c.env, roster: c.roster, peers: &r.peers,
		forwarding: &p.forwarding, sources: &p.sources, jingle: &p.jingle, connectivity: &p.connectivity, topology: &p.topology,
	}
	p.topology = topology{env: c.env, roster: c.roster, peers: &r.peers, exchange: c.exchange}
	p.health = mediaHealth{
		log: c.log, roster: c.roster, counters: &c.rooms.media,
		hasCompany: func() bool { return p.headcount.hasCompany() && !p.sessions.isEmpty() },
	}
	p.stats = stats{
		roster: c.roster, packets: &c.rooms.media.packets, roundTrips: c.cfg.RoundTrips, remotes: &r.remotes, exchange: c.exchange,
	}
}

func wireHandOver(c *Conference) {
	p, r := &c.participants, &c.replication
	p.departures = departures{
		env: c.env, muc: c.muc, sfu: c.sfu, roster: c.roster, effects: c, channelAccess: &p.channelAccess,
		sessions: &p.sessions, jingle: &p.jingle, headcount: &p.headcount, connectivity: &p.connectivity, catchUp: &p.catchUp,
		remotes: &r.remotes, exchange: c.exchange, visitors: &p.visitors,
	}
	p.expected = expectations{sfu: c.sfu, effects: c, opening: &r.opening, state: &r.state, deadlines: make(map[room.EndpointID]time.Time)}
	p.arrivals = arrivals{
		env: c.env, muc: c.muc, sfu: c.sfu, replica: c.replica, roster: c.roster, effects: c,
		sessions: &p.sessions, jingle: &p.jingle, forwarding: &p.forwarding, headcount: &p.headcount, connectivity: &p.connectivity,
		expected: &p.expected, catchUp: &p.catchUp, standby: &p.standby, state: &r.state, remotes: &r.remotes, exchange: c.exchange,
		lobby: &p.lobby, visitors: &p.visitors, meeting: &r.meeting,
	}
	p.catchUp = catchUp{env: c.env, muc: c.muc, replica: c.replica, roster: c.roster, effects: c, peers: &r.peers, absentees: &p.absentees, lobby: &p.lobby}
	p.absentees = absentees{muc: c.muc, replica: c.replica, roster: c.roster, effects: c, connectivity: &p.connectivity}
	p.standby = standby{
		env: c.env, roster: c.roster, catchUp: &p.catchUp, visitors: &p.visitors,
		postReadOnly: func(t task) { c.mailbox.PutReadOnly(func(_ *Conference, now time.Time) { t(now) }) },
	}
}

func wireReplication(c *Conference) {
	p, r := &c.participants, &c.replication
	r.peers = peers{mesh: c.cfg.Mesh}
	r.opening = opening{
		muc: c.muc, replica: c.replica, effects: c, peers: &r.peers, meeting: &r.meeting, deadline: time.Now().Add(mesh.LookupTimeout),
		skipped: make(map[identity.Name]bool), digests: make(map[identity.Name]room.Digest),
	}
	r.meeting = meeting{
		env: c.env, muc: c.muc, replica: c.replica, roster: c.roster, effects: c,
		opening: &r.opening, closing: &r.closing, history: &r.history, standby: &p.standby, state: &r.state,
	}
	r.closing = closing{
		env: c.env, muc: c.muc, replica: c.replica, roster: c.roster, state: &r.state, sessions: &p.sessions, lobby: &p.lobby, absentees: &p.absentees,
	}
	r.state = roomState{
		env: c.env, muc: c.muc, replica: c.replica, roster: c.roster, effects: c, expected: &p.expected, standby: &p.standby,
		meeting: &r.meeting, opening: &r.opening, sessions: &p.sessions,
		lobby: &p.lobby, confirmations: &r.confirmations, recordings: &c.recordings, viewers: &c.viewers, viewerCount: &c.viewerCount,
	}
	r.confirmations = confirmations{env: c.env, muc: c.muc, replica: c.replica, peers: &r.peers, effects: c}
	r.remotes = remotes{
		env: c.env, muc: c.muc, sfu: c.sfu, replica: c.replica, roster: c.roster, effects: c, peers: &r.peers,
		channelAccess: &p.channelAccess, headcount: &p.headcount, standby: &p.standby, speakers: &r.speakers, exchange: c.exchange,
	}
	r.speakers = speakers{env: c.env, sfu: c.sfu, replica: c.replica, roster: c.roster, effects: c, peers: &r.peers, recordings: &c.recordings, viewers: &c.viewers}
	r.commands = commands{
		env: c.env, muc: c.muc, replica: c.replica, roster: c.roster, effects: c, peers: &r.peers, pending: make(map[uint64]*command),
	}
	r.history = history{
		env: c.env, muc: c.muc, replica: c.replica, effects: c, peers: &r.peers,
		until: time.Now().Add(historyWindow), replies: make(map[identity.Name]*historyReply),
	}
	r.tickets = tickets{
		env: c.env, muc: c.muc, replica: c.replica, roster: c.roster, effects: c, authority: c.rooms.tickets,
		state: &r.state, access: &p.access, sessions: &p.sessions, expected: &p.expected, meeting: &r.meeting, closing: &r.closing, opening: &r.opening,
	}
	if c.isBreakout() { // the tickets of the main room apply
		r.tickets.authority = nil
	}
}

func wireRecordings(c *Conference) {
	p, r := &c.participants, &c.replication
	c.recordings = recordings{
		env: c.env, muc: c.muc, sfu: c.sfu, replica: c.replica, roster: c.roster, effects: c, peers: &r.peers,
		opening: &r.opening, state: &r.state, headcount: &p.headcount, connectivity: &p.connectivity, supervisor: c.supervisor,
	}
}

func wireViewers(c *Conference) {
	p, r := &c.participants, &c.replication
	c.viewers = viewers{
		env: c.env, muc: c.muc, sfu: c.sfu, replica: c.replica, roster: c.roster, effects: c, peers: &r.peers,
		state: &r.state, headcount: &p.headcount, connectivity: &p.connectivity, supervisor: c.supervisor,
		counters: &c.rooms.media.audiences, count: &c.viewerCount, admitted: make(map[*Admission]struct{}),
	}
}

func wireMeeting(c *Conference) {
	p, r := &c.participants, &c.replication
	p.lobby = waitingRoom{
		env: c.env, muc: c.muc, replica: c.replica, roster: c.roster, peers: &r.peers, streams: streamIndex{c},
		access: &p.access, sessions: &p.sessions, state: &r.state,
		Lobby: lobby.New(lobby.Config{JID: c.names().Lobby(c.jid), Room: c.jid, Venue: c.names().Public(c.jid), Meeting: &p.lobby, Stamp: c.replica.Stamp}),
	}
	p.breakouts = breakouts{
		env: c.env, rooms: c.rooms, muc: c.muc, replica: c.replica, roster: c.roster, effects: c, lobby: &p.lobby,
		headcount: &p.headcount, departures: &p.departures, sessions: &p.sessions, arrivals: &p.arrivals, jingle: &p.jingle, state: &r.state,
	}
	p.visitors = visitors{env: c.env, rooms: c.rooms, muc: c.muc, roster: c.roster, effects: c, sessions: &p.sessions}
}
