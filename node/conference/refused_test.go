package conference

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/wire"
)

// TestRefusedSubscriptionsAreRemoved: no state remains under the ID of a refused subscription.
func TestRefusedSubscriptionsAreRemoved(t *testing.T) {
	inCluster(t, 14, 2, func(t *testing.T, c *cluster) {
		a, b := c.at(0), c.at(1)
		wait(3 * time.Second)
		talk(time.Second, a, b)
		before := 0
		for i := range 5 {
			var subs []uint32
			c.nodes[1].onLoop(func(c *Conference) {
				for sub := range c.exchange.inbound {
					subs = append(subs, sub)
				}
			})
			if i == 0 {
				before = len(subs)
			}
			for _, sub := range subs {
				c.nodes[0].mesh.Send(c.nodes[1].mesh.Name(), wire.Subscribed{Room: testRoom, Sub: sub, Code: wire.CodeUnknownSource})
			}
			wait(6 * time.Second)
		}
		c.nodes[1].onLoop(func(c *Conference) {
			if before == 0 || len(c.exchange.inbound) != before {
				t.Errorf("%d subscriptions, %d before they were refused", len(c.exchange.inbound), before)
			}
			c.exchange.upstream.Range(func(_, v any) bool {
				for _, h := range v.([]*hop) {
					if _, ok := c.exchange.inbound[h.sub]; !ok {
						t.Errorf("feedback goes to the ended subscription %d", h.sub)
					}
				}
				return true
			})
		})
	})
}
