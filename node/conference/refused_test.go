package conference

import (
	"maps"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/mesh/exchange"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// watchedMesh lists a node's subscriptions.
type watchedMesh struct {
	Mesh
	exchange.Datagrams
	mu            sync.Mutex
	open          map[uint32]room.SourceName
	strayFeedback int // for subscriptions that are not open
}

// watchSubscriptions must be called before the node has a room.
func (r *rig) watchSubscriptions() *watchedMesh {
	m := &watchedMesh{Mesh: r.rooms.cfg.Mesh, Datagrams: r.rooms.cfg.Datagrams, open: make(map[uint32]room.SourceName)}
	r.rooms.cfg.Mesh, r.rooms.cfg.Datagrams = m, m
	return m
}

func (m *watchedMesh) Send(to identity.Name, f wire.Frame) bool {
	if s, ok := f.(wire.Subscribe); ok {
		m.mu.Lock()
		m.open[s.Sub] = s.Source
		m.mu.Unlock()
	}
	return m.Mesh.Send(to, f)
}

func (m *watchedMesh) RemoveMediaSink(peer identity.Name, sub uint32) {
	m.mu.Lock()
	delete(m.open, sub)
	m.mu.Unlock()
	m.Datagrams.RemoveMediaSink(peer, sub)
}

func (m *watchedMesh) SendFeedback(peer identity.Name, sub uint32, encoding int, compound []byte) {
	m.mu.Lock()
	if m.open[sub] == "" {
		m.strayFeedback++
	}
	m.mu.Unlock()
	m.Datagrams.SendFeedback(peer, sub, encoding, compound)
}

func (m *watchedMesh) subscriptions() map[uint32]room.SourceName {
	m.mu.Lock()
	defer m.mu.Unlock()
	return maps.Clone(m.open)
}

// TestRefusedSubscriptionsAreRemoved: no state remains under the ID of a refused subscription.
func TestRefusedSubscriptionsAreRemoved(t *testing.T) {
	inCluster(t, 14, 2, func(t *testing.T, c *cluster) {
		m := c.nodes[1].watchSubscriptions()
		a, b := c.at(0), c.at(1)
		wait(3 * time.Second)
		talk(time.Second, a, b)
		before := m.subscriptions()
		for range 5 {
			for sub := range m.subscriptions() {
				c.nodes[0].mesh.Send(c.nodes[1].mesh.Name(), wire.Subscribed{Room: testRoom, Sub: sub, Code: wire.CodeUnknownSource})
			}
			wait(6 * time.Second)
		}
		c.nodes[1].onLoop(func(c *Conference) {
			for _, source := range before {
				c.exchange.Feedback().Feedback(source, 0, packet.AppendPLI(nil, 0, 0))
			}
		})
		if n := len(m.subscriptions()); len(before) == 0 || n != len(before) || m.strayFeedback > 0 {
			t.Errorf("%d subscriptions, %d before they were refused; %d feedback packets for ended ones", n, len(before), m.strayFeedback)
		}
	})
}
