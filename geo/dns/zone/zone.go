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
//   - NS lists one node that serves DNS on each continent, and fills up to four from other regions first. Names decide
//     among equals, so a restart changes the set only while it lasts, and a join seldom does. Unlisted nodes answer
//     all the same, so a delegation may name any.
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

// Record and query types (RFC 1035 3.2.2, 3.2.3 and later RFCs).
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

// TTLs and SOA timers in seconds (RFC 1035 3.3.13). No secondary server uses the timers.
const (
	addressTTL  = 30
	longTTL     = 300
	negativeTTL = 10

	Refresh = 3600
	Retry   = 600
	Expire  = 86400
	Minimum = negativeTTL
)

const (
	maxAddresses  = 3
	maxSRVTargets = 8
)

const xmppService = "_xmpp-client._tcp"

// Node is one node of the cluster.
type Node struct {
	place.Node
	Mesh       uint16       // gossip port
	XMPP       uint16       // port for XMPP clients, 0 for none
	NameServer []netip.Addr // the addresses that serve DNS
	Started    uint64       // Unix milliseconds
	// Internal omits the node from the domain's address records. Its own name still resolves.
	Internal bool
}

// Code is an RCODE (RFC 1035 4.1.1).
type Code uint8

// Response codes.
const (
	NoError  Code = 0
	NXDomain Code = 3
	Refused  Code = 5
)

// Question is a name and a type of class IN. The labels are in lower case, leftmost first, without the root.
type Question struct {
	Labels []string
	Type   uint16
}

// Record is a resource record. Its type determines which fields are set.
type Record struct {
	Name     string // without the trailing dot; "" is the queried name
	Type     uint16
	TTL      uint32 // seconds
	Addr     netip.Addr
	Target   string // for NS and SRV; MNAME for SOA
	Port     uint16
	Priority uint16 // for SRV; lowest first
	Serial   uint32
	Text     string
	Data     string // wire-format RDATA of a custom record (RFC 1035 3.2.1); replaces the fields above
}

// Answer is the content of a response.
type Answer struct {
	Code                          Code
	Authoritative                 bool
	Answer, Authority, Additional []Record
	// Scope is how many bits of the client's address the answer depends on, 0 for none.
	Scope int
}

// Locate returns what is known about the client, and the number of address bits that this depends on.
type Locate func() (place.Client, int)

// Zone is an immutable snapshot of the domain's records.
type Zone struct {
	domain      string
	labels      []string
	serial      uint32
	byName      map[string]Node
	eligible    []Node // nodes that answers for the domain may list
	nameServers []Node
	liveNodes   int
	family      [2][]place.Node     // eligible nodes with an IPv4 and an IPv6 address
	xmpp        []place.Node        // eligible nodes that serve XMPP over TCP
	custom      map[string][]Record // by relative name; an empty non-terminal has a nil entry
}

// New returns the zone of a domain (lower case, without a trailing dot). added are custom records at or below the domain.
func New(domain string, serial uint32, nodes []Node, added ...Record) *Zone {
	z := &Zone{domain: domain, labels: strings.Split(domain, "."), serial: serial, byName: make(map[string]Node, len(nodes)), custom: map[string][]Record{}}
	for _, r := range added {
		below := strings.TrimSuffix(strings.TrimSuffix(r.Name, domain), ".")
		r.Name = ""
		z.custom[below] = append(z.custom[below], r)
		for below != "" {
			_, below, _ = strings.Cut(below, ".")
			if z.custom[below] == nil {
				z.custom[below] = nil // an empty non-terminal
			}
		}
	}
	var draining []Node
	for _, n := range nodes {
		switch {
		case n.Dead:
			continue
		case n.Draining:
			draining = append(draining, n)
		default:
			z.eligible = append(z.eligible, n)
		}
		z.byName[n.Name] = n
	}
	z.liveNodes = len(z.byName)
	if len(z.eligible) == 0 {
		z.eligible = draining
		for i := range z.eligible {
			z.eligible[i].Draining = false
		}
	}
	slices.SortFunc(z.eligible, func(a, b Node) int { return cmp.Or(cmp.Compare(a.Started, b.Started), cmp.Compare(a.Name, b.Name)) })
	for _, n := range z.eligible {
		if len(n.IPv4) > 0 && !n.Internal {
			z.family[0] = append(z.family[0], n.Node)
		}
		if len(n.IPv6) > 0 && !n.Internal {
			z.family[1] = append(z.family[1], n.Node)
		}
		if n.XMPP != 0 && !n.Internal && len(z.custom[xmppService]) == 0 {
			z.xmpp = append(z.xmpp, n.Node)
		}
	}
	z.nameServers = NameServers(z.eligible)
	if len(z.nameServers) == 0 { // a zone needs an NS record
		z.nameServers = z.eligible[:min(1, len(z.eligible))]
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
	found := true
	switch {
	case q.Type == TypeANY && z.exists(below):
		a.Answer = []Record{{Type: TypeHINFO, TTL: longTTL}}
	case len(below) == 0:
		z.answerApex(&a, q.Type, locate)
	case len(below) == 2 && below[0] == "_atoll" && below[1] == "_udp":
		if q.Type == TypeSRV {
			z.answerSRV(&a)
		}
	case len(z.xmpp) > 0 && strings.Join(below, ".") == xmppService:
		if q.Type == TypeSRV {
			z.answerXMPP(&a, locate)
		}
	default:
		var n Node
		n, found = z.node(below)
		if found {
			answerNode(&a, n, q.Type)
		}
	}
	z.answerCustom(&a, strings.Join(below, "."), q.Type)
	if !found && !z.exists(below) {
		a.Code = NXDomain
	}
	if len(a.Answer) == 0 {
		soa := z.soa()
		soa.Name = z.domain
		soa.TTL = negativeTTL
		a.Authority = append(a.Authority, soa)
	}
	return a
}

func (z *Zone) answerCustom(a *Answer, below string, kind uint16) {
	for _, r := range z.custom[below] {
		if r.Type == kind {
			a.Answer = append(a.Answer, r)
		}
	}
	if alias := slices.IndexFunc(z.custom[below], func(r Record) bool { return r.Type == TypeCNAME }); len(a.Answer) == 0 && alias >= 0 {
		a.Answer = append(a.Answer, z.custom[below][alias])
	}
}

// exists reports whether a relative name has records or descendants.
func (z *Zone) exists(below []string) bool {
	name := strings.Join(below, ".")
	switch name {
	case "", "_udp", "_atoll._udp":
		return true
	}
	if _, found := z.custom[name]; found || len(z.xmpp) > 0 && (name == xmppService || name == "_tcp") {
		return true
	}
	_, found := z.node(below)
	return found
}

func (z *Zone) node(below []string) (Node, bool) {
	if len(below) != 1 {
		return Node{}, false
	}
	n, found := z.byName[below[0]]
	return n, found
}

func (z *Zone) answerApex(a *Answer, kind uint16, locate Locate) {
	switch kind {
	case TypeA:
		z.answerNearest(a, 0, locate)
	case TypeAAAA:
		z.answerNearest(a, 1, locate)
	case TypeSOA:
		a.Answer = append(a.Answer, z.soa())
	case TypeNS:
		for _, n := range z.nameServers {
			a.Answer = append(a.Answer, Record{Type: TypeNS, TTL: longTTL, Target: z.nameOf(n)})
			a.Additional = append(a.Additional, z.glue(n)...)
		}
	case TypeTXT:
		a.Answer = append(a.Answer, Record{Type: TypeTXT, TTL: addressTTL, Text: "atoll nodes=" + strconv.Itoa(z.liveNodes)})
	}
}

func (z *Zone) answerNearest(a *Answer, family int, locate Locate) {
	if len(z.family[family]) == 0 {
		return
	}
	client, scope := locate()
	ranked := place.Near(z.family[family], client, maxAddresses)
	if len(ranked) == 0 { // no node is usable, but any address is better than none
		ranked = z.family[family][:min(maxAddresses, len(z.family[family]))]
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

func answerNode(a *Answer, n Node, kind uint16) {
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

func (z *Zone) answerSRV(a *Answer) {
	for i, n := range z.eligible[:min(len(z.eligible), maxSRVTargets)] {
		if n.Mesh == 0 {
			continue
		}
		a.Answer = append(a.Answer, Record{Type: TypeSRV, TTL: addressTTL, Target: z.nameOf(n), Port: n.Mesh, Priority: uint16(i)})
		a.Additional = append(a.Additional, z.addresses(n)...)
	}
}

// answerXMPP lists the nodes in the order in which an XMPP client should try them.
func (z *Zone) answerXMPP(a *Answer, locate Locate) {
	client, scope := locate()
	ranked := place.Rank(z.xmpp, client, maxAddresses)
	if len(ranked) == 0 {
		ranked = z.xmpp[:min(maxAddresses, len(z.xmpp))]
	}
	a.Scope = scope
	for i, near := range ranked {
		n := z.byName[near.Name]
		a.Answer = append(a.Answer, Record{Type: TypeSRV, TTL: addressTTL, Target: z.nameOf(n), Port: n.XMPP, Priority: uint16(i)})
		a.Additional = append(a.Additional, z.addresses(n)...)
	}
}

// addresses returns a node's A and AAAA records.
func (z *Zone) addresses(n Node) []Record {
	var a Answer
	answerNode(&a, n, TypeA)
	answerNode(&a, n, TypeAAAA)
	for i := range a.Answer {
		a.Answer[i].Name = z.nameOf(n)
	}
	return a.Answer
}

// glue returns the address records at which a node serves DNS.
func (z *Zone) glue(n Node) []Record {
	return slices.DeleteFunc(z.addresses(n), func(r Record) bool { return !slices.Contains(n.NameServer, r.Addr) })
}

func (z *Zone) soa() Record {
	primary := z.domain
	if len(z.nameServers) > 0 {
		primary = z.nameOf(z.nameServers[0])
	}
	return Record{Type: TypeSOA, TTL: longTTL, Target: primary, Text: "hostmaster." + z.domain, Serial: z.serial}
}

func (z *Zone) nameOf(n Node) string { return n.Name + "." + z.domain }
