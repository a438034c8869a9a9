// Package courier brings each checkpoint to all nodes, with about one frame for each. It is an engine package: it has
// no sockets and no clock.
//
// The author of a checkpoint broadcasts it at once, which means that it sends it to all linked peers. It may lack a
// link or die meanwhile, so each receiver repeats what was new to it, in one round a second. It repeats it to a peer
// unless two other nodes will: nodes that lie between the two on the ring of names, and are connected to both the
// sender and that peer. In a full mesh, a node therefore repeats only to the next two.
//
// To confirm a checkpoint is to broadcast it in a later round, unless another node has broadcast the same by then. A
// node confirms what it learns from a repeat, because the broadcast was incomplete. The holders of a room confirm the
// end of its meeting, which all of them see, and of which only one is the author.
package courier

import (
	"hash/crc32"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

const (
	roundInterval = time.Second
	holdTime      = 400 * time.Millisecond // lets a broadcast arrive before its repeat
	repeaters     = 2
	maxPending    = 1 << 16
)

// Network is a node's view of the cluster.
type Network interface {
	// Peers returns the linked peers, sorted.
	Peers() []identity.Name
	// Connected reports whether a peer is alive, and has a working link to another node.
	Connected(peer, other identity.Name) bool
}

// Store holds a node's checkpoints.
type Store interface {
	// Add reports whether the checkpoint is new.
	Add(now time.Time, p wire.Checkpoint) bool
	// Checkpoint returns the latest of a meeting.
	Checkpoint(now time.Time, meeting uint64) wire.Checkpoint
}

// Send is a frame and its recipients.
type Send struct {
	To    []identity.Name
	Frame wire.Checkpoints
}

// Courier sends the checkpoints of one node. It is not safe for concurrent use.
type Courier struct {
	self    identity.Name
	network Network
	store   Store
	pending map[uint64]pending // by meeting
	round   time.Time          // the next one
}

// pending is a checkpoint that waits for a round.
type pending struct {
	wire.Checkpoint
	from  identity.Name // this node for a confirmation
	since time.Time     // zero: it goes in the next round
}

// New returns the courier of a node.
func New(now time.Time, self identity.Name, network Network, store Store) *Courier {
	phase := time.Duration(crc32.ChecksumIEEE([]byte(self))) % roundInterval // one node's round spares the next
	return &Courier{self, network, store, make(map[uint64]pending), now.Add(phase)}
}

// Broadcast sends stored checkpoints to all peers.
func (c *Courier) Broadcast(list ...wire.Checkpoint) []Send {
	if len(list) == 0 {
		return nil
	}
	return frames(c.network.Peers(), list, false)
}

// Confirm broadcasts a stored checkpoint later, unless another node reports the same first.
func (c *Courier) Confirm(now time.Time, p wire.Checkpoint) { c.hold(pending{p, c.self, now}) }

// Receive stores the checkpoints of a frame, and answers outdated ones.
func (c *Courier) Receive(now time.Time, from identity.Name, f wire.Checkpoints) []Send {
	var corrections []wire.Checkpoint
	for _, p := range f.List {
		held := c.pending[p.Meeting]
		isConfirmed := !f.Repeat && held.from == c.self && held.Agrees(p)
		isNew := c.store.Add(now, p)
		latest := c.store.Checkpoint(now, p.Meeting)
		switch {
		case isNew && f.Repeat:
			c.hold(pending{Checkpoint: p, from: c.self})
		case isNew || isConfirmed:
			c.hold(pending{p, from, now})
		case !f.Repeat && latest.At > p.At && !latest.Agrees(p): // the sender lacks a confirmation that was spared
			corrections = append(corrections, latest)
		}
	}
	return frames([]identity.Name{from}, corrections, true)
}

func (c *Courier) hold(p pending) {
	delete(c.pending, p.Meeting)
	if len(c.pending) < maxPending {
		c.pending[p.Meeting] = p
	}
}

// Tick returns the frames of a round, if one is due.
func (c *Courier) Tick(now time.Time) []Send {
	if now.Before(c.round) {
		return nil
	}
	c.round = now.Add(roundInterval - now.Sub(c.round)%roundInterval)
	bySender := make(map[identity.Name][]wire.Checkpoint)
	for meeting, p := range c.pending {
		if now.Sub(p.since) >= holdTime {
			bySender[p.from] = append(bySender[p.from], p.Checkpoint)
			delete(c.pending, meeting)
		}
	}
	confirmations := c.Broadcast(bySender[c.self]...)
	delete(bySender, c.self)
	return append(confirmations, c.repeat(bySender)...)
}

func (c *Courier) repeat(bySender map[identity.Name][]wire.Checkpoint) (sends []Send) {
	if len(bySender) == 0 {
		return nil
	}
	peers := c.network.Peers()
	next, _ := slices.BinarySearch(peers, c.self)
	ring := slices.Concat(peers[next:], peers[:next])
	byRecipient := make(map[identity.Name][]wire.Checkpoint)
	for sender, list := range bySender {
		var between []identity.Name // that the sender reaches
		for _, peer := range ring {
			if peer != sender && !c.isCovered(peer, between) {
				byRecipient[peer] = append(byRecipient[peer], list...)
			}
			if c.network.Connected(peer, sender) {
				between = append(between, peer)
			}
		}
	}
	for _, peer := range slices.Sorted(maps.Keys(byRecipient)) {
		sends = append(sends, frames([]identity.Name{peer}, byRecipient[peer], true)...)
	}
	return sends
}

// isCovered reports whether enough of the nodes can repeat to a peer.
func (c *Courier) isCovered(peer identity.Name, nodes []identity.Name) bool {
	found := 0
	for i := 0; i < len(nodes) && found < repeaters; i++ {
		if c.network.Connected(nodes[i], peer) {
			found++
		}
	}
	return found == repeaters
}

func frames(to []identity.Name, all []wire.Checkpoint, repeat bool) (sends []Send) {
	for list := range slices.Chunk(all, wire.MaxCheckpoints) {
		sends = append(sends, Send{to, wire.Checkpoints{List: list, Repeat: repeat}})
	}
	return sends
}
