package courier

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/tools/tier"
)

const step = 50 * time.Millisecond

// cluster delivers frames after 50 to 150 ms. It never notices a death.
type cluster struct {
	nodes  []*node
	cut    func(a, b int) bool
	now    time.Time
	flying map[time.Time][]func()
	frames int
}

type node struct {
	*Courier
	*cluster
	known map[uint64]wire.Checkpoint
	dead  bool
}

func name(i int) identity.Name  { return identity.Name([]byte{byte(i)}) }
func index(n identity.Name) int { return int(n[0]) }

func (c *cluster) Connected(a, b identity.Name) bool {
	return a != b && !c.cut(index(min(a, b)), index(max(a, b)))
}

func (n *node) Peers() (peers []identity.Name) {
	for _, other := range n.nodes {
		if n.Connected(n.self, other.self) {
			peers = append(peers, other.self)
		}
	}
	return peers
}

func (n *node) Add(_ time.Time, p wire.Checkpoint) bool {
	before := n.known[p.Meeting]
	if p.At > before.At {
		n.known[p.Meeting] = p
	}
	return p.At > before.At
}

func (n *node) Checkpoint(_ time.Time, meeting uint64) wire.Checkpoint { return n.known[meeting] }

func (n *node) send(sends []Send) {
	if n.dead {
		return
	}
	for _, s := range sends {
		for _, peer := range s.To {
			n.frames++
			to := n.nodes[index(peer)]
			at := n.now.Add(step * time.Duration(1+(index(peer)+index(n.self))%3))
			n.flying[at] = append(n.flying[at], func() { to.send(to.Receive(at, n.self, s.Frame)) })
		}
	}
}

// end stores the end of a meeting, with a time that differs from node to node.
func (n *node) end(meeting int) wire.Checkpoint {
	p := wire.Checkpoint{Meeting: uint64(meeting), At: room.Time(1 + index(n.self)), Phase: wire.Ended}
	n.Add(n.now, p)
	return p
}

func newCluster(size int, cut func(a, b int) bool) *cluster {
	c := &cluster{cut: cut, now: time.Unix(0, 0), flying: make(map[time.Time][]func())}
	for i := range size {
		n := &node{cluster: c, known: make(map[uint64]wire.Checkpoint)}
		n.Courier = New(c.now, name(i), n, n)
		c.nodes = append(c.nodes, n)
	}
	return c
}

func (c *cluster) run(d time.Duration) {
	for range d / step {
		c.now = c.now.Add(step)
		for _, arrive := range c.flying[c.now] {
			arrive()
		}
		for _, n := range c.nodes {
			n.send(n.Tick(c.now))
		}
	}
}

func (c *cluster) allKnowSoon(t *testing.T, meetings int) {
	t.Helper()
	c.run(3 * time.Second)
	for i, n := range c.nodes {
		if len(n.known) != meetings {
			t.Fatalf("node %d knows %d of %d meetings", i, len(n.known), meetings)
		}
	}
}

func noCut(_, _ int) bool { return false }

// 100 meetings with three holders each end within 10 s.
func TestFramesGrowLinearly(t *testing.T) {
	for fault, cut := range map[string]func(a, b int) bool{
		"all links":                 noCut,
		"three nodes lack ten each": func(a, b int) bool { return a < 3 && b/10 == 2 },
	} {
		for _, size := range tier.Pick([]int{50}, []int{50, 200}) {
			t.Run(fmt.Sprint(size, " nodes, ", fault), func(t *testing.T) {
				c, random := newCluster(size, cut), rand.New(rand.NewPCG(1, 2))
				for meeting := range 100 {
					c.run(100 * time.Millisecond)
					holders := random.Perm(size)[:3]
					author := c.nodes[holders[0]]
					author.send(author.Broadcast(author.end(meeting)))
					for _, i := range holders[1:] {
						c.nodes[i].Confirm(c.now, c.nodes[i].end(meeting))
					}
				}
				c.allKnowSoon(t, 100)
				c.run(10 * time.Second)
				t.Logf("%d frames", c.frames)
				if c.frames > 150*size {
					t.Errorf("want at most %d", 150*size)
				}
			})
		}
	}
}

func TestAuthorDiesWhileSending(t *testing.T) {
	for _, reached := range []int{1, 25, 48} {
		c := newCluster(50, noCut)
		author := c.nodes[0]
		sends := author.Broadcast(author.end(0))
		sends[0].To = sends[0].To[:reached]
		author.send(sends)
		author.dead = true
		c.nodes[2].dead = true
		c.allKnowSoon(t, 1)
	}
}

func TestHolderReplacesASilentAuthor(t *testing.T) {
	c := newCluster(50, noCut)
	c.nodes[7].Confirm(c.now, c.nodes[7].end(0))
	c.nodes[7].Receive(c.now, name(1), wire.Checkpoints{List: []wire.Checkpoint{{At: 1, Phase: wire.Running}}})
	c.allKnowSoon(t, 1)
	if c.nodes[0].known[0] != c.nodes[7].known[0] {
		t.Error("an earlier phase has cancelled the confirmation")
	}
}

// The author's next checkpoint is older than the confirmation that its first one has spared.
func TestSparedConfirmationIsNotLost(t *testing.T) {
	c := newCluster(10, noCut)
	author, holder := c.nodes[0], c.nodes[7]
	holder.Confirm(c.now, holder.end(0))
	author.send(author.Broadcast(author.end(0)))
	running := wire.Checkpoint{At: 2, Phase: wire.Running}
	author.Add(c.now, running)
	author.send(author.Broadcast(running))
	c.run(3 * time.Second)
	for i, n := range c.nodes {
		if n.known[0] != holder.known[0] {
			t.Errorf("node %d has %+v", i, n.known[0])
		}
	}
}

func TestSingleLinkBridgesAPartition(t *testing.T) {
	c := newCluster(50, func(a, b int) bool { return a%2 != b%2 && (a != 10 || b != 37) })
	for meeting, n := range c.nodes {
		n.send(n.Broadcast(n.end(meeting)))
	}
	c.allKnowSoon(t, 50)
}
