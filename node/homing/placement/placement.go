// Package placement tells clients which nodes to use. It feeds the live members to node/homing, which ranks them by distance, restricts the
// result to the regions to which a room is bound, and remembers the origins of all nodes for CORS. [Service] implements [web.Homing] and
// [web.Bindings].
package placement

import (
	"net/http"
	"net/netip"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/geo/country"
	"github.com/atoll-mesh/atoll/geo/place"
	"github.com/atoll-mesh/atoll/node/address"
	"github.com/atoll-mesh/atoll/node/homing"
	"github.com/atoll-mesh/atoll/node/mesh/cluster"
	"github.com/atoll-mesh/atoll/node/policy/binding"
	"github.com/atoll-mesh/atoll/node/web"
	"github.com/atoll-mesh/atoll/node/web/forwarded"
)

// maxCandidates is how many nodes a client is offered.
const maxCandidates = 3

// maxListed also counts the further nodes, among which a page finds its standby. Each one lengthens a header.
const maxListed = 16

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
}

// Service places clients. It is safe for concurrent use.
type Service struct {
	cfg     Config
	homing  *homing.Ranker
	origins originCache
}

// New returns a service that has no RTT measurements yet.
func New(cfg Config) *Service {
	s := &Service{cfg: cfg}
	s.homing = homing.New(cfg.GeoIP, s.Nodes)
	return s
}

// Homing returns the ranking behind the service, which the DNS server shares.
func (s *Service) Homing() *homing.Ranker { return s.homing }

// Nodes returns the live nodes, each with the URL that pages may move to.
func (s *Service) Nodes() []place.Node {
	alive := s.cfg.Cluster.Alive()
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
func (s *Service) Nearest(client netip.Addr, scheme string) web.Nearest {
	return s.offer(s.homing.Nearest(client, maxListed), scheme)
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
	nodes := s.homing.NearestAllowed(client, maxListed, func(node place.Node) bool { return area.Has(identity.Name(node.Name)) })
	return &web.Placement{Regions: area.Regions, Here: area.Has(s.cfg.Name) && !s.cfg.Draining(), Nearest: s.offer(nodes, scheme)}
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
	return s.offer(others, r.URL.Scheme).FirstOrigin(r), false
}

func (s *Service) offer(nodes []place.Node, scheme string) web.Nearest {
	offer := web.Nearest{Node: string(s.cfg.Name), Region: s.cfg.Region, Ports: make(map[string]uint16)}
	for _, node := range s.homing.Nodes() {
		if node.Name == offer.Node {
			offer.Draining = node.Draining
			offer.Full = node.Load == place.FullLoad
		}
	}
	alive := s.cfg.Cluster.Alive()
	for _, node := range nodes {
		candidate := web.Candidate{Node: node.Name, Region: node.Region, URL: node.URL, Full: node.Load == place.FullLoad}
		if i := slices.IndexFunc(alive, func(m member.Member) bool { return string(m.Name) == node.Name }); i >= 0 && node.URL == "" {
			candidate.Address = fallbackOrigin(node, alive[i].Meta, scheme)
		}
		if len(offer.Candidates) < maxCandidates {
			offer.Candidates = append(offer.Candidates, candidate)
		} else {
			offer.Further = append(offer.Further, candidate)
		}
	}
	for _, m := range alive {
		if port := nonDefaultPort(m); port != 0 {
			offer.Ports[string(m.Name)] = port
		}
	}
	return offer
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
