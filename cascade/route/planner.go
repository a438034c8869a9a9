package route

import (
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// Node is what a planner knows of a member.
type Node struct {
	Region    string
	Version   uint16 // the newest wire version that it speaks
	Draining  bool
	Linked    bool // this node has a control connection to it
	Forbidden bool // it may not carry the room
}

// Network is the cluster as one room at one node sees it.
type Network struct {
	Table *Table
	Node  func(identity.Name) Node
	// Holders are the nodes at which the room is known to have receivers; this node may be one of them.
	Holders []identity.Name
	// Unoccupied is how many at the end of Holders have no participants.
	Unoccupied int
}

// usable reports whether this node can subscribe at a peer.
func (n Network) usable(peer identity.Name) bool {
	node := n.Node(peer)
	return n.Table.Up(peer) && node.Linked && !node.Forbidden
}

// SameRegion is false for nodes without a region.
func (n Network) SameRegion(a, b identity.Name) bool {
	region := n.Node(a).Region
	return region != "" && region == n.Node(b).Region
}

// forwards reports whether via can carry datagrams between this node and a peer.
func (n Network) forwards(via, peer identity.Name) bool {
	far := n.Table.link(via, peer)
	if !far.Up || !far.Media || !n.usable(via) {
		return false
	}
	return !n.lacksMedia(peer, via) && !n.lacksMedia(via, n.Table.self)
}

// lacksMedia reports whether a node is known to have no media connection to another. Rows from behind a cut link are stale.
func (n Network) lacksMedia(from, to identity.Name) bool {
	l := n.Table.link(from, to)
	return n.Table.Up(from) && l.Up && !l.Media
}

const searchPausePerNode = 25 * time.Millisecond

// nextSearch returns when to go through all nodes again for an alternative to a sound route.
func (n Network) nextSearch(last time.Time) time.Time {
	return last.Add(time.Duration(len(n.Table.remote)) * searchPausePerNode)
}

// Planner chooses the routes of one room at one node.
type Planner struct {
	self     identity.Name
	room     string
	detours  map[identity.Name]*detour  // by origin
	siblings map[identity.Name]*sibling // the other holders of this node's region

	backupSearch time.Time // the last round that looked for better backups
}

// NewPlanner returns an empty planner.
func NewPlanner(self identity.Name, room string) *Planner {
	return &Planner{
		self: self, room: room, detours: make(map[identity.Name]*detour), siblings: make(map[identity.Name]*sibling),
	}
}

// Routes returns the routes from an origin in order of preference. While they are in use, the caller calls it at least once a second.
func (p *Planner) Routes(now time.Time, n Network, origin identity.Name) []Route {
	var routes []Route
	if ingress := p.ingress(now, n, origin); ingress != "" && ingress != p.self {
		routes = append(routes, Route{ingress, wire.RoleIngress})
	}
	if r := p.detour(now, n, origin); r.Via != "" {
		routes = append(routes, r)
	}
	if n.usable(origin) {
		routes = append(routes, Route{})
	}
	return routes
}

// Retain drops the state for all nodes but the holders.
func (p *Planner) Retain(holders []identity.Name) {
	maps.DeleteFunc(p.detours, func(n identity.Name, _ *detour) bool { return !slices.Contains(holders, n) })
	maps.DeleteFunc(p.siblings, func(n identity.Name, _ *sibling) bool { return !slices.Contains(holders, n) })
}
