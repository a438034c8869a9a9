package directory

import (
	"fmt"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// retransmitInterval is how often a claim is repeated until the server answers. A relayed frame can be lost without a new link.
const retransmitInterval = time.Second

// claim is a lookup whose answer is still [Unknown].
type claim struct {
	client         *Client
	room           string
	id             uint64
	answered       map[identity.Name]bool // has a key for each queried server
	retained       bool                   // a server knows the room, but no live holder
	holders        []identity.Name        // that were stalled when a server named them
	retransmission timer
}

// Claim looks a room up. It has no timeout: it continues until [Claimed] reports that the room exists or is absent, or until [Client.Drop].
// It does nothing while a claim for the room is pending.
func (c *Client) Claim(now time.Time, room string) []Effect {
	if c.claims[room] != nil {
		return nil
	}
	// IDs follow the clock, so that answers to claims from before a restart do not match.
	c.lastID = max(c.lastID+1, uint64(max(now.UnixMicro(), 0)))
	cl := &claim{client: c, room: room, id: c.lastID, answered: map[identity.Name]bool{}}
	c.claims[room] = cl
	cl.retransmission = timer{key: "claim " + room, fire: cl.retransmit}
	c.timers.set(&cl.retransmission, now.Add(retransmitInterval))
	return cl.query()
}

func (cl *claim) retransmit(now time.Time) (out []Effect) {
	cl.client.timers.set(&cl.retransmission, now.Add(retransmitInterval))
	for _, n := range cl.client.live {
		out = append(out, cl.resend(n)...)
	}
	return out
}

// query sends the claim to servers that have not received it, and ends it once all have answered conclusively.
func (cl *claim) query() (out []Effect) {
	waiting := false
	for _, n := range Servers(cl.room, cl.client.allowed(cl.room, cl.client.live)) {
		answered, asked := cl.answered[n]
		if !asked {
			cl.answered[n] = false
			out = append(out, Send{n, wire.Claim{Room: cl.room, ID: cl.id}})
		}
		waiting = waiting || !answered
	}
	switch {
	case waiting:
		return out
	case cl.retained:
		return cl.finish(Claimed{Room: cl.room, Answer: Exists, Holders: cl.client.Awaited(cl.room, cl.holders)})
	case cl.client.isCutOff(cl.room), cl.client.hasStalledServer(cl.room):
		return nil
	}
	return cl.finish(Claimed{Room: cl.room, Answer: Absent})
}

// isCutOff reports whether a room could exist although no live server knows it.
func (c *Client) isCutOff(room string) bool {
	dead, live := c.allowed(room, c.dead), c.allowed(room, c.live)
	return c.joining || len(dead) > len(live) || len(dead) > 0 && !slices.ContainsFunc(Servers(room, slices.Concat(live, dead)), c.alive)
}

func (c *Client) hasStalledServer(room string) bool {
	return len(c.stalled) > 0 && slices.ContainsFunc(Servers(room, c.allowed(room, slices.Concat(c.live, c.stalled))), c.isStalled)
}

func (cl *claim) resend(peer identity.Name) []Effect {
	if answered, asked := cl.answered[peer]; asked && !answered {
		return []Effect{Send{peer, wire.Claim{Room: cl.room, ID: cl.id}}}
	}
	return nil
}

func (cl *claim) handleAnswer(from identity.Name, f wire.ClaimAnswer) ([]Effect, error) {
	if _, asked := cl.answered[from]; !asked {
		return nil, fmt.Errorf("unsolicited answer from %s", from)
	}
	cl.answered[from] = true
	if !f.Known {
		return cl.query(), nil
	}
	if holders := cl.client.others(cl.room, f.Holders); len(holders) > 0 {
		return cl.finish(Claimed{Room: cl.room, Answer: Exists, Holders: holders, State: f.State}), nil
	}
	cl.retained = true // another server may know a live holder
	cl.holders = cl.client.Awaited(cl.room, slices.Concat(cl.holders, f.Holders))
	return append([]Effect{Claimed{Room: cl.room, State: f.State}}, cl.query()...), nil
}

func (cl *claim) finish(result Claimed) []Effect {
	cl.cancel()
	return []Effect{result}
}

func (cl *claim) cancel() {
	cl.client.timers.remove(&cl.retransmission)
	delete(cl.client.claims, cl.room)
}
