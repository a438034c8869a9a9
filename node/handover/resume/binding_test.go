package resume

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/policy/binding"
	"github.com/atoll-mesh/atoll/signaling/bridge"
)

// bind puts the nodes into 4 regions of 3, and binds the room "board" to the first six nodes.
func (c *cluster) bind() {
	peers := make(map[identity.Name]binding.Peer)
	for i, n := range c.nodes {
		peers[n.name] = binding.Peer{Region: []string{"ch", "eu", "us", "ap"}[i/3], Member: true}
	}
	r := binding.NewRegistry(c.nodes[0].name, "ch", binding.Rules{{Pattern: "board", Regions: []string{"ch", "eu"}}})
	r.SetPeers(peers)
	c.policy.Store(r.Policy())
}

func recordsAt(nodes []*node) (sum int) {
	for _, n := range nodes {
		sum += n.service.Stats().Records
	}
	return sum
}

func TestBoundSessionsStayInTheirRegions(t *testing.T) {
	inCluster(t, 12, func(t *testing.T, c *cluster) {
		inside, outside := c.nodes[:6], c.nodes[6:]
		inside[0].idle = true
		c.mu.Lock()
		for _, n := range inside {
			n.distance = time.Second
		}
		c.mu.Unlock()
		var tokens []string
		for i := range 30 {
			_, token := inside[0].session(i+1, "board@conference.localhost")
			tokens = append(tokens, token)
		}
		wait(2 * time.Second)
		if recordsAt(outside) == 0 {
			t.Fatal("control: an unbound room has no standby outside")
		}
		c.bind()
		wait(2 * time.Second)
		if in, out := recordsAt(inside), recordsAt(outside); in != len(tokens) || out != 0 {
			t.Fatalf("%d records inside, %d outside", in, out)
		}
		if outside[0].fetch(tokens[0]) == nil {
			t.Error("the holder transferred a bound session outside")
		}
		_, control := inside[1].session(99, "open@conference.localhost")
		if err := outside[0].fetch(control); err != nil {
			t.Errorf("control: %v", err)
		}
		inside[0].kill()
		for i, token := range tokens {
			if outside[i%6].fetch(token) == nil {
				t.Errorf("the standby handed out bound session %d", i)
			}
			if err := inside[1+i%5].fetch(token); err != nil {
				t.Errorf("session %d is not found inside: %v", i, err)
			}
		}
	})
}

func TestLastAllowedNodeHasNoStandby(t *testing.T) {
	inCluster(t, 12, func(t *testing.T, c *cluster) {
		c.bind()
		c.nodes[0].session(1, "board@conference.localhost")
		c.nodes[0].session(2, "open@conference.localhost")
		wait(2 * time.Second)
		for _, n := range c.nodes[1:6] {
			n.kill()
		}
		wait(3 * time.Second)
		if got := recordsAt(c.nodes[6:]); got != 1 {
			t.Errorf("%d records outside, want only the unbound room's", got)
		}
	})
}

func TestBoundChannelIsNotProxiedOutside(t *testing.T) {
	inCluster(t, 7, func(t *testing.T, c *cluster) {
		c.nodes[0].recorder.endpoint = "00000001"
		opens := func(at int, room string, p *page) bool {
			_, ok := c.nodes[at].service.Open(t.Context(), bridge.Address{Node: string(c.nodes[0].name), Conference: room, Endpoint: "00000001", Password: "secret"}, p)
			return ok
		}
		early := &page{}
		if !opens(6, "board", early) {
			t.Fatal("control: refused before the rule")
		}
		c.bind()
		wait(2 * time.Second)
		if len(early.closed) != 1 {
			t.Error("the channel outlives the new rule")
		}
		if outside, inside, control := opens(6, "board", &page{}), opens(3, "board", &page{}), opens(6, "open", &page{}); outside || !inside || !control {
			t.Errorf("opened outside: %t, inside: %t, unbound: %t", outside, inside, control)
		}
	})
}
