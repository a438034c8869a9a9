package binding

import (
	"maps"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// Peer is what gossip says of another node that enforces bindings.
type Peer struct {
	Region string
	Digest uint32
	Member bool // false for a node that left or is apart: its rules count, and it carries nothing
}

// Registry holds the rules of this node and of its peers.
type Registry struct {
	self   identity.Name
	region string
	peers  map[identity.Name]Peer
	lists  map[identity.Name]list
}

type list struct {
	rules  Rules
	digest uint32
}

// NewRegistry returns the registry of a node that knows no peer yet.
func NewRegistry(self identity.Name, region string, rules Rules) *Registry {
	r := &Registry{self: self, region: region, lists: make(map[identity.Name]list)}
	r.SetRules(self, rules)
	return r
}

// Own returns this node's rules.
func (r *Registry) Own() Rules { return r.lists[r.self].rules }

// SetRules replaces the rules of a node.
func (r *Registry) SetRules(node identity.Name, rules Rules) {
	r.lists[node] = list{rules, rules.Digest()}
}

// SetPeers replaces the peers, and forgets the rules of nodes that are no longer among them.
func (r *Registry) SetPeers(peers map[identity.Name]Peer) {
	r.peers = peers
	maps.DeleteFunc(r.lists, func(n identity.Name, _ list) bool { _, listed := peers[n]; return !listed && n != r.self })
	own := r.lists[r.self]
	for name, peer := range peers {
		if _, known := r.lists[name]; !known && peer.Digest == own.digest {
			r.lists[name] = own
		}
	}
}

// Stale reports whether a peer announces other rules than the registry has of it. A link to the peer brings them.
func (r *Registry) Stale(peer identity.Name) bool {
	return r.peers[peer].Digest != r.lists[peer].digest
}

// Policy returns what is in force now, nil when no node has rules.
func (r *Registry) Policy() *Policy {
	lists := make(map[uint32]Rules)
	for _, l := range r.lists {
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
