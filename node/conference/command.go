package conference

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	commandTimeout       = 5 * time.Second
	maxCommandAttempts   = 8
	commandRetryDelay    = 200 * time.Millisecond // after a refusal by who should know better soon
	maxCommandsPerClient = 32                     // that may wait, of one client
)

// command is a stanza that waits for the sequencer's answer.
type command struct {
	frame     wire.Command
	jid       string
	stanza    *stanza.Element
	deadline  time.Time
	attempts  int
	sentTo    []identity.Name // whose answer counts, the last one last
	sequencer identity.Name   // who was the sequencer then, as it was seen here
	inFlight  bool            // it is with the last one
	retryAt   time.Time       // not before, when it is not
}

// command asks the sequencer to do what a stanza says.
func (c *Conference) command(now time.Time, p *participant, st *stanza.Element) {
	waiting := 0
	for _, cmd := range c.commands {
		if cmd.jid == p.jid {
			waiting++
		}
	}
	if waiting >= maxCommandsPerClient {
		c.applyMUC(now, c.muc.Fail(now, p.jid, st))
		return
	}
	c.lastCommand++
	cmd := &command{
		frame: wire.Command{Room: c.jid, ID: c.lastCommand, From: p.endpoint, Stanza: st.Bytes()},
		jid:   p.jid, stanza: st, deadline: now.Add(commandTimeout),
	}
	c.commands[c.lastCommand] = cmd
	c.ask(cmd, c.replica.Sequencer())
}

// ask sends a command to a node.
func (c *Conference) ask(cmd *command, to identity.Name) {
	cmd.sequencer = c.replica.Sequencer()
	if cmd.inFlight = c.mesh.Send(to, cmd.frame); cmd.inFlight {
		cmd.attempts++
		cmd.sentTo = append(cmd.sentTo, to)
	}
}

// pendingAt returns who has the command, "" when nobody does.
func (cmd *command) pendingAt() identity.Name {
	if !cmd.inFlight {
		return ""
	}
	return cmd.sentTo[len(cmd.sentTo)-1]
}

// lost has the commands sent again that were with a node when the link to it ended: it may not have got them, nor its answer come.
func (c *Conference) lost(node identity.Name) {
	for _, cmd := range c.commands {
		if cmd.pendingAt() == node {
			cmd.inFlight = false
		}
	}
}

// redirected asks another node when the one that was asked is not the sequencer.
func (c *Conference) redirected(now time.Time, from identity.Name, f wire.Refused) {
	cmd := c.commands[f.ID]
	if cmd == nil || cmd.pendingAt() != from {
		return
	}
	cmd.inFlight, cmd.retryAt = false, now.Add(commandRetryDelay)
	if f.Sequencer != from && slices.Contains(c.others, f.Sequencer) && cmd.attempts < maxCommandAttempts {
		c.ask(cmd, f.Sequencer)
	}
}

// retry sends the commands that did not reach a sequencer yet, or one that is no longer, and answers those that no one took.
func (c *Conference) retry(now time.Time) {
	to := c.replica.Sequencer()
	for _, id := range slices.Sorted(maps.Keys(c.commands)) {
		cmd := c.commands[id]
		if cmd == nil {
			continue
		}
		switch {
		case !now.Before(cmd.deadline) || !cmd.inFlight && cmd.attempts >= maxCommandAttempts:
			delete(c.commands, id)
			c.applyMUC(now, c.muc.Fail(now, cmd.jid, cmd.stanza))
		case cmd.inFlight && (cmd.sequencer == to || cmd.pendingAt() == to), now.Before(cmd.retryAt):
		case to == c.self:
			delete(c.commands, id)
			c.applyMUC(now, c.muc.Handle(now, cmd.jid, cmd.stanza))
		default:
			c.ask(cmd, to)
		}
	}
}

// commanded does what a stanza of another node's client says, when it is this node that decides.
func (c *Conference) commanded(now time.Time, from identity.Name, f wire.Command) error {
	if err := c.speaksFor(from, f.From); err != nil {
		return err
	}
	if to := c.replica.Sequencer(); to != c.self {
		c.mesh.Send(from, wire.Refused{Room: c.jid, ID: f.ID, Sequencer: to})
		return nil
	}
	st, err := stanza.Parse(f.Stanza, stanza.Limits{})
	if err != nil {
		return fmt.Errorf("command of %s: %w", f.From, err)
	}
	asking := c.remotes[f.From]
	if o, ok := c.muc.Occupant(string(f.From)); !ok || o.Local || o.JID != asking.occupant.JID {
		return nil // it is not shown here: its JID may be that of somebody else
	}
	c.asking = asking
	c.applyMUC(now, c.muc.Handle(now, asking.occupant.JID, st))
	c.asking = nil
	return nil
}

// answered passes the answer to a command on to the client that waits for it.
func (c *Conference) answered(from identity.Name, f wire.Deliver) error {
	p := c.byEndpoint[f.To]
	if p == nil {
		return nil // it left meanwhile
	}
	st, err := stanza.Parse(f.Stanza, stanza.Limits{})
	if err != nil {
		return fmt.Errorf("answer of %s for %s: %w", from, f.To, err)
	}
	for _, id := range slices.Sorted(maps.Keys(c.commands)) {
		if cmd := c.commands[id]; cmd.jid == p.jid && slices.Contains(cmd.sentTo, from) && cmd.isAnsweredBy(st) {
			delete(c.commands, id)
			p.session.Send(f.Stanza)
			return nil
		}
	}
	if !slices.Contains(c.others, from) {
		return fmt.Errorf("%s answers what %s did not ask", from, f.To)
	}
	return nil // another one has answered meanwhile
}

// isAnsweredBy reports whether a stanza is an answer to the command, as the room gives it.
func (cmd *command) isAnsweredBy(st *stanza.Element) bool {
	kind := st.Attr("type")
	return st.Local == cmd.stanza.Local && st.Attr("id") == cmd.stanza.Attr("id") && (kind == "error" || kind == "result" && st.Local == "iq") &&
		st.Attr("from") == cmd.stanza.Attr("to") && st.Attr("to") == cmd.jid
}

// forgetCommands drops what waits for an answer to a client that is gone.
func (c *Conference) forgetCommands(jid string) {
	maps.DeleteFunc(c.commands, func(_ uint64, cmd *command) bool { return cmd.jid == jid })
}
