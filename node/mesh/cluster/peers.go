package cluster

import (
	"context"
	"crypto/tls"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
)

const seedTimeout = 4 * time.Second

// Query repeats the bootstrap query at an address, which tells what node is there, its clock, and where it sees this one. It needs neither a name
// nor a valid certificate, and always uses a new connection from the machine's own sockets.
func (v *View) Query(ctx context.Context, at netip.AddrPort) (member.Response, error) {
	return member.SendQuery(ctx, member.Sockets{}, v.cfg.Keyring.Primary(), at, member.Query{From: v.cfg.Name})
}

// Seeds returns a client for the nodes of --join, which works before this node is a member.
func (v *View) Seeds() member.SeedClient {
	return member.SeedClient{Network: v.cfg.Network, Name: v.cfg.Name, Keyring: v.cfg.Keyring, Join: v.cfg.Join, Resolver: net.DefaultResolver, Log: v.cfg.Log}
}

// AddSeed adds to the nodes of --join. It must precede every other use of the view.
func (v *View) AddSeed(addr netip.AddrPort) {
	v.cfg.Join = append(slices.Clip(v.cfg.Join), addr.String())
}

// QuerySeeds queries the nodes of --join and returns the first answer.
func (v *View) QuerySeeds(ctx context.Context) (member.Response, error) {
	ctx, cancel := context.WithTimeout(ctx, seedTimeout)
	defer cancel()
	return v.Seeds().Query(ctx)
}

// Certificate returns the certificate by which peers authenticate this node, or nil without a mesh.
func (v *View) Certificate() (*tls.Certificate, error) {
	if m := v.Mesh(); m != nil {
		return m.Certificate()
	}
	return nil, nil
}

// ClientTLS returns the configuration for a connection to a peer's HTTPS port, which accepts only that peer. It needs a mesh.
func (v *View) ClientTLS(peer identity.Name) *tls.Config { return v.Mesh().ClientTLS(peer) }

// PeerClient reaches peers by name. It implements reach.Cluster.
type PeerClient struct {
	View *View
}

func (c PeerClient) find(name identity.Name) (member.Member, bool) {
	for _, m := range c.View.Gossiped() {
		if m.Name == name && !m.Self {
			return m, true
		}
	}
	return member.Member{}, false
}

// Addresses returns the gossip, media and link addresses that a peer advertises.
func (c PeerClient) Addresses(name identity.Name) []netip.Addr {
	m, ok := c.find(name)
	if !ok {
		return nil
	}
	all := []netip.Addr{m.Addr.Addr().Unmap()}
	for _, a := range slices.Concat(m.Media, m.Link) {
		all = append(all, a.Addr().Unmap())
	}
	return all
}

// PingGossip pings a peer over UDP gossip and reports whether it answered.
func (c PeerClient) PingGossip(name identity.Name) bool {
	m, ok := c.find(name)
	return ok && c.View.Mesh().Ping(m)
}

// LinkUp reports whether heartbeats flow in both directions between this node and a peer.
func (c PeerClient) LinkUp(name identity.Name) bool {
	_, ok := c.find(name)
	return ok && c.View.Mesh().Contact(name).Alive
}

// Identify returns the name of the node whose gossip port is at an address.
func (c PeerClient) Identify(ctx context.Context, at netip.AddrPort) (identity.Name, error) {
	answer, err := c.View.Query(ctx, at)
	return answer.From, err
}
