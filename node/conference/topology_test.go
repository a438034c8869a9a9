package conference

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/route"
)

func TestShownLinksGrowWithTheNodes(t *testing.T) {
	var nodes []identity.Name
	for i := range 200 {
		nodes = append(nodes, identity.Name(strconv.Itoa(i)))
	}
	upstreams := slices.Repeat([]route.Upstream{{Path: []identity.Name{"2", "1", "0"}}}, 2)
	for size, want := range map[int]int{3: 6, 8: 56, 200: 199 + 1} {
		links := shownLinks(nodes[:size], upstreams)
		if len(links) != want || !slices.Contains(links, route.Edge{From: "1", To: "2"}) {
			t.Errorf("%d nodes: %d links, want %d with the ingress's", size, len(links), want)
		}
	}
}

func TestTopologyHasOnlyTheRoomsLinks(t *testing.T) {
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		c.at(0)
		c.at(1)
		wait(time.Second)
		c.nodes[0].onLoop(func(room *Conference) {
			if links := room.topology.message().Links; len(links) != 2 || !links[1].Up || links[1].RTTms < 80 {
				t.Errorf("links %+v, want one as both ends measure it", links)
			}
		})
	})
}
