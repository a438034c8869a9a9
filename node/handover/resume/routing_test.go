package resume

import (
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/session"
)

func TestRoute(t *testing.T) {
	const holder, standby, third, here = 0, 1, 2, -1
	vanish := func(n *node) {
		n.c.mu.Lock()
		defer n.c.mu.Unlock()
		n.vanished = true
	}
	for name, test := range map[string]struct {
		change   func(holder *node)
		at, want int
		within   time.Duration
	}{
		"to the holder":                {func(*node) {}, third, holder, 2 * delay},
		"also from the standby":        {func(*node) {}, standby, holder, 2 * delay},
		"unless it gets no media":      {func(n *node) { n.transport.silent.Store(true) }, third, here, 2 * delay},
		"to a dead holder's standby":   {(*node).kill, third, standby, 2 * delay},
		"to a silent holder's standby": {vanish, third, standby, 2*delay + holderTimeout},
		"which keeps it":               {vanish, standby, here, holderTimeout},
	} {
		inCluster(t, 24, func(t *testing.T, c *cluster) {
			c.spread()
			token, _ := session.ParseToken(c.nodes[holder].sessions(1)[0])
			wait(2500 * time.Millisecond)
			test.change(c.nodes[holder])
			var names []identity.Name
			for _, n := range c.nodes {
				names = append(names, n.name)
			}
			began := time.Now()
			got := slices.Index(names, c.nodes[test.at].service.Route(t.Context(), token, names))
			if took := time.Since(began); got != test.want || took > test.within {
				t.Errorf("%s: node %d after %v", name, got, took)
			}
		})
	}
}

func TestLocatedSessionContinuesAtItsStandby(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *cluster) {
		c.spread()
		jid, token := c.nodes[0].session(1, meeting)
		wait(1500 * time.Millisecond)
		c.nodes[0].kill()
		wait(time.Second)
		_, _ = c.nodes[2].service.Locate(t.Context(), token) // the rig's sessions do not use BOSH
		if got := c.has(jid); !slices.Equal(got, []identity.Name{c.nodes[1].name}) {
			t.Errorf("the session is at %v", got)
		}
	})
}
