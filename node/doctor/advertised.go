package doctor

import (
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/internal/address"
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
			Remedy: fmt.Sprintf("at that node give --advertise %v first, or leave --advertise out and upgrade it; on a shared network, let TCP in at the port of its --mesh", a.Link),
		})
	}
	if turn := f.Advertised.TURN; len(turn) > 0 && !slices.ContainsFunc(turn, f.IsPublic) && slices.ContainsFunc(f.Addresses, f.IsPublic) {
		all = append(all, Check{
			Status: Warn, Text: fmt.Sprintf("TURN listens at %v alone, which clients on the Internet do not reach", turn[0]),
			Remedy: "let --turn listen on every address (:3478), or on the public one",
		})
	}
	return append(all, checkNodeName(f.Advertised)...)
}

// checkNodeName reports what clients lose when the node's name does not resolve to it. A cluster works without the
// default names, so only a name that the operator configured causes a warning.
func checkNodeName(t Advertised) []Check {
	problem := map[address.Verdict]string{
		address.Missing: "does not resolve", address.OtherNode: "leads to another node", address.Elsewhere: "leads to an address where no node is",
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
		c.Status, c.Text, c.Remedy = Warn, "the name of --node-url, "+host+", "+problem, "point its A and AAAA records at this node, or correct --node-url"
	case t.HasPeers:
		c.Text += ": pages cannot measure this node or move to it until that name leads here, or --node-url gives another"
	}
	if slices.ContainsFunc(t.TURNS, func(at address.HostPort) bool { return at.Host != host }) {
		c.Text += "; TURN over TLS is told at " + t.Site.Domain
	}
	return []Check{c}
}
