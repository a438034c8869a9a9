package conference

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/conference/internal/mailbox"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

// core is the shared state of a conference's parts. It calls none of them, except by applying effects.
type core struct {
	part.Room
	id string // stands for the room in bridge channel URLs
	// main is the meeting's main room, and breakout the id of this room if it is another one.
	main     *core
	breakout string

	cfg           *Config
	rooms         *Rooms
	mailbox       *mailbox.Mailbox[*Conference, event]
	supervisor    *supervisor
	streams       streamIndex
	gate          *gate
	roster        *roster
	channelAccess channelAccess

	// ticketVersion grows with every change of the room state that must reach the tickets at once: all but votes,
	// admissions and the like.
	ticketVersion uint64
	stopping      bool // the node is shutting down

	hasTransports bool // as of the last round
	hasChanged    bool // the current tick has done something that other parts may follow
}

func (c *core) names() mapper.Mapper { return mapper.Mapper{Domain: c.cfg.Domain} }

// updateSequencer tells the MUC whether this node decides about the room state.
func (c *core) updateSequencer() { c.MUC.SetSequencer(c.Replica.Sequencer() == c.Self) }

// publish replicates p's current presence, sources and epoch.
func (c *core) publish(now time.Time, p *participant) {
	o, ok := c.MUC.Occupant(string(p.endpoint))
	if !ok {
		return
	}
	admitted := p.admitted
	p.admitted = nil // the replica keeps it from now on
	c.Effects.ApplyReplica(now, c.Replica.Put(now, room.Occupant{
		Endpoint: p.endpoint, JID: p.jid, Joined: o.Joined, Epoch: p.owner.Epoch(), Admitted: admitted, Presence: o.Presence,
		Sources: c.MUC.AllowedSources(o.Nick, p.sources),
	}))
}

// admit replicates that a local participant has passed the room's current restrictions.
func (c *core) admit(now time.Time, id room.EndpointID) {
	c.Effects.ApplyReplica(now, c.Replica.Admit(now, id))
}
