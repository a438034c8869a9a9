package mesh

import (
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link/liveness"
	"github.com/atoll-mesh/atoll/cascade/member"
)

// Contact returns the last signs of life between this node and another.
func (m *Mesh) Contact(name identity.Name) liveness.Contact { return m.links.Contact(name) }

// Ping reports whether a member answers a gossip ping over UDP.
func (m *Mesh) Ping(node member.Member) bool { return m.list.Ping(node.Name, node.Addr) }
