package member

import (
	"net/netip"
	"slices"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// Meta is what a node says of itself.
type Meta struct {
	// Link are the addresses of its links (QUIC), best first, at most 4. One without an IP of its own (0.0.0.0 or ::) stands
	// for the IP of the gossip address and is replaced by it.
	Link []netip.AddrPort
	// Media are where clients send media to, best first, at most 4; relays relay to them.
	Media []netip.AddrPort
	// TURN and TURNS are the ports of TURN at the addresses of Media, on UDP and TCP and over TLS; 0: there is none.
	TURN, TURNS uint16
	// HTTPS and HTTP are the ports at the gossip address's IP by which other nodes reach what clients use; 0: there is none.
	HTTPS, HTTP uint16
	// XMPP is the port for XMPP clients over TCP at the addresses of Media; 0: there is none.
	XMPP uint16
	// URL is the node's own address for pages, at most 90 bytes; "" for the usual one, its name below the domain.
	URL string
	// Region and Build are at most 48 bytes.
	Region, Build string
	// Lat and Lon are hundredths of a degree; Located says that they are known.
	Lat, Lon int16
	Located  bool
	// Load is the share of the node that is used, 255 for all of it.
	Load uint8
	// DNS says that the node answers for the domain: at those addresses of Media and Link that are in DNSAt, at all when it is empty.
	DNS   bool
	DNSAt []netip.Addr
	// Authority says where the node orders certificates for the cluster (node/cert/acme/plan), 0 for nowhere.
	Authority uint32
	// Bindings is the digest of the node's rules that bind rooms to regions, 0 for none.
	Bindings uint32
	// Drain says that the node takes no new participants.
	Drain bool
	// Login says that the node has people log in.
	Login bool
	// RPC says that the gossip port also takes TLS connections.
	RPC bool
	// Oldest and Newest are the versions of frames that it speaks.
	Oldest, Newest uint16
	// Started is when the process began, in unix milliseconds.
	Started uint64
}

func (m Meta) equal(o Meta) bool {
	return slices.Equal(m.Link, o.Link) && slices.Equal(m.Media, o.Media) && m.TURN == o.TURN && m.TURNS == o.TURNS && m.Region == o.Region && m.Build == o.Build && m.Lat == o.Lat && m.Lon == o.Lon && m.Load == o.Load &&
		m.HTTPS == o.HTTPS && m.HTTP == o.HTTP && m.XMPP == o.XMPP && m.RPC == o.RPC && m.URL == o.URL && m.Located == o.Located && m.DNS == o.DNS && slices.Equal(m.DNSAt, o.DNSAt) &&
		m.Authority == o.Authority && m.Bindings == o.Bindings && m.Drain == o.Drain && m.Login == o.Login && m.Oldest == o.Oldest && m.Newest == o.Newest && m.Started == o.Started
}

// State is how a member is.
type State uint8

// The states of a member.
const (
	Alive         State = iota
	Left                // it said so
	Dead                // it does not answer
	LoginMismatch       // it lives, and people log in either there or here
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
	Name identity.Name
	Addr netip.AddrPort // of its gossip
	Meta
	Self  bool
	State State
}

func (m Member) equal(o Member) bool {
	return m.Name == o.Name && m.Addr == o.Addr && m.Self == o.Self && m.State == o.State && m.Meta.equal(o.Meta)
}
