// Package placement tells clients which nodes to use. It feeds the live members to node/homing, which ranks them by distance, restricts the
// result to the regions to which a room is bound, and remembers the origins of all nodes for CORS. [Service] implements [web.Homing] and
// [web.Bindings].
//
// It also gathers each room within this node's pool (node/homing/census), in the order of [place.Order]. It knows
// nothing of the rooms in other pools: a client that goes there is gathered by the node that it reaches.
package placement

import (
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/geo/country"
	"github.com/atoll-mesh/atoll/geo/place"
	"github.com/atoll-mesh/atoll/node/address"
	"github.com/atoll-mesh/atoll/node/homing"
	"github.com/atoll-mesh/atoll/node/homing/census"
	"github.com/atoll-mesh/atoll/node/mesh/cluster"
	"github.com/atoll-mesh/atoll/node/policy/binding"
	"github.com/atoll-mesh/atoll/node/web"
	"github.com/atoll-mesh/atoll/node/web/forwarded"
)

// maxCandidates is how many nodes a client is offered.
const maxCandidates = 3

// maxListed also counts the further nodes, among which a page finds its standby. Each one lengthens a header.
const maxListed = 16

// maxRemote is how many other regions a page can turn to.
const maxRemote = 2

// Cluster is this node's view of the cluster.
type Cluster interface {
	Alive() []member.Member
	Policy() *binding.Policy
}

// Config connects a [Service] to its node.
type Config struct {
	Name    identity.Name
	Region  string
	GeoIP   homing.GeoIP
	Cluster Cluster
	// Site returns a member as clients find it by name.
	Site func(member.Member) address.Site
	// Plan returns the addresses that this node advertises.
	Plan func() address.Plan
	// Draining reports whether this node has begun to drain.
	Draining func() bool
	// Gathers reports whether rooms are to be gathered.
	Gathers func() bool
	// RoomKeys hash the names of rooms.
	RoomKeys identity.Keys
	// Unalias returns the room that the name in a viewer's link stands for, and any other name as it is.
	Unalias func(now time.Time, local string) (string, error)
}

// Service places clients. It is safe for concurrent use.
type Service struct {
	cfg     Config
	homing  *homing.Ranker
	census  *census.Census
	origins originCache

	mu     sync.Mutex
	latest *snapshot
}

// New returns a service that has no RTT measurements yet.
func New(cfg Config) *Service {
	s := &Service{cfg: cfg, census: census.New(cfg.Name, cfg.Region)}
	s.homing = homing.New(cfg.GeoIP, func() []place.Node { return s.snapshot().list })
	return s
}

// Homing returns the ranking behind the service, which the DNS server shares.
func (s *Service) Homing() *homing.Ranker { return s.homing }

// Nodes returns the live nodes, each with the URL that pages may move to.
func (s *Service) Nodes() []place.Node { return s.describeAll(s.cfg.Cluster.Alive()) }

func (s *Service) describeAll(alive []member.Member) []place.Node {
	nodes := make([]place.Node, len(alive))
	for i, m := range alive {
		nodes[i] = s.Describe(m)
		nodes[i].URL = s.cfg.Site(m).Page()
	}
	return nodes
}

// Describe converts a member for geo/place. Its addresses are the public ones if it has any, because outside clients cannot reach the others.
func (s *Service) Describe(m member.Member) place.Node {
	node := place.Node{
		Name: string(m.Name), URL: m.URL, Region: m.Region, Location: place.Location{Lat: float64(m.Lat) / 100, Lon: float64(m.Lon) / 100}, Located: m.Located,
		Load: m.Load, Draining: m.Drain,
	}
	ips := cluster.DNSAddresses(m.Meta)
	if m.Self { // gossip does not carry the bind addresses of peers
		ips = s.cfg.Plan().Serving(ips, m.DNSAt)
	}
	for _, ip := range ips {
		if ip.Is4() {
			node.IPv4 = append(node.IPv4, ip)
		} else {
			node.IPv6 = append(node.IPv6, ip)
		}
	}
	return node
}

// Nearest implements [web.Homing].
func (s *Service) Nearest(room string, client netip.Addr, scheme string) web.Nearest {
	if room != "" {
		room, _ = s.cfg.Unalias(time.Now(), room) // an invalid alias names no room
	}
	return s.offerToPage(room, client, scheme, func(identity.Name) bool { return true })
}

// offerToPage adds nodes of other regions to the nearest ones, which may all be lost together.
func (s *Service) offerToPage(room string, client netip.Addr, scheme string, may func(identity.Name) bool) web.Nearest {
	allowed := func(node place.Node) bool { return may(identity.Name(node.Name)) }
	offer := s.offer(room, s.homing.NearestAllowed(client, maxListed, allowed), scheme)
	offered := make(map[string]bool)
	for _, c := range offer.Candidates {
		offered[c.Region] = true
	}
	isRemote := func(node place.Node) bool { return !offered[node.Region] && allowed(node) }
	for range maxRemote {
		nodes := s.homing.NearestAllowed(client, 1, isRemote)
		if len(nodes) == 0 {
			break
		}
		offered[nodes[0].Region] = true
		offer.Remote = append(offer.Remote, s.snapshot().candidate(nodes[0], scheme))
	}
	return offer
}

// NearestAllowed returns the nearest few of the allowed nodes, best first.
func (s *Service) NearestAllowed(client netip.Addr, allowed func(identity.Name) bool) []place.Node {
	return s.homing.NearestAllowed(client, maxCandidates, func(node place.Node) bool { return allowed(identity.Name(node.Name)) })
}

// Learn implements [web.Homing].
func (s *Service) Learn(client netip.Addr, node string, rtt time.Duration) {
	s.homing.ObserveRTT(client, node, rtt)
}

// Active implements [web.Bindings].
func (s *Service) Active() bool { return s.cfg.Cluster.Policy() != nil }

// Place implements [web.Bindings].
func (s *Service) Place(room string, client netip.Addr, scheme string) *web.Placement {
	area := s.cfg.Cluster.Policy().Area(room)
	if !area.Bound() {
		return nil
	}
	offer := s.offerToPage(room, client, scheme, area.Has)
	return &web.Placement{Regions: area.Regions, Here: area.Has(s.cfg.Name) && !s.cfg.Draining(), Nearest: offer}
}

// Redirect reports whether this node takes new clients for a room. If not, origin is the nearest node that does, or "".
func (s *Service) Redirect(r *http.Request, room string) (origin string, here bool) {
	area := s.cfg.Cluster.Policy().Area(room)
	if area.Has(s.cfg.Name) && !s.cfg.Draining() {
		return "", true
	}
	client, _ := forwarded.ParseAddr(r.RemoteAddr)
	others := s.homing.NearestAllowed(client, maxCandidates, func(node place.Node) bool {
		name := identity.Name(node.Name)
		return name != s.cfg.Name && !node.Draining && area.Has(name)
	})
	return s.offer(room, others, r.URL.Scheme).FirstOrigin(r), false
}

func (s *Service) offer(room string, nodes []place.Node, scheme string) web.Nearest {
	known := s.snapshot()
	self := known.nodes[string(s.cfg.Name)]
	offer := web.Nearest{
		Node: string(s.cfg.Name), Region: s.cfg.Region, Draining: self.Draining, Full: self.Load == place.FullLoad,
		Ports: known.ports,
	}
	pool, _ := s.Pool(room, false)
	if len(pool) > 1 {
		offer.Home = pool[0].Name
		reorder(nodes, pool)
	}
	for _, node := range nodes {
		candidate := known.candidate(node, scheme)
		if len(offer.Candidates) < maxCandidates {
			offer.Candidates = append(offer.Candidates, candidate)
		} else {
			offer.Further = append(offer.Further, candidate)
		}
	}
	return offer
}

func (s *snapshot) candidate(node place.Node, scheme string) web.Candidate {
	candidate := web.Candidate{Node: node.Name, Region: node.Region, URL: node.URL, Full: node.Load == place.FullLoad}
	meta := s.metas[node.Name]
	if meta != nil && node.URL == "" {
		candidate.Address = fallbackOrigin(node, *meta, scheme)
	}
	return candidate
}

// nonDefaultPort returns a member's HTTPS port if its default URL, which has no port, may need it. Otherwise it returns 0.
func nonDefaultPort(m member.Member) uint16 {
	if m.URL != "" || m.HTTPS == 443 {
		return 0
	}
	return m.HTTPS
}

// LocateNode returns the first advertised address that the GeoIP table knows, and its place.
func LocateNode(geoIP homing.GeoIP, plan address.Plan) (ip netip.Addr, where country.Place, ok bool) {
	for _, ip := range slices.Concat(address.IPs(plan.Media), plan.Mesh) {
		if where, _ := geoIP.Lookup(ip); where.Country != "" || where.Located {
			return ip, where, true
		}
	}
	return netip.Addr{}, country.Place{}, false
}
