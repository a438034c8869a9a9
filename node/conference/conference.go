package conference

import (
	"log/slog"
	"net/netip"
	"runtime"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/conference/internal/mailbox"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

const (
	// tickInterval is how often the timers run while media flows.
	tickInterval = 100 * time.Millisecond
	// inboundTickInterval replaces it while media arrives from other nodes: NACKs are sent at these ticks.
	inboundTickInterval = 20 * time.Millisecond
	// idleInterval is how often the timers run while nothing is due.
	idleInterval = time.Minute

	// maxQueuedEvents bounds the mailbox of one conference. Each sender has a bound of its own (a stream and a bridge
	// channel their rates, a transport its two events); this one covers many senders at once and a stalled loop.
	maxQueuedEvents = 1 << 16
)

// event is something that happened to a conference. It runs on the conference's loop.
type event func(c *Conference, now time.Time)

// task is work that a part has deferred. It runs on the conference's loop.
type task = func(now time.Time)

// env is what stays constant during the life of a conference.
type env struct {
	jid string // bare JID of the room
	id  string // stands for the room in bridge channel URLs
	// main is the JID of the meeting's main room, and breakout the id of this room if it is another one.
	main, breakout string
	self           identity.Name
	cfg            *Config
	log            *slog.Logger
}

func (e *env) isBreakout() bool     { return e.breakout != "" }
func (e *env) names() mapper.Mapper { return mapper.Mapper{Domain: e.cfg.Domain} }

// Conference is one room at this node.
type Conference struct {
	*env
	rooms      *Rooms
	mailbox    *mailbox.Mailbox[event]
	supervisor *supervisor

	// These two fields are guarded by rooms.mu.
	joinedStreams map[string]Session // streams that are in the room or have asked to join, by full JID
	openedFrom    netip.Prefix       // the address of the client that opened the room

	muc     *muc.Room
	replica *room.Replica
	sfu     *sfu.Room
	roster  *roster

	participants participants
	replication  replication
	exchange     *exchange
	modules      modules
	timers       []timer
	observer     observer
	recordings   recordings
	viewers      viewers
	viewerCount  viewerCount
}

// serve is the conference's goroutine.
func (c *Conference) serve() {
	func() {
		defer c.supervisor.contain()
		c.run()
	}()
	select {
	case <-c.supervisor.aborted:
		c.tearDown()
	default:
	}
}

// run is the event loop. It returns when the room is empty and no event is queued, or when the room is aborted.
func (c *Conference) run() {
	wakeup := time.NewTimer(time.Hour)
	defer wakeup.Stop()
	var batch []event
	var sleep time.Duration
	for {
		select {
		case <-c.supervisor.aborted:
			return
		case <-c.mailbox.Ready():
		case <-wakeup.C:
			if sleep < idleInterval { // something was due
				c.mailbox.MarkChanged()
			}
		}
		batch = c.mailbox.Take(batch)
		c.runUrgent()
		for _, e := range batch {
			c.runUrgent()
			e(c, time.Now())
			runtime.Gosched() // a burst of events must not starve media of a processor
		}
		clear(batch)

		now := time.Now()
		if c.participants.sessions.isStopping() && len(c.roster.byJID) > 0 { // joins that were queued at the shutdown
			c.shutdown(now)
		}
		for _, t := range c.timers {
			t.Tick(now)
		}
		if c.mayClose(now) && c.rooms.close(c) {
			c.withdraw(now)
			return
		}
		sleep = c.sleepTime(now)
		wakeup.Reset(sleep)
	}
}

func (c *Conference) runUrgent() {
	if e, ok := c.mailbox.TakeUrgent(); ok {
		e(c, time.Now())
	}
}

// post runs t on the loop. Any goroutine may call it.
func (c *Conference) post(t task) {
	c.mailbox.PutUnbounded(func(_ *Conference, now time.Time) { t(now) })
}

// sleepTime returns how long the loop may sleep if no event arrives.
func (c *Conference) sleepTime(now time.Time) time.Duration {
	if deadline := c.replication.opening.Next(now); !deadline.IsZero() {
		return max(earliest(deadline, c.replica.Next()).Sub(now), time.Millisecond)
	}
	idle := len(c.roster.local) == 0 && c.participants.pending() == 0 && !c.isHolding() && !c.exchange.receiving()
	if idle && !c.participants.departures.inProgress(now) {
		return time.Hour
	}
	next := now.Add(idleInterval)
	for _, t := range c.timers {
		next = earliest(next, t.Next(now))
	}
	return max(next.Sub(now), time.Millisecond)
}

// isHolding reports whether a recording or viewers keep this node in the room.
func (c *Conference) isHolding() bool { return c.recordings.isHolding() || c.viewers.isHolding() }

// mayClose reports whether the room is empty and no other node depends on it.
func (c *Conference) mayClose(now time.Time) bool {
	p := &c.participants
	empty := p.sessions.isEmpty() && c.replication.opening.isOpen() && p.pending() == 0
	needed := c.exchange.handingOff(now, empty && !c.isHolding()) || p.departures.inProgress(now) || c.isHolding()
	return empty && (!needed || p.sessions.isStopping())
}

// shutdown empties the room because the node stops.
func (c *Conference) shutdown(now time.Time) {
	if c.replication.opening.hold(c.shutdown) {
		c.replication.opening.deadline = now
		return
	}
	c.replication.tickets.catchUp()
	c.replication.tickets.Tick(now)
	c.replication.tickets.issueFinal(now)
	c.recordings.shutdown(now)
	c.viewers.shutdown(now)
	c.participants.sessions.stop(now)
}

// withdraw tells the other nodes that this node no longer holds the room.
func (c *Conference) withdraw(now time.Time) {
	c.exchange.close(now)
	c.participants.lobby.withdraw()
	c.applyReplica(now, c.replica.Leave(now))
	c.cfg.Mesh.Leave(c.jid, meshRoom{c})
}
