package conference

import (
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// countingRoom counts the mesh's reachability notifications.
type countingRoom struct{ reachable atomic.Int32 }

func (r *countingRoom) Reachable([]identity.Name)      { r.reachable.Add(1) }
func (*countingRoom) Claimed(directory.Answer, []byte) {}
func (*countingRoom) Holders([]identity.Name)          {}
func (*countingRoom) Linked(identity.Name)             {}
func (*countingRoom) Unlinked(identity.Name)           {}
func (*countingRoom) Frame(identity.Name, wire.Frame)  {}

// TestStableLinksCauseNoEvents: rooms are not notified while the links do not change.
func TestStableLinksCauseNoEvents(t *testing.T) {
	inCluster(t, 22, 5, func(t *testing.T, c *cluster) {
		r := &countingRoom{}
		c.nodes[0].mesh.Enter("room", r)
		c.nodes[0].mesh.Send(c.nodes[4].mesh.Name(), wire.HistoryRequest{Room: "room"})
		wait(10 * time.Second)
		before := r.reachable.Load()
		wait(20 * time.Second)
		if n := r.reachable.Load() - before; n != 0 {
			t.Errorf("%d notifications in 20 s", n)
		}
		c.stop(c.nodes[4])
		wait(3 * time.Second)
		if r.reachable.Load() == before {
			t.Error("no notification when a node stopped")
		}
		c.nodes[0].mesh.Leave("room", r)
	})
}

// Of the room's three directory servers, at least one is among the nodes that go.
func TestUnrelatedNodesCauseNoEvents(t *testing.T) {
	inCluster(t, 25, 4, func(t *testing.T, c *cluster) {
		a, m := c.at(0), c.nodes[0].mesh
		before, crashed := m.RoomEvents(), c.nodes[3]
		c.stop(c.nodes[2])
		c.kill(crashed)
		wait(5 * time.Second)
		crashed.host.Open()
		c.start(&clusterNode{host: crashed.host, key: crashed.key})
		c.add()
		wait(5 * time.Second)
		if m.RoomEvents() != before {
			t.Errorf("%d events", m.RoomEvents()-before)
		}
		b := c.at(len(c.nodes) - 1)
		if !a.sees(b) || !b.sees(a) {
			t.Error("the room does not extend to a node that is younger than it")
		}
	})
}

func TestStoppedNodeIsUnreachable(t *testing.T) {
	inCluster(t, 23, 3, func(t *testing.T, c *cluster) {
		gone := c.nodes[2].mesh.Name()
		c.stop(c.nodes[2])
		wait(4 * time.Second)
		for _, n := range c.nodes[:2] {
			if slices.Contains(n.mesh.View().Reachable, gone) {
				t.Errorf("%s lists the stopped node as reachable", n.mesh.Name())
			}
		}
	})
}

// TestOccupantsOfARestartedNodeTimeOut: they leave after the grace period, no later than if their node had vanished.
func TestOccupantsOfARestartedNodeTimeOut(t *testing.T) {
	tier.Sim(t)
	inCluster(t, 24, 3, func(t *testing.T, c *cluster) {
		a, _, d := c.at(0), c.at(1), c.at(2)
		wait(3 * time.Second)
		old := c.nodes[2]
		c.kill(old)
		c.nodes = c.nodes[:2]
		old.host.Open()
		c.start(&clusterNode{host: old.host, key: old.key})
		wait(55 * time.Second)
		if n := a.unavailable(d); n != 0 {
			t.Errorf("%d departures within the grace period", n)
		}
		wait(12 * time.Second)
		if n := a.unavailable(d); n != 1 {
			t.Errorf("%d departures after the grace period", n)
		}
	})
}
