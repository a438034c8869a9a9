package muc

import (
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	// maxDoubts is how many of the last private messages to an occupant are remembered.
	maxDoubts = 32
	// lossDetection is how long a connection may have been lost when [Config].Lost says so.
	lossDetection = 6 * time.Second
)

// doubts are the private messages of local occupants that may not have reached their recipient. They wait in its
// session while its connection is lost, and end with that session.
type doubts struct {
	messages []doubt
	lost     bool
}

type doubt struct {
	sender, id string
	at         time.Time
}

func (d *doubts) add(now time.Time, sender, id string) {
	d.forgetArrived(now)
	d.messages = append(d.messages[max(0, len(d.messages)-maxDoubts+1):], doubt{sender, strings.Clone(id), now})
}

func (d *doubts) forgetArrived(now time.Time) {
	d.messages = slices.DeleteFunc(d.messages, func(m doubt) bool { return !d.lost && now.Sub(m.at) > lossDetection })
}

func (d *doubts) setLost(now time.Time, lost bool) {
	if d.lost && !lost {
		d.messages = nil
	}
	d.forgetArrived(now)
	d.lost = lost
}

// checkPrivate returns why a private message may not pass, or nil.
func (c *chat) checkPrivate(from, to *occupant, children []*stanza.Element) *module.Refusal {
	if c.cfg.isGateway(to.jid) && hasBody(children) {
		return refuse("cancel", "service-unavailable", "an encoder or a caller reads no messages")
	}
	return c.checkRestrictions(from, to, children)
}

// handleRemotePrivate checks the message again, because the sender's node may know less.
func (c *chat) handleRemotePrivate(from *occupant, nick string, v stanza.Envelope, inner []byte) {
	kept, to := parseRemoteMessage(c.cfg, inner), c.roster.visible(nick)
	if v.Type == "groupchat" || v.Type == "error" || len(kept) == 0 {
		return
	}
	refusal := recipientAbsent()
	switch {
	case to.isLocal():
		refusal = c.checkPrivate(from, to, kept)
	case to != nil:
		refusal = refuse("wait", "recipient-unavailable", "the recipient is changing servers")
	}
	if refusal == nil {
		c.out.send(to, v, serialize(kept))
	} else if hasBody(kept) {
		c.relay.bounce(from, nick, v.ID, refusal)
	}
}

// bounce tells an occupant that its private message to a nick has not arrived.
func (r *relay) bounce(sender *occupant, nick, id string, refusal *module.Refusal) {
	r.out.emit(errorReply(sender.jid, stanza.New(nsClient, "message", "id", id, "to", r.cfg.JID+"/"+nick), refusal)...)
}

// failMessagesTo bounces what was sent to o, which leaves, if its connection has not come back.
func (r *relay) failMessagesTo(o *occupant, cause Cause) {
	for _, m := range o.doubts.messages {
		if sender := r.roster.visible(m.sender); sender.isLocal() && o.doubts.lost && cause != ByItself {
			r.bounce(sender, o.nick, m.id, refuse("wait", "recipient-unavailable", "the recipient has lost the connection"))
		}
	}
	o.doubts = doubts{}
}

// fail bounces a local occupant's message at once, and so not again when the recipient leaves.
func (r *relay) fail(from, to, id string, refusal *module.Refusal) {
	if o := r.roster.nicks[to]; o != nil {
		o.doubts.messages = slices.DeleteFunc(o.doubts.messages, func(m doubt) bool { return m.sender == from && m.id == id })
	}
	if sender := r.roster.visible(from); sender.isLocal() {
		r.bounce(sender, to, id, refusal)
	}
}

// FailDirected answers a private message that could not be sent to its recipient's node.
func (r *Room) FailDirected(e DirectedToRemote) []Effect {
	if e.Name == "message" && containsBody(e.Inner) {
		r.relay.fail(e.From.Nick, e.To.Nick, e.ID, refuse("wait", "remote-server-timeout", "the recipient's server cannot be reached"))
	}
	return r.out.take()
}

// Bounce gives a local occupant the error with which another node has answered its private message. It ignores any
// other stanza.
func (r *Room) Bounce(nick string, st *stanza.Element) []Effect {
	to, inRoom := strings.CutPrefix(st.Attr("from"), r.cfg.JID+"/")
	e := st.Child(nsClient, "error")
	if st.Local != "message" || st.Attr("type") != "error" || !inRoom || e == nil || e.Child(stanza.Errors, "*") == nil {
		return nil
	}
	r.relay.fail(nick, to, st.Attr("id"), refuse(e.Attr("type"), e.Child(stanza.Errors, "*").Local, childText(e, stanza.Errors, "text")))
	return r.out.take()
}

func recipientAbsent() *module.Refusal {
	return refuse("cancel", "item-not-found", "the recipient is not in the room")
}
