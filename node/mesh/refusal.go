package mesh

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/member"
)

// Refused returns the running nodes that have no protocol version in common with this one, sorted by name.
func (m *Mesh) Refused() []member.Refusal { return m.list.Refused() }

// Survey is [member.List.Survey].
func (m *Mesh) Survey(ctx context.Context) ([]member.Response, error) { return m.list.Survey(ctx) }

func (m *Mesh) onRefused(all []member.Refusal) {
	var names []identity.Name
	var older []link.Refusal // a newer node sees the reason in gossip
	for _, r := range all {
		names = append(names, r.Name)
		if !r.Newer && len(r.Link) > 0 {
			reason := fmt.Sprintf("node %s is too old for the release of node %s; upgrade or stop it", r.Name, m.self)
			older = append(older, link.Refusal{Name: r.Name, Addr: r.Link[0], Reason: reason})
		}
	}
	m.links.SetRefused(older)

	m.mu.Lock()
	defer m.mu.Unlock()
	if !slices.Equal(names, m.refused) {
		m.refused = names
		m.reachStale = true
		m.propagate(time.Now())
	}
}

// isRefused is called under the lock. A member that speaks both versions would relay frames to such a node.
func (m *Mesh) isRefused(name identity.Name) bool { return slices.Contains(m.refused, name) }
