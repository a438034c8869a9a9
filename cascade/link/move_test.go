package link

import (
	"fmt"
	"net/netip"
	"testing"
	"time"
)

// The address of the dialling node changes, or that of the other. Gossip informs both.
func TestLinkFollowsAPeerThatMoves(t *testing.T) {
	for moves := range 2 {
		t.Run(fmt.Sprint("node ", moves), func(t *testing.T) {
			simulate(t, 2, func(t *testing.T, r *rig) {
				r.mesh(true)
				r.linked(5*time.Second, r.nodes...)
				time.Sleep(10 * time.Second)
				n, other := r.nodes[moves], r.nodes[1-moves]
				n.addr = netip.AddrPortFrom(netip.MustParseAddr("10.0.0.9"), port)
				n.host.Readdress(n.addr.Addr().String())
				time.Sleep(200 * time.Millisecond)
				r.mesh(true)
				for _, way := range [][2]*node{{n, other}, {other, n}} {
					before := way[1].mediaCount()
					took := within(t, time.Second, "media", func() bool {
						way[0].e.SendMedia(way[1].name(), Audio, []byte("here"))
						return way[1].mediaCount() > before
					})
					t.Logf("media from %s after %v", way[0].name(), took)
				}
				time.Sleep(30 * time.Second)
				if !n.linked(other) || !other.linked(n) {
					t.Error("the link did not stay up")
				}
				t.Log(n.takeEvents(), other.takeEvents())
			})
		})
	}
}
