package conference

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/mesh"
	"github.com/atoll-mesh/atoll/node/mesh/exchange"
	"github.com/atoll-mesh/atoll/node/mesh/replication"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/lobby"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// parts are the jobs of a conference. Each depends only on the [core] and on those before it, which
// TestPartsHaveNoCycle checks.
type parts struct {
	// What outlasts the meeting.
	stored *storedRoom

	// The media and the room state at other nodes.
	exchange      *exchange.Exchange
	commands      *commands
	confirmations *replication.Confirmations
	registration  *registration
	state         *roomState
	history       *replication.History
	speakingTimes *replication.SpeakingTimes

	// Who is here.
	access    *access
	lobby     *waitingRoom
	visitors  *visitors
	locals    *locals
	absentees *absentees
	expected  *expectations
	catchUp   *catchUp
	standby   *standby

	// Which meeting the room holds.
	closing *closing
	meeting *meeting
	opening *opening
	tickets *tickets

	// Media.
	sources      *localSources
	forwarding   *forwarding
	jingle       *jingle
	topology     *topology
	channels     *channels
	connectivity *connectivity
	health       *mediaHealth
	modules      *modules
	speakers     *replication.Speakers
	remotes      *remotes
	stats        *stats

	// The ways in and out.
	departures *departures
	arrivals   *arrivals
	sessions   *sessions
	breakouts  *breakouts
}

func (c *Conference) buildParts() {
	k, cfg := &c.core, c.cfg
	authority := c.rooms.tickets
	if c.IsBreakout { // its visitors remain occupants of the main room, and hold that room's tickets
		authority = nil
	}
	c.stored = newStoredRoom(k)
	c.exchange = exchange.New(&c.Room, cfg.Mesh, cfg.Datagrams)

	c.commands = &commands{core: k, applyFor: c.applyMUCFor, pending: make(map[uint64]*command)}
	c.confirmations = &replication.Confirmations{Room: &c.Room}
	c.registration = &registration{core: k, confirmations: c.confirmations}
	c.Register = c.registration.register
	c.state = &roomState{core: k, registration: c.registration}
	c.history = replication.NewHistory(time.Now(), &c.Room)
	c.speakingTimes = &replication.SpeakingTimes{Room: &c.Room, Main: &c.main.Room}

	c.access = &access{core: k, stored: c.stored}
	c.lobby = &waitingRoom{core: k, access: c.access}
	c.lobby.Lobby = lobby.New(lobby.Config{
		JID: c.names().Lobby(c.JID), Room: c.JID, Venue: c.names().Public(c.JID), Meeting: c.lobby, LoggedIn: c.lobby.isLoggedIn, Stamp: c.Replica.Stamp,
		IsCaller: func(jid string) bool { return muc.IsCaller(cfg.Domain, jid) },
	})
	c.visitors = &visitors{core: k}
	c.locals = &locals{core: k, commands: c.commands}
	c.absentees = &absentees{core: k}
	c.expected = &expectations{core: k, deadlines: make(map[room.EndpointID]time.Time)}
	c.catchUp = &catchUp{core: k, lobby: c.lobby, absentees: c.absentees}
	c.standby = &standby{core: k, catchUp: c.catchUp, visitors: c.visitors}

	c.closing = &closing{core: k, lobby: c.lobby, absentees: c.absentees}
	c.meeting = &meeting{core: k, access: c.access, closing: c.closing, history: c.history, standby: c.standby, registration: c.registration}
	c.opening = &opening{
		history: c.history,
		core:    k, meeting: c.meeting, deadline: time.Now().Add(mesh.LookupTimeout),
		skipped: make(map[identity.Name]bool), digests: make(map[identity.Name]room.Digest),
	}
	c.tickets = &tickets{core: k, access: c.access, expected: c.expected, opening: c.opening, meeting: c.meeting, closing: c.closing, authority: authority}

	c.sources = &localSources{core: k}
	c.forwarding = &forwarding{core: k, exchange: c.exchange}
	c.jingle = &jingle{core: k, sources: c.sources, forwarding: c.forwarding}
	c.topology = &topology{core: k, exchange: c.exchange}
	c.channels = &channels{core: k, forwarding: c.forwarding, sources: c.sources, jingle: c.jingle, topology: c.topology}
	c.connectivity = &connectivity{core: k, jingle: c.jingle, reported: make(map[identity.Name][]room.EndpointID)}
	c.health = &mediaHealth{core: k, jingle: c.jingle}
	c.modules = &modules{core: k, sources: c.sources, jingle: c.jingle}
	c.speakers = &replication.Speakers{Room: &c.Room}
	c.remotes = &remotes{core: k, jingle: c.jingle, standby: c.standby, exchange: c.exchange}
	c.stats = &stats{core: k, remotes: c.remotes, exchange: c.exchange}

	c.departures = &departures{
		core: k, locals: c.locals, jingle: c.jingle, catchUp: c.catchUp, visitors: c.visitors, remotes: c.remotes, exchange: c.exchange,
	}
	c.arrivals = &arrivals{
		core: k, locals: c.locals, jingle: c.jingle, forwarding: c.forwarding, expected: c.expected, meeting: c.meeting, catchUp: c.catchUp,
		standby: c.standby, remotes: c.remotes, lobby: c.lobby, exchange: c.exchange, access: c.access,
	}
	c.sessions = &sessions{
		core: k, access: c.access, locals: c.locals, jingle: c.jingle, departures: c.departures, standby: c.standby, tickets: c.tickets,
		meeting: c.meeting, lobby: c.lobby, visitors: c.visitors,
	}
	c.breakouts = &breakouts{core: k, lobby: c.lobby, departures: c.departures, arrivals: c.arrivals, jingle: c.jingle, wakeRooms: c.loop.wakeBreakouts}
}

// listParts returns the parts that the loop calls. Clients see their order in the order of stanzas.
func (c *Conference) listParts() []part.Part {
	return slices.Concat([]part.Part{
		c.opening, part.Timer(func() time.Time { return c.opening.presumedUntil }, c.endPresumption), c.gate, c.access, c.visitors, c.jingle, c.connectivity, c.health, c.channels, c.modules,
		part.Timer(c.MUC.Next, func(now time.Time) { c.ApplyMUC(now, c.MUC.Tick(now)) }),
	}, c.featureParts(part.Joining), []part.Part{
		part.Timer(c.Replica.Next, func(now time.Time) { c.ApplyReplica(now, c.Replica.Tick(now)) }),
	}, c.featureParts(part.Routing), []part.Part{
		c.exchange, c.departures, c.expected, c.commands, c.confirmations, c.lobby, c.breakouts, c.speakers, c.tickets,
		c.catchUp, c.absentees, c.closing, c.meeting, c.topology,
	}, c.featureParts(part.Receiving), []part.Part{
		c.standby, c.stats, c.forwarding,
		c.speakingTimes, // after the SFU's tick
		part.Timer(c.jingle.loneDeadline, c.jingle.endLoneSession),
		c.stored,
	}, c.featureParts(part.Reporting))
}

// listRoutineParts returns the parts that are due often, and whose timers concern the others only through effects.
func (c *Conference) listRoutineParts() []part.Part {
	return []part.Part{c.connectivity, c.exchange, c.forwarding, c.speakingTimes}
}
