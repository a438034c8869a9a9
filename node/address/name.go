package address

import (
	"cmp"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

const (
	// noDomain is the domain of a node that was given none.
	noDomain  = "localhost"
	httpsPort = 443
)

// Lookup is what the resolver said of a name. The zero value: it was not asked yet.
type Lookup struct {
	Addresses []netip.Addr
	NotFound  bool // the name does not exist
	Failed    bool // there was no answer
}

// remote returns the addresses that others may get too: /etc/hosts often has the machine's own name at loopback.
func (l Lookup) remote() []netip.Addr {
	return slices.DeleteFunc(slices.Clone(l.Addresses), netip.Addr.IsLoopback)
}

// Verdict is where the name of a node leads.
type Verdict int

// The verdicts of [Judge].
const (
	Unknown   Verdict = iota // the node has not asked yet, or its resolver cannot tell
	Here                     // to that node
	Proxy                    // to no node, but where the domain leads: a proxy, a balancer or a NAT
	Elsewhere                // to some other machine on the Internet
	OtherNode                // to another node, or to several
	Missing                  // nowhere
)

// Evidence is what a name is judged by.
type Evidence struct {
	Name, Domain Lookup
	Own, Others  []netip.Addr // of the named node, and of the other nodes
	// Served says that the cluster answers DNS for the name. Its answer is right by construction, whatever a cache still holds, unless the
	// domain is not delegated to it.
	Served bool
}

// Judge says where a name leads.
func Judge(e Evidence) Verdict {
	found := e.Name.remote()
	among := func(all []netip.Addr) bool {
		return slices.ContainsFunc(found, func(ip netip.Addr) bool { return slices.Contains(all, ip) })
	}
	resolverWorks := len(e.Domain.remote()) > 0
	switch {
	case resolverWorks && (e.Name.NotFound || e.Name.Failed && !e.Served):
		return Missing
	case e.Served:
		return Here
	case len(found) == 0:
		return Unknown
	case among(slices.DeleteFunc(slices.Clone(e.Others), func(ip netip.Addr) bool { return slices.Contains(e.Own, ip) })):
		return OtherNode
	case among(e.Own):
		return Here
	case among(e.Domain.Addresses):
		return Proxy
	case !slices.ContainsFunc(found, Public): // split DNS: clients may get another answer
		return Unknown
	}
	return Elsewhere
}

// Site is one node as clients find it by name.
type Site struct {
	Node, Domain string
	URL          string // of --node-url; "": https://<node>.<domain>
	Verdict      Verdict
}

// Origin returns the node's own origin, wherever it leads; "" when it has none.
func (s Site) Origin() string {
	if s.URL != "" || s.Domain == noDomain {
		return s.URL
	}
	return "https://" + s.Node + "." + s.Domain
}

// Host returns the host of [Site.Origin].
func (s Site) Host() string {
	u, err := url.Parse(s.Origin())
	if err != nil {
		return ""
	}
	return u.Hostname()
}

// Page returns the origin that pages measure and move to, "" when there is none. A page tries it before it goes there, so it is told what
// the operator has set, and the default name unless that is known to be wrong.
func (s Site) Page() string {
	if s.URL == "" && (s.Verdict == Missing || s.Verdict == Elsewhere || s.Verdict == OtherNode) {
		return ""
	}
	return s.Origin()
}

// Socket returns scheme and host of the WebSockets for a client that is handed over to the node, which listens for HTTPS at a port (0: not
// at all). With "" the client keeps the host that it came by, where any node serves it; one that is told a dead name loses its bridge channel.
func (s Site) Socket(port uint16, covers func(host string) bool) string {
	usable := s.Verdict != Missing
	if s.URL == "" {
		usable = (s.Verdict == Here || s.Verdict == Proxy) && port == httpsPort && covers(s.Host())
	}
	if !usable {
		return ""
	}
	return strings.Replace(s.Origin(), "http", "ws", 1)
}

// HostPort is where a client connects to.
type HostPort struct {
	Host string
	Port uint16
}

// TURNS returns where clients find TURN over TLS of the node, which listens at a port, with a certificate that covers some names. It is
// empty when the node has no name.
func (s Site) TURNS(port uint16, covers func(host string) bool) (all []HostPort) {
	host := s.Host()
	if host == "" || port == 0 {
		return nil
	}
	hosts := []string{host}
	if s.Domain != noDomain && covers(s.Domain) {
		switch {
		case !covers(host), s.Verdict == Missing, s.URL == "" && s.Verdict != Here && s.Verdict != Unknown:
			hosts = []string{s.Domain}
		case s.Verdict != Here:
			hosts = appendNew(hosts, s.Domain)
		}
	}
	for _, h := range hosts {
		// The port of --node-url may be forwarded to the listener, or be that of a proxy that knows no TURN.
		all = appendNew(all, HostPort{h, cmp.Or(s.port(), port)}, HostPort{h, port})
	}
	return all
}

// port returns the port of HTTPS that --node-url names, 0 for none.
func (s Site) port() uint16 {
	u, err := url.Parse(s.URL)
	if err != nil || u.Scheme != "https" {
		return 0
	}
	port, err := strconv.ParseUint(u.Port(), 10, 16)
	if err != nil {
		return httpsPort
	}
	return uint16(port)
}
