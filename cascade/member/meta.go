package member

import (
	"net/netip"
	"slices"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// Meta is the metadata that a node publishes.
type Meta struct {
	// Link lists at most 4 addresses of its links (QUIC), best first. An unspecified IP (0.0.0.0 or ::) is replaced by that of the gossip
	// address.
	Link []netip.AddrPort
	// Media lists at most 4 addresses at which it receives media from clients and TURN relays, best first.
	Media []netip.AddrPort
	// TURN (UDP and TCP) and TURNS (TLS) are the TURN ports at the Media addresses; 0 if disabled.
	TURN, TURNS uint16
	// HTTPS and HTTP are the client-facing ports as other nodes reach them at the gossip IP; 0 if there is none.
	HTTPS, HTTP uint16
	// XMPP is the port for XMPP clients over TCP at the Media addresses; 0 if disabled.
	XMPP uint16
	// URL is the node's own web address, at most 90 bytes. Empty means the default, its name below the domain.
	URL string
	// Region and Build are at most 48 bytes.
	Region, Build string
	// Lat and Lon are in hundredths of a degree, and valid if Located is set.
	Lat, Lon int16
	Located  bool
	// Load is the node's utilisation; 255 is full.
	Load uint8
	// DNS is set if the node serves DNS for the domain: at the Media and Link addresses in DNSAt, or at all of them if that is empty.
	DNS   bool
	DNSAt []netip.Addr
	// Authority identifies the CA at which the node orders the cluster's certificates (node/cert/acme/issuance); 0 for none.
	Authority uint32
	// Bindings is the digest of the node's rules that bind rooms to regions, 0 for none.
	Bindings uint32
	// Drain is set while the node accepts no new participants.
	Drain bool
	// Login is set if login is enabled at the node.
	Login bool
	// RPC is set if the gossip port also accepts TLS connections. Peers may send no request without it.
	RPC bool
	// Oldest and Newest are the protocol versions that it supports.
	Oldest, Newest uint16
	// Started is the process's start time in Unix milliseconds.
	Started uint64
}

func (m Meta) equal(o Meta) bool {
	return slices.Equal(m.Link, o.Link) && slices.Equal(m.Media, o.Media) && m.TURN == o.TURN && m.TURNS == o.TURNS && m.Region == o.Region && m.Build == o.Build && m.Lat == o.Lat && m.Lon == o.Lon && m.Load == o.Load &&
		m.HTTPS == o.HTTPS && m.HTTP == o.HTTP && m.XMPP == o.XMPP && m.RPC == o.RPC && m.URL == o.URL && m.Located == o.Located && m.DNS == o.DNS && slices.Equal(m.DNSAt, o.DNSAt) &&
		m.Authority == o.Authority && m.Bindings == o.Bindings && m.Drain == o.Drain && m.Login == o.Login && m.Oldest == o.Oldest && m.Newest == o.Newest && m.Started == o.Started
}

// State is a member's state.
type State uint8

// The states of a member.
const (
	Alive         State = iota
	Left                // it announced that it was leaving
	Dead                // it does not respond
	LoginMismatch       // it is alive, but login is enabled at only one of the two nodes
)

func (s State) String() string {
	switch s {
	case Alive:
		return "alive"
	case Left:
		return "left"
	case Dead:
		return "dead"
	case LoginMismatch:
		return "apart"
	}
	return "unknown"
}

// Member is one node of the cluster.
type Member struct {
	Name     identity.Name
	Addr     netip.AddrPort // gossip address
	Founding Founding
	Meta
	Self  bool
	State State
}

func (m Member) equal(o Member) bool {
	return m.Name == o.Name && m.Addr == o.Addr && m.Founding == o.Founding && m.Self == o.Self && m.State == o.State &&
		m.Meta.equal(o.Meta)
}
