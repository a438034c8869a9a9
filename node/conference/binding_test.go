package conference

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/policy/binding"
	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/tier"
)

func bindToEU(pattern string) binding.Rules {
	return binding.Rules{{Pattern: pattern, Regions: []string{"eu"}}}
}

func (c *client) notAllowed() int {
	return c.count(func(st *stanza.Element) bool {
		e := st.Child(stanza.Client, "error")
		return e != nil && e.Child(stanza.Errors, "not-allowed") != nil
	})
}

// TestBoundRoomInFourRegions runs 4 regions of 3 nodes. The nodes outside the area are closer to those inside than
// these are to each other, so every route would prefer them. The control is the same meeting with a rule for another
// room.
func TestBoundRoomInFourRegions(t *testing.T) {
	tier.Sim(t)
	inCluster(t, 1, 0, func(t *testing.T, c *cluster) {
		c.net.SetDefault(simnet.Link{Delay: 5 * time.Millisecond})
		for i := range 12 {
			c.start(&clusterNode{host: c.net.Host(fmt.Sprint("10.0.0.", i+1)), key: c.newKey(), region: []string{"eu", "us", "ap", "sa"}[i/3]})
		}
		inside, outside := c.nodes[:3], c.nodes[3:]
		for i, n := range inside {
			c.net.Connect(n.host, inside[(i+1)%3].host, simnet.Link{Delay: 60 * time.Millisecond})
		}
		bind := func(pattern string) {
			for _, n := range c.nodes {
				if err := n.mesh.SetBindings(nil, bindToEU(pattern)); err != nil {
					t.Fatal(err)
				}
			}
			wait(time.Second)
		}
		packetsOutside := func() (sum uint64) {
			for _, n := range outside {
				for _, l := range n.mesh.Links() {
					sum += l.Received.Packets
				}
			}
			return sum
		}
		bind("test")
		wait(5 * time.Second)
		for slices.ContainsFunc(c.nodes, func(n *clusterNode) bool { return len(n.mesh.Members()) < 12 }) {
			wait(5 * time.Second)
		}
		a, b, _ := c.at(0), c.at(1), c.at(2)
		check := func(when string, connected, bound bool) {
			t.Helper()
			before := packetsOutside()
			talk(5*time.Second, a, b)
			a.chat(when)
			heard, read, leaked := talk(2*time.Second, a, b)[b][a], b.chats(when), packetsOutside()-before
			t.Logf("%s: %d of 100 audio packets and %d of 1 chats arrive; %d packets outside", when, heard, read, leaked)
			if connected && (heard < 95 || read != 1) || !connected && heard+read != 0 || bound != (leaked == 0) {
				t.Errorf("%s: want connected = %t, bound = %t", when, connected, bound)
			}
		}
		refused := func(when string) {
			t.Helper()
			if c.at(4).notAllowed() != 1 || c.nodes[4].rooms.Counts() != (Counts{}) {
				t.Errorf("%s: a node outside admits a client", when)
			}
		}
		check("healthy", true, true)
		refused("healthy")
		c.net.Partition([]simnet.Site{inside[0].host}, []simnet.Site{inside[1].host})
		check("link cut", true, true)
		if err := inside[2].mesh.SetBindings(nil, nil); err != nil { // the rules of a dead node would bind the control too
			t.Fatal(err)
		}
		wait(10 * time.Second)
		c.kill(inside[2])
		check("link cut and relay dead", false, true)

		c.net.Heal()
		bind("another")
		wait(10 * time.Second)
		guest := c.at(3)
		wait(12 * time.Second)
		c.net.Partition([]simnet.Site{inside[0].host}, []simnet.Site{inside[1].host})
		check("control: link cut, unbound", true, false)
		bind("test")
		check("bound while it runs", false, true)
		if guest.ended != "closed policy-violation" || a.ended != "" {
			t.Errorf("the stream outside: %q, inside: %q", guest.ended, a.ended)
		}

		c.kill(inside[0])
		c.kill(inside[1])
		wait(15 * time.Second)
		refused("all allowed nodes dead")
	})
}

func TestStreamIsLimitedToOneArea(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		r.rooms.cfg.Policy = binding.NewRegistry("node", "eu", bindToEU("test*")).Policy
		c := r.client()
		c.join()
		for refusals, room := range []string{"test2", "open"} {
			c.send(`<presence to="` + room + `@conference.example.org/` + string(c.id) + `" xmlns="jabber:client"><x xmlns="http://jabber.org/protocol/muc"/></presence>`)
			wait(time.Second)
			if got := c.notAllowed(); got != refusals {
				t.Errorf("%s: %d refusals, want %d", room, got, refusals)
			}
		}
	})
}

func TestRulesOfADeadNodeExpire(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		if err := c.nodes[1].mesh.SetBindings(nil, bindToEU("test")); err != nil {
			t.Fatal(err)
		}
		wait(5 * time.Second)
		c.kill(c.nodes[1])
		wait(9 * time.Minute)
		if c.at(0).notAllowed() != 1 {
			t.Error("the rule ended with its node")
		}
		wait(2 * time.Minute)
		if c.at(0).notAllowed() != 0 {
			t.Error("the rule outlives its node by more than ten minutes")
		}
	})
}
