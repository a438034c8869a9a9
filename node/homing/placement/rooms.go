package placement

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"runtime"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/geo/place"
	"github.com/atoll-mesh/atoll/node/address"
	"github.com/atoll-mesh/atoll/node/homing/census"
	"github.com/atoll-mesh/atoll/node/policy/binding"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

// Census returns what the node knows of its region's rooms.
func (s *Service) Census() *census.Census { return s.census }

// key is the same for every spelling of a room's JID or local part, and for its breakout rooms. It depends on the
// cluster's secret, so that a stranger cannot compute where an unused room would be.
func (s *Service) key(room string) uint64 {
	local, _, _ := strings.Cut(room, "@")
	tenant, name := mapper.Split(local)
	mac := hmac.New(sha256.New, s.cfg.RoomKeys()[0])
	mac.Write([]byte(binding.Room(mapper.Tenant(tenant), name)))
	return binary.BigEndian.Uint64(mac.Sum(nil))
}

// Expect notes that a client has come for a room. It returns the room's key, or 0 if the room cannot be here.
func (s *Service) Expect(room string) uint64 {
	if !s.gathers(room) {
		return 0
	}
	s.census.NoteArrival()
	return s.key(room)
}

// gathers needs to check only this node against the room's binding, since its pool is in one region.
func (s *Service) gathers(room string) bool {
	return room != "" && s.cfg.Gathers() && s.cfg.Cluster.Policy().Area(room).Has(s.cfg.Name)
}

// Clients are the numbers of this node's clients by room.
type Clients struct {
	Streams               map[uint64]int // by the result of [Service.Expect], whether they have joined or not
	Participants, Viewers map[string]int // by JID
	NoViewers             bool           // the node takes no more
}

// Weigh converts this node's clients for the census.
func (s *Service) Weigh(c Clients) census.Count {
	if !s.cfg.Gathers() {
		return census.Count{}
	}
	count := census.Count{Cores: runtime.GOMAXPROCS(0), Rooms: make(map[uint64]int), NoViewers: c.NoViewers}
	for room, n := range c.Participants {
		count.Rooms[s.key(room)] += n * place.ParticipantWeight
		count.Joined += n * place.ParticipantWeight
	}
	for key, n := range c.Streams {
		count.Rooms[key] = max(count.Rooms[key], n*place.ParticipantWeight)
	}
	for room, n := range c.Viewers {
		count.Rooms[s.key(room)] += n * place.ViewerWeight
		count.Joined += n * place.ViewerWeight
	}
	return count
}

// Order returns about equally near nodes in the order in which a room should fill them. room is the local part of its
// JID, or the whole JID.
func (s *Service) Order(room string, nodes []identity.Name) []identity.Name {
	key, known := s.key(room), s.snapshot().nodes
	hosts := make([]place.Host, len(nodes))
	for i, name := range nodes {
		node := place.Node{Name: string(name), Load: known[string(name)].Load}
		hosts[i] = s.census.Host(key, node).Host
	}
	names, _ := place.Order(key, hosts)
	ordered := make([]identity.Name, len(nodes))
	for i, name := range names {
		ordered[i] = identity.Name(name)
	}
	return ordered
}

// Pool returns the nodes of this node's pool that take a new participant or viewer, in the room's order. The first
// roomy of them have room.
func (s *Service) Pool(room string, isViewer bool) (nodes []place.Node, roomy int) {
	if !s.gathers(room) {
		return nil, 0
	}
	key, known := s.key(room), s.snapshot().nodes
	var hosts []place.Host
	for _, node := range known {
		if node.Region != s.cfg.Region || node.Draining || node.Load == place.FullLoad {
			continue
		}
		host := s.census.Host(key, node)
		isClosed := isViewer && host.NoViewers || node.Name == string(s.cfg.Name) && s.cfg.Draining()
		if host.InPool && !isClosed && servesSameClients(known[string(s.cfg.Name)], node) {
			hosts = append(hosts, host.Host)
		}
	}
	names, roomy := place.Order(key, hosts)
	for _, name := range names {
		nodes = append(nodes, known[name])
	}
	return nodes, roomy
}

// servesSameClients is false if only one of two nodes is on the Internet. The other's media may be out of reach.
func servesSameClients(a, b place.Node) bool {
	ofA := slices.Concat(a.IPv4, a.IPv6)
	ofB := slices.Concat(b.IPv4, b.IPv6)
	return !address.Internal(ofA, ofB) && !address.Internal(ofB, ofA)
}

// reorder fills the places that the pool's nodes have in a ranking in the pool's order.
func reorder(ranking, pool []place.Node) {
	next := 0
	for i := range ranking {
		if slices.ContainsFunc(pool, func(node place.Node) bool { return node.Name == ranking[i].Name }) {
			ranking[i] = pool[next]
			next++
		}
	}
}
