// Package zone computes the contents of the cluster's own DNS zone. It is an engine package: a [Zone] is a value built
// from the current nodes, and it gives the same answer to the same query at every node.
//
// # Records
//
// For the domain meet.example.org:
//
//	meet.example.org                     SOA, NS, A, AAAA, TXT
//	_atoll._udp.meet.example.org         SRV
//	_xmpp-client._tcp.meet.example.org   SRV, if a node has --xmpp
//	<node>.meet.example.org              A, AAAA, TXT
//	names that the operator adds         see "Custom records"
//
// The records are filled as follows:
//
//   - A and AAAA of the domain hold the first address of each of up to three nodes that geo/place finds near the
//     client, nearest first. Resolvers may reorder them, so the answer has no node that is much farther away than the
//     first.
//   - NS lists up to four nodes that serve DNS. Those with the longest uptime are chosen, so that the set changes
//     slowly.
//   - SRV of _atoll lists up to eight nodes with their gossip port, for nodes that join the cluster.
//   - SRV of _xmpp-client lists up to three nodes that serve XMPP over TCP, the nearest first (RFC 6120 3.2.1). The
//     operator's records of that name replace it.
//   - TXT is for human readers. That of the domain gives the number of live nodes, and that of a node gives its region.
//
// NS and SRV answers carry the addresses of their targets as additional records. For NS these are only the addresses
// that serve DNS, because a resolver would time out on the others.
//
// Names that exist only in XMPP (conference, focus, auth) are not in the zone, since nothing connects to them.
//
// # Dead, draining and internal nodes
//
// A dead node appears in no answer. A draining node appears only in the answer for its own name, which its remaining
// clients may need; the domain directs no client to it. If only draining nodes are left, they are returned anyway,
// because an answer without an address is useless and resolvers would cache it. A node that has [Node].Internal set is
// left out of the domain's A and AAAA records.
//
// # Custom records
//
// Once the domain is delegated, no other server can publish names below it. The zone therefore accepts the operator's
// records for mail, certificates and the like, in addition to its own. A name with a CNAME returns it for every query
// type, unless the name also has a record of the requested type. This lets a CA's challenge records coexist with a
// CNAME.
//
// # Negative answers
//
// A name that does not exist gets NXDOMAIN, and a name that has no record of the requested type gets an empty answer
// (NODATA). Both carry the SOA, which lets resolvers cache them for 10 s (RFC 2308). Names outside the domain and zone
// transfers are refused. ANY is answered with a single HINFO record (RFC 8482).
//
// # EDNS Client Subnet
//
// The A and AAAA answers for the domain and the SRV answer for XMPP depend on the client's network, and their scope
// gives the number of address bits that they depend on (RFC 7871 7.2.1). All other answers are valid for every client
// and have scope 0.
package zone

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/atoll-mesh/atoll/geo/place"
)

// Types of records and questions (RFC 1035 3.2.2, 3.2.3 and later ones).
const (
	TypeA     = 1
	TypeNS    = 2
	TypeCNAME = 5
	TypeSOA   = 6
	TypeHINFO = 13
	TypeTXT   = 16
	TypeAAAA  = 28
	TypeSRV   = 33
	TypeIXFR  = 251
	TypeAXFR  = 252
	TypeANY   = 255
)

// Seconds that others may keep what they were told, and the fields of the SOA (RFC 1035 3.3.13), which nobody transfers by.
const (
	addressTTL  = 30
	slowTTL     = 300
	negativeTTL = 10

	Refresh = 3600
	Retry   = 600
	Expire  = 86400
	Minimum = negativeTTL
)

const (
	nearest     = 3
	nameServers = 4
	services    = 8
)

const xmppService = "_xmpp-client._tcp"

// Node is one node of the cluster.
type Node struct {
	place.Node
	Mesh       uint16       // port of its gossip
	XMPP       uint16       // port for XMPP clients, 0 for none
	NameServer []netip.Addr // those of its addresses at which it serves DNS
	Started    uint64       // when it started, in unix milliseconds
	// Internal keeps the node out of the address records of the domain: it answers to its own name alone.
	Internal bool
}

// Code says how a question was answered (RFC 1035 4.1.1).
type Code uint8

// The codes of answers.
const (
	NoError  Code = 0
	NXDomain Code = 3
	Refused  Code = 5
)

// Question is a name and a type, of class IN. The labels are in lower case, the first one first, without the root.
type Question struct {
	Labels []string
	Type   uint16
}

// Record is one record. Which fields it has depends on its type.
type Record struct {
	Name     string // "": the name that was asked for; without the dot at the end
	Type     uint16
	TTL      uint32 // seconds
	Addr     netip.Addr
	Target   string // of NS and SRV; the master of an SOA
	Port     uint16
	Priority uint16 // priority of SRV: the lowest first
	Serial   uint32
	Text     string
	Data     string // of the organisation's records, as it is on the wire (RFC 1035 3.2.1), in place of the fields above
}

// Answer is what a message says.
type Answer struct {
	Code                          Code
	Authoritative                 bool
	Answer, Authority, Additional []Record
	// Scope is how many bits of the client's address the answer depends on, 0 for none.
	Scope int
}

// Locate says who a client is and how many bits of its address that depends on.
type Locate func() (place.Client, int)

// Zone is what the domain's DNS says at one time.
type Zone struct {
	domain string
	labels []string
	serial uint32
	byName map[string]Node
	chosen []Node              // who is given to those who ask for the domain
	count  int                 // nodes that are alive
	family [2][]place.Node     // of those, who has an address of IPv4, of IPv6
	xmpp   []place.Node        // of those, who serves XMPP over TCP
	added  map[string][]Record // by the name in front of the domain; those that are only above one have none
}

// New returns the zone of a domain (lower case, without a dot at the end). Added are records beside those of the nodes, whose names are the
// domain or below it.
func New(domain string, serial uint32, nodes []Node, added ...Record) *Zone {
	z := &Zone{domain: domain, labels: strings.Split(domain, "."), serial: serial, byName: make(map[string]Node, len(nodes)), added: map[string][]Record{}}
	for _, r := range added {
		below := strings.TrimSuffix(strings.TrimSuffix(r.Name, domain), ".")
		r.Name = ""
		z.added[below] = append(z.added[below], r)
		for below != "" {
			if _, below, _ = strings.Cut(below, "."); z.added[below] == nil {
				z.added[below] = nil // there, without a record
			}
		}
	}
	var resting []Node
	for _, n := range nodes {
		switch {
		case n.Dead:
			continue
		case n.Draining:
			resting = append(resting, n)
		default:
			z.chosen = append(z.chosen, n)
		}
		z.byName[n.Name] = n
	}
	z.count = len(z.byName)
	if len(z.chosen) == 0 {
		z.chosen = resting
		for i := range z.chosen {
			z.chosen[i].Draining = false
		}
	}
	slices.SortFunc(z.chosen, func(a, b Node) int { return cmp.Or(cmp.Compare(a.Started, b.Started), cmp.Compare(a.Name, b.Name)) })
	for _, n := range z.chosen {
		if len(n.IPv4) > 0 && !n.Internal {
			z.family[0] = append(z.family[0], n.Node)
		}
		if len(n.IPv6) > 0 && !n.Internal {
			z.family[1] = append(z.family[1], n.Node)
		}
		if n.XMPP != 0 && !n.Internal && len(z.added[xmppService]) == 0 {
			z.xmpp = append(z.xmpp, n.Node)
		}
	}
	return z
}

// Contains reports whether a name is the domain or below it.
func (z *Zone) Contains(labels []string) bool {
	below := len(labels) - len(z.labels)
	return below >= 0 && slices.Equal(labels[below:], z.labels)
}

// Answer answers a question.
func (z *Zone) Answer(q Question, locate Locate) Answer {
	if !z.Contains(q.Labels) || q.Type == TypeAXFR || q.Type == TypeIXFR {
		return Answer{Code: Refused}
	}
	below := q.Labels[:len(q.Labels)-len(z.labels)]
	a := Answer{Authoritative: true}
	there := true
	switch {
	case q.Type == TypeANY && z.exists(below):
		a.Answer = []Record{{Type: TypeHINFO, TTL: slowTTL}}
	case len(below) == 0:
		z.apex(&a, q.Type, locate)
	case len(below) == 2 && below[0] == "_atoll" && below[1] == "_udp":
		if q.Type == TypeSRV {
			z.srv(&a)
		}
	case len(z.xmpp) > 0 && strings.Join(below, ".") == xmppService:
		if q.Type == TypeSRV {
			z.xmppServers(&a, locate)
		}
	default:
		var n Node
		n, there = z.node(below)
		if there {
			own(&a, n, q.Type)
		}
	}
	z.add(&a, strings.Join(below, "."), q.Type)
	if !there && !z.exists(below) {
		a.Code = NXDomain
	}
	if len(a.Answer) == 0 {
		soa := z.soa()
		soa.Name, soa.TTL = z.domain, negativeTTL
		a.Authority = append(a.Authority, soa)
	}
	return a
}

// add answers with the organisation's records.
func (z *Zone) add(a *Answer, below string, kind uint16) {
	for _, r := range z.added[below] {
		if r.Type == kind {
			a.Answer = append(a.Answer, r)
		}
	}
	if alias := slices.IndexFunc(z.added[below], func(r Record) bool { return r.Type == TypeCNAME }); len(a.Answer) == 0 && alias >= 0 {
		a.Answer = append(a.Answer, z.added[below][alias])
	}
}

// exists reports whether a name, given by its labels below the domain, is there or has one below it.
func (z *Zone) exists(below []string) bool {
	name := strings.Join(below, ".")
	switch name {
	case "", "_udp", "_atoll._udp":
		return true
	}
	if _, there := z.added[name]; there || len(z.xmpp) > 0 && (name == xmppService || name == "_tcp") {
		return true
	}
	_, there := z.node(below)
	return there
}

func (z *Zone) node(below []string) (Node, bool) {
	if len(below) != 1 {
		return Node{}, false
	}
	n, there := z.byName[below[0]]
	return n, there
}

func (z *Zone) apex(a *Answer, kind uint16, locate Locate) {
	switch kind {
	case TypeA:
		z.near(a, 0, locate)
	case TypeAAAA:
		z.near(a, 1, locate)
	case TypeSOA:
		a.Answer = append(a.Answer, z.soa())
	case TypeNS:
		for _, n := range z.servers() {
			a.Answer = append(a.Answer, Record{Type: TypeNS, TTL: slowTTL, Target: z.nameOf(n)})
			a.Additional = append(a.Additional, z.glue(n)...)
		}
	case TypeTXT:
		a.Answer = append(a.Answer, Record{Type: TypeTXT, TTL: addressTTL, Text: "atoll nodes=" + strconv.Itoa(z.count)})
	}
}

// near answers with the nodes that the client should use.
func (z *Zone) near(a *Answer, family int, locate Locate) {
	if len(z.family[family]) == 0 {
		return
	}
	client, scope := locate()
	ranked := place.Near(z.family[family], client, nearest)
	if len(ranked) == 0 { // nobody is fit, which is no reason to send nobody anywhere
		ranked = z.family[family][:min(nearest, len(z.family[family]))]
	}
	a.Scope = scope
	for _, n := range ranked {
		a.Answer = append(a.Answer, address(n, family))
	}
}

func address(n place.Node, family int) Record {
	if family == 0 {
		return Record{Type: TypeA, TTL: addressTTL, Addr: n.IPv4[0]}
	}
	return Record{Type: TypeAAAA, TTL: addressTTL, Addr: n.IPv6[0]}
}

// own answers a question for the name of a node.
func own(a *Answer, n Node, kind uint16) {
	switch kind {
	case TypeA:
		for _, ip := range n.IPv4 {
			a.Answer = append(a.Answer, Record{Type: TypeA, TTL: addressTTL, Addr: ip})
		}
	case TypeAAAA:
		for _, ip := range n.IPv6 {
			a.Answer = append(a.Answer, Record{Type: TypeAAAA, TTL: addressTTL, Addr: ip})
		}
	case TypeTXT:
		a.Answer = append(a.Answer, Record{Type: TypeTXT, TTL: addressTTL, Text: "region=" + n.Region})
	}
}

func (z *Zone) srv(a *Answer) {
	for i, n := range z.chosen[:min(len(z.chosen), services)] {
		if n.Mesh == 0 {
			continue
		}
		a.Answer = append(a.Answer, Record{Type: TypeSRV, TTL: addressTTL, Target: z.nameOf(n), Port: n.Mesh, Priority: uint16(i)})
		a.Additional = append(a.Additional, z.addresses(n)...)
	}
}

// xmppServers answers with the nodes that an XMPP client should try, in that order.
func (z *Zone) xmppServers(a *Answer, locate Locate) {
	client, scope := locate()
	ranked := place.Rank(z.xmpp, client, nearest)
	if len(ranked) == 0 {
		ranked = z.xmpp[:min(nearest, len(z.xmpp))]
	}
	a.Scope = scope
	for i, near := range ranked {
		n := z.byName[near.Name]
		a.Answer = append(a.Answer, Record{Type: TypeSRV, TTL: addressTTL, Target: z.nameOf(n), Port: n.XMPP, Priority: uint16(i)})
		a.Additional = append(a.Additional, z.addresses(n)...)
	}
}

// servers returns the nodes that serve DNS, those that run for longest. Without one the zone would be broken: whoever
// answers is one.
func (z *Zone) servers() []Node {
	var all []Node
	for _, n := range z.chosen {
		if len(n.NameServer) > 0 && len(all) < nameServers {
			all = append(all, n)
		}
	}
	if len(all) == 0 {
		all = z.chosen[:min(1, len(z.chosen))]
	}
	return all
}

// addresses are those of a node, under its name.
func (z *Zone) addresses(n Node) []Record {
	var a Answer
	own(&a, n, TypeA)
	own(&a, n, TypeAAAA)
	for i := range a.Answer {
		a.Answer[i].Name = z.nameOf(n)
	}
	return a.Answer
}

// glue are the addresses of a node at which it serves DNS, under its name.
func (z *Zone) glue(n Node) []Record {
	return slices.DeleteFunc(z.addresses(n), func(r Record) bool { return !slices.Contains(n.NameServer, r.Addr) })
}

func (z *Zone) soa() Record {
	master := z.domain
	if all := z.servers(); len(all) > 0 {
		master = z.nameOf(all[0])
	}
	return Record{Type: TypeSOA, TTL: slowTTL, Target: master, Text: "hostmaster." + z.domain, Serial: z.serial}
}

func (z *Zone) nameOf(n Node) string { return n.Name + "." + z.domain }
