package conference

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/tier"
)

// TestClusterChurn runs ten nodes with real gossip and QUIC for five minutes (two under the race detector). Clients
// join, leave and chat, nodes crash and restart without state, and the network partitions and heals. Once it has
// settled, everybody sees exactly the current occupants, there is exactly one moderator, and everybody is heard.
func TestClusterChurn(t *testing.T) {
	tier.Sim(t)
	seeds, seconds := tier.Pick([]uint64{1}, []uint64{1, 2}), 270
	if underRace {
		seeds, seconds = seeds[:1], 80
	} else {
		defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // in virtual time a second processor only adds wake-ups
	}
	for _, seed := range seeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { clusterChurn(t, seed, seconds) })
	}
}

func clusterChurn(t *testing.T, seed uint64, seconds int) {
	inCluster(t, seed, 10, func(t *testing.T, c *cluster) {
		random := rand.New(rand.NewPCG(seed, 0))
		var here []*client
		where := make(map[*client]*clusterNode)
		join := func(n *clusterNode) {
			cl := n.client()
			cl.join()
			here = append(here, cl)
			where[cl] = n
		}
		healAt := 0
		for second := range seconds {
			if second == healAt {
				c.net.Heal()
			}
			living := slices.DeleteFunc(slices.Clone(c.nodes), func(n *clusterNode) bool { return n.dead })
			n := living[random.IntN(len(living))]
			switch roll := random.IntN(100); {
			case roll < 12 && len(here) < 15:
				join(n)
			case roll < 18 && len(here) > 4:
				i := random.IntN(len(here))
				where[here[i]].router.Closed(here[i], random.IntN(2) == 0)
				here = slices.Delete(here, i, i+1)
			case roll < 22 && len(living) > 7:
				c.kill(n)
				here = slices.DeleteFunc(here, func(cl *client) bool { return where[cl] == n })
			case roll < 26 && len(living) < 10:
				c.restartDeadNode(random)
			case roll < 28 && second > healAt:
				k := 1 + random.IntN(len(living)-1)
				random.Shuffle(len(living), func(i, j int) { living[i], living[j] = living[j], living[i] })
				c.net.Partition(sites(living[:k]), sites(living[k:]))
				healAt = second + 5 + random.IntN(40)
			case roll < 60 && len(here) > 0:
				here[random.IntN(len(here))].chat(fmt.Sprint("at ", second))
			}
			wait(time.Second)
		}
		c.net.Heal()
		wait(afterGracePeriod + 25*time.Second)
		moderators := 0
		for _, x := range here {
			for _, y := range here {
				if !x.sees(y) {
					t.Errorf("%s at %s does not see %s at %s", x.id, where[x].mesh.Name(), y.id, where[y].mesh.Name())
				}
			}
			if seen := x.occupants(); len(seen) != len(here) {
				t.Errorf("%s sees %d, there are %d", x.id, len(seen), len(here))
			}
			if here[0].role(x) == "moderator" {
				moderators++
			}
		}
		if moderators != 1 {
			t.Errorf("%d moderators", moderators)
		}
		if len(here) < 2 {
			return
		}
		got := talk(time.Second, here...)
		for _, x := range here {
			for _, y := range here {
				if x != y && (got[x][y] < 45 || got[x][y] > 50) { // some are in flight
					t.Errorf("%s at %s heard %d of 50 packets of %s at %s", x.id, where[x].mesh.Name(), got[x][y], y.id, where[y].mesh.Name())
				}
			}
		}
		here[0].chat("the end")
		wait(2 * time.Second)
		for _, x := range here {
			if x.chats("the end") != 1 {
				t.Errorf("%s read it %d times", x.id, x.chats("the end"))
			}
		}
	})
}

// restartDeadNode restarts a dead node on the same machine, with its old key or a new one.
func (c *cluster) restartDeadNode(random *rand.Rand) {
	dead := slices.IndexFunc(c.nodes, func(n *clusterNode) bool { return n.dead })
	if dead < 0 {
		return
	}
	old := c.nodes[dead]
	c.nodes = slices.Delete(c.nodes, dead, dead+1)
	n := &clusterNode{host: old.host, key: old.key}
	n.host.Open()
	if random.IntN(2) == 0 {
		n.key = c.newKey()
	}
	c.start(n)
}

// occupants returns the occupants that the client lists, including itself.
func (c *client) occupants() map[string]bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	seen := make(map[string]bool)
	for _, st := range c.received {
		from := st.Attr("from")
		if st.Local != "presence" || st.Attr("type") == "error" || from == testFocus {
			continue
		}
		if st.Attr("type") == "" {
			seen[from] = true
		} else {
			delete(seen, from)
		}
	}
	return seen
}
