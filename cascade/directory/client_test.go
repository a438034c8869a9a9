package directory

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// busyClient holds rooms that have one other holder each.
func busyClient(tb testing.TB, nodes, rooms int) (*Client, []identity.Name) {
	c, all := NewClient(self), make([]identity.Name, nodes)
	for i := range all {
		all[i] = identity.Name(fmt.Sprintf("%010d", i))
	}
	c.SetMembership(Membership{Live: all})
	for i := range rooms {
		room := fmt.Sprint(i)
		c.Hold(at(0), room, 1, nil)
		_, err := c.Handle(at(0), Servers(room, all)[0], wire.Holders{Room: room, Nodes: all[i%nodes:][:1]})
		if err != nil {
			tb.Fatal(err)
		}
	}
	return c, all
}

func TestMembershipMissesNoAffectedRoom(t *testing.T) {
	few := func(_ string, nodes []identity.Name) []identity.Name {
		return slices.DeleteFunc(slices.Clone(nodes), func(n identity.Name) bool { return n > "0000000003" })
	}
	for _, filter := range []Filter{nil, few} {
		c, all := busyClient(t, 12, 40)
		c.Restrict(filter)
		random := rand.New(rand.NewPCG(1, 2))
		for range 100 {
			live := slices.DeleteFunc(slices.Clone(all), func(identity.Name) bool { return random.IntN(5) == 0 })
			c.SetMembership(Membership{Live: live})
			expect(t, c.Restrict(filter)) // which goes through all rooms
		}
	}
}

func TestMembershipRanksOnlyAffectedRooms(t *testing.T) {
	c, all := busyClient(t, 199, 300)
	visited := make(map[string]bool)
	c.Restrict(func(room string, nodes []identity.Name) []identity.Name {
		visited[room] = true
		return nodes
	})
	clear(visited)
	c.SetMembership(Membership{Live: all[1:]})
	c.SetMembership(Membership{Live: all})
	if len(visited) > 15 {
		t.Errorf("a restart had %d of 300 rooms ranked again", len(visited))
	}
}
