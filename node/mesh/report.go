package mesh

import (
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/member"
)

// Members returns all members, including this node, sorted by name.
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

// DuplicateAddr returns the address of another node that uses this node's key, or the zero address.
func (m *Mesh) DuplicateAddr() netip.AddrPort { return m.list.DuplicateAddr() }

// Links returns a report for the link to every other member, sorted by name.
func (m *Mesh) Links() []link.Report {
	all := m.links.Peers()
	slices.SortFunc(all, func(a, b link.Report) int { return strings.Compare(string(a.Name), string(b.Name)) })
	return all
}

// PortStats counts traffic on the link port that does not come from a member.
func (m *Mesh) PortStats() link.PortStats { return m.links.PortStats() }

// Subscriptions returns the number of this node's subscriptions, and of those that it serves.
func (m *Mesh) Subscriptions() (subscribed, served int) {
	return m.datagrams.mediaSinks.count(), m.datagrams.feedbackSinks.count()
}

// Addr returns the advertised gossip address.
func (m *Mesh) Addr() netip.AddrPort { return m.list.Addr() }

// LinkPort returns the UDP port of the links.
func (m *Mesh) LinkPort() uint16 { return m.port }
