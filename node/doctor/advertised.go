package doctor

import (
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/address"
)

// Advertised is what the node advertises besides its ICE candidates.
type Advertised struct {
	Site       address.Site
	HasPeers   bool
	TURN       []netip.Addr       // nil if TURN is off
	TURNS      []address.HostPort // nil if it is off or advertised by address
	Mismatches []AddressMismatch
}

// AddressMismatch is a peer that gossips at a private address while its heartbeats arrive from a public one.
type AddressMismatch struct {
	Node         string
	Gossip, Link netip.Addr
	Dead         bool // according to gossip
}

// unreachableGossip returns the mismatched peers whose gossip address this node cannot reach.
func unreachableGossip(f Facts) []AddressMismatch {
	return slices.DeleteFunc(slices.Clone(f.Advertised.Mismatches), func(s AddressMismatch) bool {
		return !s.Dead && !slices.ContainsFunc(f.Clocks, func(c Clock) bool { return c.Node == s.Node && c.Err != "" })
	})
}

func checkAdvertised(_ time.Time, f Facts) []Check {
	var all []Check
	for _, a := range unreachableGossip(f) {
		all = append(all, Check{
			Status: Fail, Text: fmt.Sprintf("%s gossips at %v, which is private and does not answer this node; its link is up at %v", a.Node, a.Gossip, a.Link),
			Remedy: fmt.Sprintf("on that node set --advertise %v first, or omit --advertise and upgrade it; on a shared network, open its --mesh port for TCP", a.Link),
		})
	}
	if turn := f.Advertised.TURN; len(turn) > 0 && !slices.ContainsFunc(turn, f.IsPublic) && slices.ContainsFunc(f.Addresses, f.IsPublic) {
		all = append(all, Check{
			Status: Warn, Text: fmt.Sprintf("TURN listens only at %v, which clients on the Internet cannot reach", turn[0]),
			Remedy: "make --turn listen on all addresses (:3478), or on the public one",
		})
	}
	return append(all, checkNodeName(f.Advertised)...)
}

// checkNodeName reports what clients lose when the node's name does not resolve to it. A cluster works without the
// default names, so only a name that the operator configured causes a warning.
func checkNodeName(t Advertised) []Check {
	problem := map[address.Verdict]string{
		address.Missing: "does not resolve", address.OtherNode: "resolves to another node", address.Elsewhere: "resolves to an address that is not a node's",
	}[t.Site.Verdict]
	if problem == "" || !t.HasPeers && len(t.TURNS) == 0 {
		return nil
	}
	host := t.Site.Host()
	c := Check{Status: OK, Text: host + " " + problem}
	switch {
	case t.Site.URL != "" && t.Site.Verdict == address.Elsewhere:
		c.Text += ", which is right if a proxy or a NAT is there"
	case t.Site.URL != "":
		c.Status = Warn
		c.Text = "the name of --node-url, " + host + ", " + problem
		c.Remedy = "point its A and AAAA records at this node, or correct --node-url"
	case t.HasPeers:
		c.Text += ": browsers cannot measure their latency to this node or move to it until that name resolves to it, or --node-url sets another"
	}
	if slices.ContainsFunc(t.TURNS, func(at address.HostPort) bool { return at.Host != host }) {
		c.Text += "; TURN over TLS is advertised at " + t.Site.Domain
	}
	return []Check{c}
}
