package mesh

import (
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/member"
)

// Members returns everybody in the cluster, this node included, by name.
func (m *Mesh) Members() []member.Member {
	all := m.list.Members()
	m.mu.Lock()
	defer m.mu.Unlock()
	for i := range all {
		if all[i].State == member.Alive && m.hasLoginMismatch(time.Now(), all[i]) {
			all[i].State = member.LoginMismatch
		}
	}
	return all
}

// DuplicateAddr returns where another node runs with this node's key, the zero address when none does.
func (m *Mesh) DuplicateAddr() netip.AddrPort { return m.list.DuplicateAddr() }

// Links returns what is known of the way to every other member, by name.
func (m *Mesh) Links() []link.Report {
	all := m.links.Peers()
	slices.SortFunc(all, func(a, b link.Report) int { return strings.Compare(string(a.Name), string(b.Name)) })
	return all
}

// PortStats counts what came to the link port from nobody that is a member.
func (m *Mesh) PortStats() link.PortStats { return m.links.PortStats() }

// Subscriptions returns how many sources of other nodes this one asked for and how many it serves to others.
func (m *Mesh) Subscriptions() (subscribed, served int) {
	return m.mediaSinks.count(), m.feedbackSinks.count()
}

// Addr returns the address that others gossip with.
func (m *Mesh) Addr() netip.AddrPort { return m.list.Addr() }

// LinkPort returns the UDP port of the links.
func (m *Mesh) LinkPort() uint16 { return m.port }
