package turnserver

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"net/netip"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/address"
	"github.com/atoll-mesh/atoll/node/policy/binding"
	"github.com/atoll-mesh/atoll/signaling/domain"
	"github.com/atoll-mesh/atoll/turn/credential"
	"github.com/atoll-mesh/atoll/turn/offer"
)

// Cluster is this node's view of the cluster.
type Cluster interface {
	Gossiped() []member.Member
	Links() []link.Report
	Policy() *binding.Policy
}

// Sites knows by which names clients reach the nodes.
type Sites interface {
	Own() address.Site
	Site(member.Member) address.Site
	TURNS(site address.Site, port uint16) []address.HostPort
}

// CredentialKey returns the key with which every node of a cluster issues and verifies TURN credentials.
func CredentialKey(secret identity.Secret) credential.Key {
	return credential.NewKey(secret.Derive("turn"))
}

// Offers lists the TURN and STUN servers for clients.
type Offers struct {
	Name      identity.Name
	Region    string
	Keyring   *identity.Keyring
	Ports     Ports // of this node's server; zero without one
	Addresses Addresses
	Cluster   Cluster
	Sites     Sites
	// Candidates returns the addresses to which clients send media.
	Candidates func() []netip.AddrPort
	// SocketURL returns the URL to which a client, given by its full JID, has connected. It is empty for an unknown client.
	SocketURL func(client string) string
	// Standby returns a client's present or likely standby, or "". It is nil if sessions do not fail over.
	Standby func(client string) identity.Name
}

// Services returns the servers for a client, given by its full JID, in the order of preference that turn/offer defines.
func (o *Offers) Services(client string) (services []domain.Service) {
	username, password := CredentialKey(o.Keyring.Primary()).Issue(time.Now(), o.userID(client))
	for _, s := range offer.Servers(append(o.localNode(client), o.peerNodes(client)...), o.Standby != nil) {
		service := domain.Service{Type: s.Type, Host: s.Host, Port: int(s.Port), Transport: s.Transport}
		if s.Type != "stun" {
			service.Username = username
			service.Password = password
		}
		services = append(services, service)
	}
	return services
}

// IsPeer reports whether an address is that of a TURN server on another machine of the cluster.
func (o *Offers) IsPeer(ip netip.Addr) bool {
	return !slices.Contains(address.IPs(o.Candidates()), ip) && slices.ContainsFunc(o.Cluster.Gossiped(), func(m member.Member) bool {
		return (m.TURN != 0 || m.TURNS != 0) && slices.Contains(address.IPs(m.Media), ip)
	})
}

func (o *Offers) localNode(client string) []offer.Node {
	if o.Ports.Plain == 0 {
		return nil
	}
	self := offer.Node{
		Name: string(o.Name), Self: true, Addresses: o.Addresses.Plan().TURN,
		TURN: o.Ports.Plain, TURNS: o.Ports.TLS, Names: o.tlsNames(o.Sites.Own(), o.Ports.TLS),
	}
	self.Dialed, _ = o.Addresses.Dialed(o.SocketURL(client), self.Addresses, o.Addresses.Config().TURN)
	return []offer.Node{self}
}

func (o *Offers) peerNodes(client string) (nodes []offer.Node) {
	var standby identity.Name
	if o.Standby != nil {
		standby = o.Standby(client)
	}
	own := address.IPs(o.Candidates())
	rtt := make(map[identity.Name]time.Duration)
	for _, l := range o.Cluster.Links() {
		if l.Alive {
			rtt[l.Name] = l.RTT
		}
	}
	for _, m := range o.Cluster.Gossiped() {
		media := address.IPs(m.Media)
		// Clients ask before they name a room, so a peer must be allowed to relay every room that this node may carry.
		if m.State == member.Alive && !m.Self && !address.Internal(media, own) && o.Cluster.Policy().MayRelay(m.Name, o.Name) {
			nodes = append(nodes, offer.Node{
				Name: string(m.Name), Standby: m.Name == standby, SameRegion: m.Region == o.Region,
				RTT: rtt[m.Name], Draining: m.Drain, Addresses: address.ForTURN(media),
				TURN: m.TURN, TURNS: m.TURNS, Names: o.tlsNames(o.Sites.Site(m), m.TURNS),
			})
		}
	}
	return nodes
}

// userID returns the ID under which every node counts a client's allocations. It reveals nothing about the client to an eavesdropper.
func (o *Offers) userID(client string) string {
	mac := hmac.New(sha256.New, o.Keyring.Primary().Derive("turn user"))
	mac.Write([]byte(client))
	return hex.EncodeToString(mac.Sum(nil)[:8])
}

func (o *Offers) tlsNames(site address.Site, port uint16) (names []offer.Name) {
	for _, at := range o.Sites.TURNS(site, port) {
		names = append(names, offer.Name(at))
	}
	return names
}
