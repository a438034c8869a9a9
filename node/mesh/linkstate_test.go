package mesh

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/cascade/route"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/policy/binding"
)

// reachRecorder is a room that records the calls of Reachable.
type reachRecorder struct {
	quietRoom
	calls int
	nodes []identity.Name
}

func (r *reachRecorder) Reachable(nodes []identity.Name) { r.calls, r.nodes = r.calls+1, nodes }

// sparseMesh is a node of a cluster of 24 that has a link to one neighbour, and reaches the others through it.
type sparseMesh struct {
	*Mesh
	neighbour identity.Name
	state     wire.LinkState // the neighbour's
	room      reachRecorder
}

func newSparseMesh(tb testing.TB, rooms int) *sparseMesh {
	self := identity.NewKey().Name()
	m := &sparseMesh{neighbour: identity.NewKey().Name(), Mesh: &Mesh{
		self: self, table: route.NewTable(self), client: directory.NewClient(self),
		members: make(map[identity.Name]member.Member), rooms: make(map[string]*entry),
	}}
	m.bindings.registry = binding.NewRegistry(self, "", nil)
	m.members[m.neighbour] = member.Member{}
	for range 22 {
		name := identity.NewKey().Name()
		m.members[name] = member.Member{}
		m.state.Rows = append(m.state.Rows, wire.LinkRow{Node: name, Up: true})
	}
	for i := range rooms {
		m.rooms[fmt.Sprint(i)] = &entry{room: &m.room, used: map[identity.Name]bool{m.state.Rows[1].Node: true}}
	}
	m.linkPeers = m.peers()
	m.table.Set(time.Now(), m.neighbour, route.Link{Up: true})
	m.receiveLinkState(tb)
	return m
}

// receiveLinkState delivers the neighbour's rows, with another RTT each time.
func (m *sparseMesh) receiveLinkState(tb testing.TB) {
	m.state.Seq++
	m.state.Rows[0].RTT = time.Duration(m.state.Seq%100) * time.Millisecond
	if err := m.handleFrame(m.neighbour, m.state, false); err != nil {
		tb.Fatal(err)
	}
	m.announce(time.Now())
	m.propagate(time.Now())
}

func TestRoomsAreNotifiedOnlyOfReachabilityChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newSparseMesh(t, 1)
		for range 10 {
			m.receiveLinkState(t)
		}
		if m.room.calls != 1 || len(m.room.nodes) != 23 {
			t.Errorf("%d calls with %d nodes while only an RTT changed, want 1 with 23", m.room.calls, len(m.room.nodes))
		}
		m.state.Rows[1].Up = false
		m.receiveLinkState(t)
		if slices.Contains(m.room.nodes, m.state.Rows[1].Node) {
			t.Error("a node is still reachable after its only link went down")
		}
	})
}

func BenchmarkLinkState(b *testing.B) {
	m := newSparseMesh(b, 1000)
	for b.Loop() {
		m.receiveLinkState(b)
	}
}
