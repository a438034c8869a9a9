package conference

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/part"
)

// meshRoom is a conference as the mesh calls it. Every call becomes an event.
type meshRoom struct{ c *Conference }

func (m meshRoom) Claimed(answer directory.Answer, state []byte) {
	m.c.Post(func(now time.Time) { m.c.opening.claimed(now, answer, state) })
}

func (m meshRoom) Holders(nodes []identity.Name) {
	m.c.Post(func(now time.Time) { m.c.holdersChanged(now, nodes) })
}

func (m meshRoom) Reachable(nodes []identity.Name) {
	m.c.Post(func(now time.Time) { m.c.reachableChanged(now, nodes) })
}

func (m meshRoom) Linked(node identity.Name) {
	m.c.Post(func(now time.Time) { m.c.linkUp(now, node) })
}

func (m meshRoom) Unlinked(node identity.Name) {
	m.c.Post(func(now time.Time) { m.c.linkDown(now, node) })
}

// Frame drops the frame if the mailbox is full: replicas repair themselves.
func (m meshRoom) Frame(from identity.Name, f wire.Frame) {
	m.c.mailbox.Put(func(c *Conference, now time.Time) {
		if err := c.handleFrame(now, from, f); err != nil {
			c.cfg.Mesh.Misbehaved(from, err)
		}
	})
}

func (c *Conference) holdersChanged(now time.Time, nodes []identity.Name) {
	nodes = c.opening.withPresumed(nodes)
	added := slices.DeleteFunc(slices.Clone(nodes), c.Peers.IsHolder)
	c.Peers.Holders = nodes
	c.history.Request(now)
	for o := range part.All[part.PeerObserver](&c.Room) {
		o.HoldersChanged(now)
	}
	c.connectivity.announce(added...)
	c.lobby.Republish()
	c.ApplyReplica(now, c.Replica.SetPeers(now, nodes))
	c.exchange.Reroute(now)
}

func (c *Conference) reachableChanged(now time.Time, nodes []identity.Name) {
	c.sessions.enforceBinding()
	c.exchange.Confine(c.cfg.Policy().Area(c.JID))
	c.connectivity.reachableChanged(now, nodes)
	c.ApplyReplica(now, c.Replica.SetReachable(now, nodes))
	c.exchange.Reroute(now)
}

func (c *Conference) linkUp(now time.Time, node identity.Name) {
	c.history.Request(now)
	c.connectivity.announce(node)
	c.speakingTimes.LinkUp(now)
	c.ApplyReplica(now, c.Replica.LinkUp(now, node))
	c.exchange.Reroute(now)
}

func (c *Conference) linkDown(now time.Time, node identity.Name) {
	c.exchange.LinkDown(now, node)
	c.commands.linkDown(node)
	c.exchange.Reroute(now)
}

// handleFrame dispatches a frame from another node. An error means that the node broke the protocol.
func (c *Conference) handleFrame(now time.Time, from identity.Name, f wire.Frame) error {
	switch f := f.(type) {
	case wire.Replica:
		return c.handleReplica(now, from, f.Message)
	case wire.Follow:
		effects, err := c.Replica.HandleFollow(now, from, f.Follow)
		c.ApplyReplica(now, effects)
		return err
	case wire.Summary: // for the room's former shadow
	case wire.CommandDone:
		c.commands.handleDone(from, f)
	case wire.CommandRefused:
		c.commands.handleRefused(now, from, f)
	case wire.Deliver:
		return c.commands.handleReply(now, from, f)
	case wire.Departed:
		c.remotes.handleTombstone(now, f)
	case wire.HistoryRequest:
		c.history.HandleRequest(now, from, f)
	case wire.Attendance:
		return c.history.HandleAttendance(now, from, f)
	case wire.Lobby:
		if c.Replica.InSync(from) { // the list is repeated
			c.lobby.handleFrame(now, from, f)
		}
	case wire.Holders:
		c.confirmations.HandleStored(f.Stored)
	case wire.HistoryReply:
		return c.history.HandleReply(now, from, f)
	case wire.ReplayRequest:
		c.catchUp.handleRecall(from, f)
	case wire.ReplayReply:
		return c.catchUp.handleRecalled(now, from, f)
	case wire.ConnectionLost:
		c.connectivity.handleReport(from, f.Endpoints)
	case wire.Subscribe, wire.Update, wire.Backup, wire.Routed, wire.Unsubscribe, wire.Subscribed, wire.Receiving:
		return c.exchange.HandleFrame(now, from, f)
	default:
		return c.handleMeetingFrame(now, from, f)
	}
	return nil
}

// handleMeetingFrame dispatches the frames that count only from a node that holds the same meeting, unless a feature
// asks for those of rivals.
func (c *Conference) handleMeetingFrame(now time.Time, from identity.Name, f wire.Frame) error {
	if c.Replica.IsRival(from) {
		return c.offerFrame(now, from, f)
	}
	switch f := f.(type) {
	case wire.Command:
		return c.commands.handleCommand(now, from, f)
	case wire.DirectedStanza:
		return c.commands.handleDirected(now, from, f)
	case wire.SpeakingTimes:
		c.speakingTimes.HandleReport(from, f)
	case wire.Speaking:
		c.speakers.HandleSpeaking(now, from, f)
	case wire.DominantSpeaker:
		c.speakers.HandleDominant(now, from, f)
	case wire.EndpointMessage:
		return c.channels.handleRemoteMessage(now, from, f)
	case wire.MuteRequest:
		if err := c.roster.checkServedBy(from, f.Actor); err != nil {
			return err
		}
		// The actor's node may have seen it as a moderator a moment ago.
		if actor, ok := c.MUC.Occupant(string(f.Actor)); ok && actor.Moderator() {
			c.jingle.handleRemoteMute(now, f)
		}
	default:
		return c.offerFrame(now, from, f)
	}
	return nil
}

func (c *Conference) handleReplica(now time.Time, from identity.Name, m room.Message) error {
	effects, err := c.Replica.Receive(now, from, m)
	c.ApplyReplica(now, effects)
	c.catchUp.Tick(now)
	c.history.Release(now, from)
	c.opening.received(now, from, m)
	if d, ok := m.(room.Digest); ok && d.Yours.Incarnation != c.Replica.Version().Incarnation {
		// One of the two nodes has reopened the room.
		c.connectivity.announce(from)
		for o := range part.All[part.PeerObserver](&c.Room) {
			o.PeerOpened(now, from)
		}
		c.lobby.Republish()
		c.remotes.sendTombstones(from, revivedTombstones(now, c.Replica)...)
	}
	return err
}
