package mesh

import (
	"slices"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/link/liveness"
	"github.com/atoll-mesh/atoll/cascade/member"
)

// HasHeartbeats reports whether heartbeats flow in both directions, which shows that the other node's link port is reachable.
func (m *Mesh) HasHeartbeats(name identity.Name) bool {
	return slices.ContainsFunc(m.links.Peers(), func(r link.Report) bool { return r.Name == name && r.Alive })
}

// Contact returns the last signs of life between this node and another.
func (m *Mesh) Contact(name identity.Name) liveness.Contact { return m.links.Contact(name) }

// Ping reports whether a member answers a gossip ping over UDP.
func (m *Mesh) Ping(node member.Member) bool { return m.list.Ping(node.Name, node.Addr) }
