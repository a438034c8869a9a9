package mesh

import (
	"slices"
	"sync/atomic"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/policy/binding"
)

// bindings keep rooms in their regions.
type bindings struct {
	registry *binding.Registry // guarded by Mesh.mu
	policy   atomic.Pointer[binding.Policy]
}

// Policy returns the bindings that are in force, nil when there are none. It takes no lock.
func (m *Mesh) Policy() *binding.Policy { return m.bindings.policy.Load() }

// MayCarry reports whether all the nodes may store or relay anything of a room. It takes no lock, and is too slow for the packet path.
// When the answer changes for a node that the room uses, the mesh calls [Room.Reachable].
func (m *Mesh) MayCarry(room string, nodes ...identity.Name) bool {
	area := m.Policy().Area(room)
	return !slices.ContainsFunc(nodes, func(n identity.Name) bool { return !area.Has(n) })
}

// SetBindings replaces the cluster's rules and this node's own, and announces them.
func (m *Mesh) SetBindings(cluster, own binding.Rules) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed {
		return nil
	}
	m.bindings.registry.Configure(cluster, own)
	for peer := range m.linked {
		m.sendBindings(peer)
	}
	m.rebind()
	if m.meta.Bindings == m.bindings.registry.Digest() {
		return nil
	}
	m.meta.Bindings = m.bindings.registry.Digest()
	return m.list.Update(m.meta)
}

func (m *Mesh) sendBindings(peer identity.Name) {
	m.SendDirect(peer, m.bindings.registry.Announcement())
}

func (m *Mesh) learnBindings(from identity.Name, f wire.Bindings) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.bindings.registry.Learn(from, f)
	m.rebind()
}

func (m *Mesh) bindMembers(all []member.Member) {
	peers := make(map[identity.Name]binding.Peer, len(all))
	for _, node := range all {
		if !node.Self {
			_, isMember := m.members[node.Name]
			peers[node.Name] = binding.Peer{Region: node.Region, Digest: node.Bindings, Member: isMember}
		}
	}
	m.bindings.registry.SetPeers(peers)
	m.rebind()
}

// rebind puts a changed policy in force: for the directory, and for the rooms that are open.
func (m *Mesh) rebind() {
	before, policy := m.Policy(), m.bindings.registry.Policy()
	if policy.Equal(before) {
		return
	}
	m.bindings.policy.Store(policy)
	m.service.Forget(func(name string) bool { return !policy.Area(name).Has(m.self) })
	m.applyEffects(m.client.Restrict(func(name string, nodes []identity.Name) []identity.Name { return policy.Area(name).Filter(nodes) }))
	for name, e := range m.rooms {
		was, is := before.Area(name), policy.Area(name)
		for peer := range e.used {
			_, isLinked := m.linked[peer]
			if isLinked && was.Has(peer) && !is.Has(peer) {
				m.notify(e).Unlinked(peer) // ends the peer's subscriptions
			}
		}
		hasCrossed := func(n identity.Name) bool { return was.Has(n) != is.Has(n) }
		isAffected := func(n identity.Name) bool {
			return hasCrossed(n) || m.detours[n] != 0 && m.table.HasRelay(n, hasCrossed)
		}
		if !was.Equal(is) || e.usesAny(isAffected) {
			m.reportReach(e)
		}
	}
}

// permits reports whether a frame may pass between this node and a peer, in either direction.
func (m *Mesh) permits(peer identity.Name, f wire.Frame) bool {
	name := wire.RoomOf(f)
	if name == "" {
		return true
	}
	if replica, ok := f.(wire.Replica); ok {
		if _, leaves := replica.Message.(room.End); leaves {
			return true // a node that a new rule excludes withdraws its occupants
		}
	}
	return m.MayCarry(name, m.self, peer)
}

// relayFilter returns the test for the next hop of a frame about a room. The frames of a bridge channel name no room.
func (m *Mesh) relayFilter(name string, to identity.Name) func(identity.Name) bool {
	policy := m.Policy()
	allowed := func(n identity.Name) bool { return policy.MayRelay(n, m.self, to) }
	if name != "" {
		allowed = policy.Area(name).Has
	}
	return func(n identity.Name) bool {
		_, linked := m.linked[n]
		return linked && allowed(n)
	}
}
