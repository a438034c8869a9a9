package conference

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// meshRoom is a conference as the mesh calls it. Every call becomes an event.
type meshRoom struct{ c *Conference }

func (m meshRoom) Claimed(answer directory.Answer, state []byte) {
	m.c.post(func(now time.Time) { m.c.replication.opening.claimed(now, answer, state) })
}

func (m meshRoom) Holders(nodes []identity.Name) {
	m.c.post(func(now time.Time) { m.c.holdersChanged(now, nodes) })
}

func (m meshRoom) Reachable(nodes []identity.Name) {
	m.c.post(func(now time.Time) { m.c.reachableChanged(now, nodes) })
}

func (m meshRoom) Linked(node identity.Name) {
	m.c.post(func(now time.Time) { m.c.linkUp(now, node) })
}

func (m meshRoom) Unlinked(node identity.Name) {
	m.c.post(func(now time.Time) { m.c.linkDown(now, node) })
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
	c.replication.peers.holders = nodes
	c.replication.history.request(now)
	c.participants.connectivity.holdersChanged()
	c.participants.lobby.Republish()
	c.applyReplica(now, c.replica.SetPeers(now, nodes))
	c.exchange.reroute(now)
}

func (c *Conference) reachableChanged(now time.Time, nodes []identity.Name) {
	c.participants.sessions.enforceBinding()
	c.exchange.confine(c.cfg.Policy().Area(c.jid))
	c.replication.peers.reachable = nodes
	c.participants.connectivity.reachableChanged(now)
	c.applyReplica(now, c.replica.SetReachable(now, nodes))
	c.exchange.reroute(now)
}

func (c *Conference) linkUp(now time.Time, node identity.Name) {
	c.replication.history.request(now)
	c.participants.connectivity.announce(node)
	c.applyReplica(now, c.replica.LinkUp(now, node))
	c.exchange.reroute(now)
}

func (c *Conference) linkDown(now time.Time, node identity.Name) {
	c.exchange.linkDown(now, node)
	c.replication.commands.linkDown(node)
	c.exchange.reroute(now)
}

// handleFrame dispatches a frame from another node. An error means that the node broke the protocol.
func (c *Conference) handleFrame(now time.Time, from identity.Name, f wire.Frame) error {
	p, r := &c.participants, &c.replication
	if speaksForOccupants(f) && c.replica.IsRival(from) {
		return nil
	}
	switch f := f.(type) {
	case wire.Replica:
		return c.handleReplica(now, from, f.Message)
	case wire.Command:
		return r.commands.handleCommand(now, from, f)
	case wire.CommandDone:
		r.commands.handleDone(from, f)
	case wire.CommandRefused:
		r.commands.handleRefused(now, from, f)
	case wire.Deliver:
		return r.commands.handleReply(from, f)
	case wire.DirectedStanza:
		return r.remotes.handleDirected(now, from, f)
	case wire.Departed:
		r.remotes.handleTombstone(now, f)
	case wire.HistoryRequest:
		r.history.handleRequest(now, from)
	case wire.Attendance:
		return r.history.handleAttendance(now, from, f)
	case wire.Lobby:
		if c.replica.InSync(from) { // the list is repeated
			p.lobby.handleFrame(now, from, f)
		}
	case wire.Holders:
		r.confirmations.handleStored(f.Stored)
	case wire.HistoryReply:
		return r.history.handleReply(now, from, f)
	case wire.Speaking:
		r.speakers.handleSpeaking(now, from, f)
	case wire.DominantSpeaker:
		r.speakers.handleDominant(now, from, f)
	case wire.EndpointMessage:
		return p.channels.handleRemoteMessage(from, f)
	case wire.MuteRequest:
		if err := c.roster.checkServedBy(from, f.Actor); err != nil {
			return err
		}
		// The actor's node may have seen it as a moderator a moment ago.
		if actor, ok := c.muc.Occupant(string(f.Actor)); ok && actor.Moderator() {
			p.jingle.handleRemoteMute(now, f)
		}
	case wire.ReplayRequest:
		p.catchUp.handleRecall(from, f)
	case wire.ReplayReply:
		return p.catchUp.handleRecalled(now, from, f)
	case wire.RecordReply:
		c.recordings.handleAnswer(now, from, f)
	case wire.Audience:
		c.viewerCount.handleReport(now, from, f)
	case wire.ConnectionLost:
		p.connectivity.handleReport(from, f.Endpoints)
	default:
		return c.exchange.handleFrame(now, from, f)
	}
	return nil
}

// speaksForOccupants reports whether a frame counts only from a node that holds the same meeting.
func speaksForOccupants(f wire.Frame) bool {
	switch f.(type) {
	case wire.Command, wire.DirectedStanza, wire.MuteRequest, wire.EndpointMessage, wire.Speaking, wire.DominantSpeaker, wire.Audience:
		return true
	}
	return false
}

func (c *Conference) handleReplica(now time.Time, from identity.Name, m room.Message) error {
	effects, err := c.replica.Receive(now, from, m)
	c.applyReplica(now, effects)
	c.participants.catchUp.Tick(now)
	c.replication.history.release(now, from)
	c.replication.opening.received(now, from, m)
	if d, ok := m.(room.Digest); ok && d.Yours.Incarnation != c.replica.Version().Incarnation {
		// One of the two nodes has reopened the room.
		c.participants.connectivity.announce(from)
		c.participants.lobby.Republish()
		c.replication.remotes.sendTombstones(from, revivedTombstones(now, c.replica)...)
	}
	return err
}
