package conference

import (
	"net/netip"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

const (
	// maxQueuedEvents bounds the mailbox of one conference. Each sender has a bound of its own (a stream and a bridge
	// channel their rates, a transport its two events); this one covers many senders at once and a stalled loop.
	maxQueuedEvents = 1 << 16
)

// event is something that happened to a conference. It runs on its meeting's loop.
type event func(c *Conference, now time.Time)

// task is work that a part has deferred. It runs on the loop.
type task = func(now time.Time)

// Conference is one room at this node.
type Conference struct {
	core
	parts
	schedule
	all  []part.Part
	loop *loop

	frameHandlers []part.FrameHandler // of the features

	// These two fields are guarded by rooms.mu.
	joinedStreams map[string]Session // streams that are in the room or have asked to join, by full JID
	openedFrom    netip.Prefix       // the address of the client that opened the room
}

// newConference returns a breakout room of main, or a main room with a new loop if that is nil.
func newConference(r *Rooms, jid, id string, main *Conference) *Conference {
	cfg, self := &r.cfg, identity.Name(r.cfg.Node)
	c := &Conference{core: core{id: id, cfg: cfg, rooms: r, roster: newRoster(self)}, joinedStreams: make(map[string]Session)}
	log := cfg.Log.With("conference", id)
	if main == nil {
		c.loop = newLoop(c, newSupervisor(&r.panics, log))
	} else {
		c.loop = main.loop
	}
	_, c.breakout = c.names().Main(jid)
	c.main = &c.loop.main.core
	c.supervisor = c.loop.supervisor
	c.mailbox = c.loop.queue.Add(c, maxQueuedEvents, func() { r.changed.add(c) })
	c.streams = streamIndex{c}
	c.gate = newGate(&c.core)
	c.Room = part.Room{
		JID: jid, IsBreakout: c.breakout != "", Main: &c.main.Room, Domain: cfg.Domain, Self: self, Log: log,
		Meeting: meetingStatus{c}, NewOccupant: c.newOccupant, VisitUpstreams: c.visitUpstreams,
		SFU: sfu.NewRoom(sfu.Config{
			Rand: cfg.Rand, SlowStart: true, Governor: cfg.Governor, Contain: c.supervisor.contain, Wake: c.mailbox.Wake,
		}),
		Governor: cfg.Governor,
		Replica: room.NewReplica(room.Config{
			Self: self, Room: jid, Schema: cfg.Modules.Schema, Incarnation: uint64(time.Now().UnixMicro()),
			Vacant: func() bool { return c.MUC.IsVacant() },
		}),
		Peers:   part.Peers{Links: cfg.Mesh, Reachable: func() []identity.Name { return cfg.Mesh.Reachable(jid) }},
		Effects: c, Roster: c.roster, Gate: c.gate, Contain: c.supervisor.contain,
		IsForbidden: func() bool { return cfg.refusal(jid) != "" },
		Post:        func(t task) { c.mailbox.PutUnbounded(func(_ *Conference, now time.Time) { t(now) }) },
		Receivers:   make(map[room.EndpointID]func(room.Kind, []sfu.Mapping)),
	}
	c.buildParts()
	c.buildFeatureParts()
	c.MUC = c.newMUC()
	c.all = c.listParts()
	c.routine = c.listRoutineParts()
	return c
}

func (c *Conference) newMUC() *muc.Room {
	config := muc.Config{
		JID:        c.JID,
		Focus:      "focus@auth." + c.cfg.Domain + "/" + muc.FocusNick,
		Domain:     c.cfg.Domain,
		Modules:    c.cfg.Modules,
		Settings:   c.cfg.Settings,
		Stamp:      c.Replica.Stamp,
		Incomplete: c.Replica.IsIncomplete,
		MayAssign:  c.state.mayAssign,
		Lost:       func(nick string) bool { return c.roster.lost[room.EndpointID(nick)] },
	}
	config.SocketURL = func(jid string) string {
		s := c.roster.session(jid)
		if s == nil {
			return ""
		}
		return s.SocketURL()
	}
	config.Throttle = func(now time.Time, jid string) muc.Throttle {
		return c.rooms.guesses.at(now, c.JID, c.roster.session(jid).Network())
	}
	if c.cfg.Login != nil {
		config.Rights = c.access.rights
		config.HasLogins = c.cfg.Login.Active
	}
	if c.rooms.tickets != nil {
		config.Restarted = c.rooms.tickets.recentlyStarted
	}
	if c.IsBreakout {
		config.Modules = c.cfg.Modules.Breakout
		config.Rights = c.visitors.rights
		config.QuietCreation = true
	}
	c.extendMUC(&config)
	m := muc.New(config)
	m.SetCreatedHere(false)
	return m
}

func (c *Conference) isHolding() bool { return slices.ContainsFunc(c.all, part.Part.IsHolding) }

// mayClose reports whether the room is empty and no other node depends on it.
func (c *Conference) mayClose(now time.Time) bool {
	empty := c.roster.isEmpty && c.gate.IsOpen() && !c.isHolding()
	needed := c.exchange.IsHandingOff(now, empty) || c.departures.inProgress(now)
	return empty && (!needed || c.stopping)
}

// shutdown empties the room because the node stops.
func (c *Conference) shutdown(now time.Time) {
	if c.gate.Hold(c.shutdown) {
		c.opening.hurry(now)
		return
	}
	for _, p := range c.all {
		p.Stop(now)
	}
	c.sessions.stop(now)
}

// withdraw tells the other nodes that this node no longer holds the room.
func (c *Conference) withdraw(now time.Time) {
	c.exchange.Close(now)
	c.lobby.withdraw()
	c.ApplyReplica(now, c.Replica.Leave(now))
	c.rooms.left(c)
}
