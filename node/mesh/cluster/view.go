// Package cluster is one node's view of the cluster: which members exist, which of them are alive, which rooms they may carry, and how to send
// one a request.
//
// A [View] works with and without a mesh, so its users need no special case for a standalone node. Until [View.Attach] is called, the cluster
// consists of this node alone. All methods are safe for concurrent use, also while the mesh starts.
package cluster

import (
	"log/slog"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/address"
	"github.com/atoll-mesh/atoll/node/mesh"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
	"github.com/atoll-mesh/atoll/node/policy/binding"
)

// Config identifies the node.
type Config struct {
	Name    identity.Name
	Key     identity.Key
	Keyring *identity.Keyring
	Network member.Network
	Join    []string // the seed nodes
	// Standalone returns what the node would gossip about itself. It is called only while there is no mesh.
	Standalone func() member.Meta
	Log        *slog.Logger
}

// View is the cluster as this node sees it.
type View struct {
	*rpc.Endpoint

	cfg              Config
	mesh             atomic.Pointer[mesh.Mesh]
	standalonePolicy atomic.Pointer[binding.Policy]
}

// NewView returns the view of a node that has no mesh yet.
func NewView(cfg Config) *View {
	return &View{cfg: cfg, Endpoint: rpc.New(rpc.Config{Key: cfg.Key, Keyring: cfg.Keyring, Dial: cfg.Network.DialContext, Log: cfg.Log})}
}

// Attach makes the view follow a running mesh.
func (v *View) Attach(m *mesh.Mesh) { v.mesh.Store(m) }

// Mesh returns the attached mesh, or nil.
func (v *View) Mesh() *mesh.Mesh { return v.mesh.Load() }

// Members returns all members, including this node. Their state follows the heartbeats, which detect a failure long before gossip does.
func (v *View) Members() []member.Member {
	if m := v.Mesh(); m != nil {
		return m.MembersByHeartbeat()
	}
	return []member.Member{{Name: v.cfg.Name, Self: true, State: member.Alive, Meta: v.cfg.Standalone()}}
}

// Alive returns the live members, including this node.
func (v *View) Alive() []member.Member {
	return slices.DeleteFunc(v.Members(), func(m member.Member) bool { return m.State != member.Alive })
}

// Peers returns the other members, including those that died or left, but not those in state [member.LoginMismatch].
func (v *View) Peers() []member.Member {
	m := v.Mesh()
	if m == nil {
		return nil
	}
	return slices.DeleteFunc(m.MembersByHeartbeat(), func(m member.Member) bool { return m.Self || m.State == member.LoginMismatch })
}

// Gossiped returns all members in the state that gossip reports. It is empty without a mesh.
func (v *View) Gossiped() []member.Member {
	if m := v.Mesh(); m != nil {
		return m.Members()
	}
	return nil
}

// Links returns the state of the link to each peer.
func (v *View) Links() []link.Report {
	if m := v.Mesh(); m != nil {
		return m.Links()
	}
	return nil
}

// GossipAddr returns this node's gossip address, or the zero value without a mesh.
func (v *View) GossipAddr() netip.AddrPort {
	if m := v.Mesh(); m != nil {
		return m.Addr()
	}
	return netip.AddrPort{}
}

// Draining reports whether this node announces to its peers that it accepts no new participants.
func (v *View) Draining() bool {
	return slices.ContainsFunc(v.Gossiped(), func(m member.Member) bool { return m.Self && m.Drain })
}

// ServingPeers returns the peers that are alive and not draining.
func (v *View) ServingPeers() (names []identity.Name) {
	for _, m := range v.Gossiped() {
		if !m.Self && m.State == member.Alive && !m.Drain {
			names = append(names, m.Name)
		}
	}
	return names
}

// HandoverTargets returns the serving peers to which this node has a link, ordered by RTT, but full ones last.
func (v *View) HandoverTargets() []identity.Name {
	names := slices.DeleteFunc(v.ServingPeers(), func(name identity.Name) bool { return !v.Mesh().Linked(name) })
	v.sortByRTT(names)
	spare := v.Spare()
	full := slices.DeleteFunc(slices.Clone(names), func(name identity.Name) bool { return slices.Contains(spare, name) })
	return append(slices.DeleteFunc(names, func(name identity.Name) bool { return slices.Contains(full, name) }), full...)
}

// ServingSince reports whether a peer has neither restarted nor begun to drain since a time on its own clock.
func (v *View) ServingSince(name identity.Name, since time.Time) bool {
	m := v.Mesh()
	return m != nil && m.Linked(name) && slices.ContainsFunc(m.Members(), func(m member.Member) bool {
		hasRestarted := time.UnixMilli(int64(m.Started)).After(since)
		serves := m.State == member.Alive && !m.Drain
		return m.Name == name && serves && !hasRestarted
	})
}

// Policy returns the region bindings in force, or nil if there are none.
func (v *View) Policy() *binding.Policy {
	if m := v.Mesh(); m != nil {
		return m.Policy()
	}
	return v.standalonePolicy.Load()
}

// SetStandalonePolicy sets the region bindings that apply without a mesh.
func (v *View) SetStandalonePolicy(policy *binding.Policy) { v.standalonePolicy.Store(policy) }

// IPs returns the media and link addresses that a member advertises.
func IPs(m member.Meta) []netip.Addr { return address.IPs(slices.Concat(m.Media, m.Link)) }

// DNSAddresses returns the addresses of a member that appear in DNS answers.
func DNSAddresses(m member.Meta) []netip.Addr { return address.ForDNS(IPs(m)) }
