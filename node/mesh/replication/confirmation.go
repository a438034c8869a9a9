package replication

import (
	"bytes"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// confirmationTimeout is how long stanzas wait for a second node.
const confirmationTimeout = 3 * time.Second

// Confirmations holds back what tells clients of a write, such as a vote, until the write would survive this node.
// Another holder of the room confirms it by a digest. If there is none, a directory server confirms its copy.
type Confirmations struct {
	*part.Room
	part.Base

	held               []heldStanzas // oldest first
	registered, stored uint32        // checksums of the last copy for the directory, and of the last that a server has
}

type heldStanzas struct {
	effects   []muc.Effect
	context   room.Context
	copies    []uint32 // checksums of the copies that were made before the next stanzas were held
	isStored  bool
	confirmed bool // the write came from another node
	deadline  time.Time
}

// Hold delivers the stanzas about the latest write once it is confirmed.
func (c *Confirmations) Hold(now time.Time, e muc.AfterConfirmation) {
	c.held = append(c.held, heldStanzas{
		effects: e.Effects, context: c.Replica.Context(), copies: []uint32{c.registered}, isStored: c.stored == c.registered,
		confirmed: c.Replica.Sequencer() != c.Self, deadline: now.Add(confirmationTimeout),
	})
	c.Tick(now)
}

// Copied records that a copy of the room state is on its way to the directory.
func (c *Confirmations) Copied(sum uint32) {
	if n := len(c.held); n > 0 && sum != c.registered {
		c.held[n-1].copies = append(c.held[n-1].copies, sum)
	}
	c.registered = sum
}

// HandleStored takes a directory server's confirmation of a copy, which covers all earlier ones.
func (c *Confirmations) HandleStored(sum uint32) {
	c.stored = sum
	covered := false
	for i := range slices.Backward(c.held) {
		covered = covered || slices.Contains(c.held[i].copies, sum)
		c.held[i].isStored = c.held[i].isStored || covered
	}
}

func (c *Confirmations) Next(time.Time) time.Time {
	if len(c.held) == 0 {
		return time.Time{}
	}
	return c.held[0].deadline
}

// Tick delivers the stanzas that need not wait any longer, in their order.
func (c *Confirmations) Tick(now time.Time) {
	for len(c.held) > 0 && c.isSafe(now, &c.held[0]) {
		effects := slices.DeleteFunc(c.held[0].effects, c.isMisplaced)
		c.held[0] = heldStanzas{}
		c.held = c.held[1:]
		c.Effects.ApplyMUC(now, effects)
	}
}

// isMisplaced reports whether e is a notice for a participant that has changed rooms since. It would take the notice
// for one of its new room.
func (c *Confirmations) isMisplaced(e muc.Effect) bool {
	d, _ := e.(muc.Deliver)
	o, _ := c.MUC.OccupantByJID(d.To)
	return o.Place != "" && bytes.HasPrefix(d.Stanza, []byte("<message"))
}

func (c *Confirmations) isSafe(now time.Time, h *heldStanzas) bool {
	if h.confirmed || !now.Before(h.deadline) {
		return true
	}
	if confirmed, possible := c.Replica.Confirmed(h.context); possible {
		return confirmed
	}
	return h.isStored || len(c.Peers.Reachable()) == 0
}
