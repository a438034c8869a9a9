package mesh

import (
	"math"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/address"
)

func (m *Mesh) memberConfig(cfg Config) member.Config {
	meta := member.Meta{
		Region: cfg.Region, Lat: degrees(cfg.Location[0]), Lon: degrees(cfg.Location[1]), Located: cfg.Located,
		URL: cfg.URL, DNS: cfg.DNS, Authority: cfg.Authority, Login: cfg.Login,
		Oldest: wire.OldestVersion, Newest: wire.Version, Build: cfg.Build, Started: m.started,
		TURN: cfg.TURN, TURNS: cfg.TURNS, HTTPS: cfg.HTTPS, HTTP: cfg.HTTP, XMPP: cfg.XMPP,
		Bindings: m.bindings.registry.Digest(), Drain: cfg.Draining, RPC: cfg.AcceptRPC != nil,
	}
	m.setAddresses(&meta, Addresses{cfg.Advertise, cfg.Media, cfg.DNSAt})
	var advertise netip.AddrPort
	if len(cfg.Advertise) > 0 {
		advertise = netip.AddrPortFrom(cfg.Advertise[0], cfg.Port)
	}
	return member.Config{
		Advertise: advertise, Clock: cfg.Clock, Admission: cfg.Admission,
		Network: cfg.Network, Bind: net.JoinHostPort(cfg.Host, strconv.Itoa(int(cfg.Port))),
		Key: cfg.Key, Keyring: cfg.Keyring, Self: meta, Join: cfg.Join, Resolver: cfg.Resolver, Folder: cfg.Folder,
		Log: cfg.Log, Changed: m.onMembers, Refused: m.onRefused, Domain: cfg.Domain, AcceptTLS: cfg.AcceptRPC,
	}
}

func (m *Mesh) setAddresses(meta *member.Meta, p Addresses) {
	meta.Media = address.Limit(p.Media, maxAddresses, netip.AddrPort.Addr)
	meta.Link = nil
	for _, a := range p.Advertise {
		meta.Link = append(meta.Link, netip.AddrPortFrom(a, m.port))
	}
	meta.Link = address.Limit(meta.Link, maxAddresses, netip.AddrPort.Addr)
	meta.DNSAt = p.DNSAt
}

// SetAddresses announces the node's new addresses.
func (m *Mesh) SetAddresses(p Addresses) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	meta := m.meta
	m.setAddresses(&meta, p)
	if m.closed || len(p.Advertise) == 0 || sameAddresses(meta, m.meta) {
		return nil
	}
	m.meta = meta
	return m.list.Move(p.Advertise[0], meta)
}

func sameAddresses(a, b member.Meta) bool {
	return slices.Equal(a.Link, b.Link) && slices.Equal(a.Media, b.Media) && slices.Equal(a.DNSAt, b.DNSAt)
}

// maxAddresses is the number of link addresses, and of media addresses, that gossip carries.
const maxAddresses = 4

// degrees returns an angle in hundredths of a degree.
func degrees(angle float64) int16 { return int16(math.Round(angle * 100)) }

func (m *Mesh) onMembers(all []member.Member) {
	now := time.Now()
	m.mu.Lock()
	defer m.mu.Unlock()
	before := m.gossiped
	m.gossiped = all
	if !slices.EqualFunc(before, all, sameSelection) {
		m.selectMembers(now)
		return
	}
	for _, node := range all { // most gossip is a change of load
		_, isMember := m.members[node.Name]
		if isMember {
			m.members[node.Name] = node
		}
	}
}

// sameSelection compares all that selectMembers reads.
func sameSelection(a, b member.Member) bool {
	return a.Name == b.Name && a.State == b.State && a.Started == b.Started && a.Login == b.Login &&
		a.Region == b.Region && a.Bindings == b.Bindings && slices.Equal(a.Link, b.Link)
}

// selectMembers decides which of the gossiped nodes this one works with.
func (m *Mesh) selectMembers(now time.Time) {
	before, members := m.members, make(map[identity.Name]member.Member, len(m.gossiped))
	for _, node := range m.gossiped {
		if node.Self || node.State == member.Left || m.hasLoginMismatch(now, node) {
			continue
		}
		members[node.Name] = node
		if _, known := before[node.Name]; !known {
			m.memberSince[node.Name] = now
		}
	}
	m.members = members
	m.peersStale = true
	m.trackLogin(now)
	m.datagrams.transitPeers.set(m.members)
	for name := range before {
		if _, still := m.members[name]; !still {
			delete(m.memberSince, name)
			delete(m.dead, name)
			delete(m.relayed, name)
			m.table.Remove(name)
			m.reachStale = true
		}
	}
	m.bindMembers(m.gossiped)
	m.updateLiveness(now)
	m.propagate(now)
}

// firstHeartbeatTimeout is how long a new member counts as alive without heartbeats.
const firstHeartbeatTimeout = 3 * time.Second

// isAlive goes by a member's heartbeats, and until the first of them by its state in gossip.
func (m *Mesh) isAlive(now time.Time, name identity.Name, gossiped member.State) bool {
	if dead, heard := m.dead[name]; heard {
		return !dead
	}
	return gossiped == member.Alive && now.Sub(m.memberSince[name]) <= firstHeartbeatTimeout
}

// updateLiveness passes the live members to the directory.
func (m *Mesh) updateLiveness(now time.Time) {
	names := []identity.Name{m.self}
	var silent []identity.Name
	for name, node := range m.members {
		if !m.isAlive(now, name, node.State) {
			silent = append(silent, name)
			continue
		}
		names = append(names, name)
	}
	slices.Sort(names)
	changed := !slices.Equal(names, m.alive)
	if changed {
		m.alive = names
		m.liveness.set(now, names, silent)
		m.applyEffects(m.service.SetLive(now, names))
	}
	stalled := slices.DeleteFunc(slices.Sorted(slices.Values(silent)), func(n identity.Name) bool {
		return !isStalled(now, m.liveness.members[n].since, m.links.Contact(n).Heard)
	})
	m.unsettled = m.isUnsettled(now)
	effects := m.client.SetMembership(directory.Membership{
		Live: names, Dead: silent, Stalled: stalled, Joining: len(m.members) == 0 && now.Before(m.joinDeadline),
	})
	if changed || !slices.Equal(stalled, m.stalled) {
		m.stalled = stalled
		for name, e := range m.rooms { // an opening room has no lease yet, so the directory would not notify it
			m.setHolders(e, m.client.Awaited(name, e.holders))
		}
	}
	m.applyEffects(effects)
}

// isUnsettled reports whether a timeout of updateLiveness is running.
func (m *Mesh) isUnsettled(now time.Time) bool {
	for name, since := range m.memberSince {
		if now.Sub(since) <= firstHeartbeatTimeout || now.Sub(m.liveness.members[name].since) < stallTimeout {
			return true
		}
	}
	return now.Before(m.joinDeadline)
}

// stallTimeout is how long lookups wait for a silent member. Slow heartbeats take as long to declare it dead.
const stallTimeout = 3 * time.Second

// isStalled reports whether a dead member may just be late. One that is heard but does not hear this node is given up too.
func isStalled(now, declaredDead, heard time.Time) bool {
	return now.Sub(declaredDead) < stallTimeout && now.Sub(heard) < stallTimeout
}

// propagate passes the changes since its last call to the links and rooms.
func (m *Mesh) propagate(now time.Time) {
	if m.peersStale {
		m.updatePeers()
	}
	m.updateReach(now)
}

func (m *Mesh) updatePeers() {
	m.peersStale = false
	peers := m.peers()
	if !slices.EqualFunc(peers, m.linkPeers, link.Peer.Equal) {
		m.linkPeers = peers
		m.links.SetPeers(peers)
	}
}

// peers returns all members, sorted.
func (m *Mesh) peers() []link.Peer {
	all := make([]link.Peer, 0, len(m.members))
	for name, node := range m.members {
		watched := !m.suspects[name].IsZero()
		fastHeartbeats := m.mediaFlows[name] > 0 || watched
		all = append(all, link.Peer{Name: name, Addrs: node.Link, Media: fastHeartbeats, Watched: watched})
	}
	slices.SortFunc(all, func(a, b link.Peer) int { return strings.Compare(string(a.Name), string(b.Name)) })
	return all
}

// IsMember reports whether this node works with a peer, which may have failed but has not left.
func (m *Mesh) IsMember(peer identity.Name) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	_, ok := m.members[peer]
	return ok
}

// List returns the node's gossip.
func (m *Mesh) List() *member.List { return m.list }
