package binding

import (
	"maps"
	"slices"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// Peer is the gossiped metadata of another node.
type Peer struct {
	Region string
	Digest uint32
	Member bool // false for a node that left or is apart: its rules count, and it carries nothing
}

// Registry holds the rules of the cluster, of this node and of its peers.
type Registry struct {
	self    identity.Name
	region  string
	cluster list
	peers   map[identity.Name]Peer
	lists   map[identity.Name]list

	announcement wire.Bindings
}

type list struct {
	rules  Rules
	digest uint32
}

// NewRegistry returns the registry of a node that knows only its own rules yet.
func NewRegistry(self identity.Name, region string, own Rules) *Registry {
	r := &Registry{self: self, region: region, lists: make(map[identity.Name]list)}
	r.Configure(nil, own)
	return r
}

// Announcement returns the frame that carries this node's rules to its peers.
func (r *Registry) Announcement() wire.Bindings { return r.announcement }

// Digest returns the checksum of the rules that this node gossips.
func (r *Registry) Digest() uint32 { return Rules(r.announcement.Rules).Digest() }

// Configure replaces the cluster's rules and this node's own.
func (r *Registry) Configure(cluster, own Rules) {
	r.cluster = list{rules: cluster, digest: cluster.Digest()}
	r.announcement = wire.Bindings{Rules: flatten(cluster, own), Own: own}
	r.Learn(r.self, r.announcement)
}

// Learn takes a node's announcement. Its copy of the cluster's rules may be outdated, and is ignored.
func (r *Registry) Learn(node identity.Name, f wire.Bindings) {
	own := Rules(f.Own)
	r.lists[node] = list{own, own.Digest()}
}

// SetPeers replaces the peers, and forgets the rules of nodes that are no longer among them.
func (r *Registry) SetPeers(peers map[identity.Name]Peer) {
	r.peers = peers
	maps.DeleteFunc(r.lists, func(n identity.Name, _ list) bool { _, listed := peers[n]; return !listed && n != r.self })
	own := r.lists[r.self]
	for name, peer := range peers {
		if _, known := r.lists[name]; !known && peer.Digest == own.digest && r.cluster.digest == 0 {
			r.lists[name] = own
		}
	}
}

// Policy returns the bindings in force, nil when no node has rules.
func (r *Registry) Policy() *Policy {
	lists := make(map[uint32]Rules)
	for _, l := range slices.AppendSeq([]list{r.cluster}, maps.Values(r.lists)) {
		if len(l.rules) > 0 {
			lists[l.digest] = l.rules
		}
	}
	if len(lists) == 0 {
		return nil
	}
	regions := map[identity.Name]string{r.self: r.region}
	for name, peer := range r.peers {
		if peer.Member {
			regions[name] = peer.Region
		}
	}
	return &Policy{lists: lists, regions: regions}
}
