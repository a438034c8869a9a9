package conference

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	commandTimeout       = 5 * time.Second
	commandRetryDelay    = 200 * time.Millisecond // after a refusal by a node whose view is about to change
	maxCommandAttempts   = 8
	maxCommandsPerClient = 256 // pending at once: more than the burst of a stream
)

// command is a client's stanza that waits for the sequencer's reply.
type command struct {
	frame     wire.Command
	jid       string
	stanza    *stanza.Element
	deadline  time.Time
	attempts  int
	sentTo    []identity.Name // the nodes whose reply is accepted, the most recent last
	sequencer identity.Name   // the sequencer at the last attempt, as this node saw it
	inFlight  bool            // the last node of sentTo has it
	retryAt   time.Time       // the earliest time for the next attempt
}

// pendingAt returns the node that has the command, or "" if none does.
func (cmd *command) pendingAt() identity.Name {
	if !cmd.inFlight {
		return ""
	}
	return cmd.sentTo[len(cmd.sentTo)-1]
}

// isAnsweredBy reports whether st has the form of the room's reply to the command.
func (cmd *command) isAnsweredBy(st *stanza.Element) bool {
	kind, request := st.Attr("type"), cmd.stanza
	hasID := st.Local == request.Local && st.Attr("id") == request.Attr("id")
	isReply := kind == "error" || kind == "result" && st.Local == "iq"
	hasAddresses := st.Attr("from") == request.Attr("to") && st.Attr("to") == cmd.jid
	return hasID && isReply && hasAddresses
}

// commands forwards the stanzas that change room state to the sequencer. At the sequencer it executes those of other nodes.
type commands struct {
	*core
	part.Base
	applyFor func(now time.Time, requester *remote, effects []muc.Effect)

	pending map[uint64]*command
	lastID  uint64
}

// submit sends a local participant's stanza to the sequencer.
func (c *commands) submit(now time.Time, e muc.Command) {
	p := c.roster.byJID[e.From.JID]
	if p == nil {
		return
	}
	waiting := 0
	for _, cmd := range c.pending {
		if cmd.jid == p.jid {
			waiting++
		}
	}
	if waiting >= maxCommandsPerClient {
		c.Effects.ApplyMUC(now, c.MUC.FailCommand(now, p.jid, e.Stanza))
		return
	}
	c.lastID++
	cmd := &command{
		frame: wire.Command{Room: c.JID, ID: c.lastID, From: p.endpoint, Stanza: e.Stanza.Bytes()},
		jid:   p.jid, stanza: e.Stanza, deadline: now.Add(commandTimeout),
	}
	c.pending[c.lastID] = cmd
	c.send(cmd, c.Replica.Sequencer())
}

func (c *commands) send(cmd *command, to identity.Name) {
	cmd.sequencer = c.Replica.Sequencer()
	cmd.inFlight = c.Peers.Send(to, cmd.frame)
	if cmd.inFlight {
		cmd.attempts++
		cmd.sentTo = append(cmd.sentTo, to)
	}
}

// cancel drops the pending commands of a client that has left.
func (c *commands) cancel(jid string) {
	maps.DeleteFunc(c.pending, func(_ uint64, cmd *command) bool { return cmd.jid == jid })
}

// linkDown schedules the commands pending at a node for another attempt: they or their replies may have been lost.
func (c *commands) linkDown(node identity.Name) {
	for _, cmd := range c.pending {
		if cmd.pendingAt() == node {
			cmd.inFlight = false
		}
	}
}

func (c *commands) Next(now time.Time) time.Time {
	if len(c.pending) == 0 {
		return time.Time{}
	}
	return now.Add(part.TickInterval)
}

// Tick resends the commands that have not reached the current sequencer, and fails those that no node has accepted.
func (c *commands) Tick(now time.Time) {
	to := c.Replica.Sequencer()
	for _, id := range slices.Sorted(maps.Keys(c.pending)) {
		cmd := c.pending[id]
		if cmd == nil {
			continue
		}
		switch {
		case !now.Before(cmd.deadline) || !cmd.inFlight && cmd.attempts >= maxCommandAttempts:
			delete(c.pending, id)
			c.Effects.ApplyMUC(now, c.MUC.FailCommand(now, cmd.jid, cmd.stanza))
		case cmd.inFlight && (cmd.sequencer == to || cmd.pendingAt() == to), now.Before(cmd.retryAt):
		case to == c.Self:
			delete(c.pending, id)
			c.Effects.ApplyMUC(now, c.MUC.Handle(now, cmd.jid, cmd.stanza))
		default:
			c.send(cmd, to)
		}
	}
}

// handleRefused follows the redirect of a node that is not the sequencer.
func (c *commands) handleRefused(now time.Time, from identity.Name, f wire.CommandRefused) {
	cmd := c.pending[f.ID]
	if cmd == nil || cmd.pendingAt() != from {
		return
	}
	cmd.inFlight = false
	cmd.retryAt = now.Add(commandRetryDelay)
	if f.Sequencer != from && c.Peers.IsHolder(f.Sequencer) && cmd.attempts < maxCommandAttempts {
		c.send(cmd, f.Sequencer)
	}
}

// handleDone ends a command that has no reply.
func (c *commands) handleDone(from identity.Name, f wire.CommandDone) {
	if cmd := c.pending[f.ID]; cmd != nil && slices.Contains(cmd.sentTo, from) {
		delete(c.pending, f.ID)
	}
}

// handleReply passes the sequencer's reply to the waiting client, or the error for a private message to its sender.
func (c *commands) handleReply(now time.Time, from identity.Name, f wire.Deliver) error {
	p := c.roster.local[f.To]
	if p == nil {
		return nil // it has left
	}
	st, err := stanza.Parse(f.Stanza, stanza.Limits{})
	if err != nil {
		return fmt.Errorf("reply of %s for %s: %w", from, f.To, err)
	}
	for _, id := range slices.Sorted(maps.Keys(c.pending)) {
		if cmd := c.pending[id]; cmd.jid == p.jid && slices.Contains(cmd.sentTo, from) && cmd.isAnsweredBy(st) {
			delete(c.pending, id)
			p.session.Send(f.Stanza)
			return nil
		}
	}
	if !c.Peers.IsHolder(from) {
		return fmt.Errorf("%s sent an unrequested reply for %s", from, f.To)
	}
	c.Effects.ApplyMUC(now, c.MUC.Bounce(string(f.To), st))
	return nil // or another node has replied already
}

// handleCommand executes a remote occupant's stanza if this node is the sequencer, and redirects it otherwise.
func (c *commands) handleCommand(now time.Time, from identity.Name, f wire.Command) error {
	if err := c.roster.checkServedBy(from, f.From); err != nil {
		return err
	}
	if to := c.Replica.Sequencer(); to != c.Self {
		c.Peers.Send(from, wire.CommandRefused{Room: c.JID, ID: f.ID, Sequencer: to})
		return nil
	}
	st, err := stanza.Parse(f.Stanza, stanza.Limits{})
	if err != nil {
		return fmt.Errorf("command of %s: %w", f.From, err)
	}
	requester := c.roster.remote[f.From]
	if o, ok := c.MUC.Occupant(string(f.From)); !ok || o.Local || o.JID != requester.occupant.JID {
		return nil // the MUC hides this occupant: its JID may belong to somebody else
	}
	c.applyFor(now, requester, c.MUC.Handle(now, requester.occupant.JID, st))
	if st.Local == "message" {
		c.Peers.Send(from, wire.CommandDone{Room: c.JID, ID: f.ID})
	}
	return nil
}

// handleDirected delivers a remote occupant's stanza to one local occupant. An error is sent back like a command's reply.
func (c *commands) handleDirected(now time.Time, from identity.Name, f wire.DirectedStanza) error {
	if err := c.roster.checkServedBy(from, f.From); err != nil {
		return err
	}
	c.applyFor(now, c.roster.remote[f.From], c.MUC.Directed(now, muc.Directed{
		From: f.From, To: f.To, Name: f.Name, Type: f.Type, ID: f.ID, Lang: f.Lang, Inner: f.Inner,
	}))
	return nil
}

// reply sends the MUC's reply to a remote occupant's command.
func (c *commands) reply(to *remote, reply []byte) {
	c.Peers.Send(to.node, wire.Deliver{Room: c.JID, To: to.occupant.Endpoint, Stanza: reply})
}
