package streamproxy

import (
	"context"
	"net"
	"net/http"
	"net/netip"
	"slices"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/session"
)

// Peers says which other nodes take more clients.
type Peers interface {
	// Spare returns the serving peers that are not full, and Neighbours those of them that are near, the nearest first.
	Spare() []identity.Name
	Neighbours() []identity.Name
}

// Diverter forwards clients that this node could serve, but that a peer serves better. It is safe for concurrent use.
type Diverter struct {
	Proxy    *Proxy
	Gatherer *Gatherer
	Peers    Peers
	Region   string
	// IsFull reports whether this node sheds video.
	IsFull func() bool
	// Route returns the peer at which a session is best resumed, or "". The likeliest peers come first.
	Route func(ctx context.Context, t session.Token, peers []identity.Name) identity.Name
	// Order returns nodes in the order in which a room fills them.
	Order func(room string, nodes []identity.Name) []identity.Name
}

// Divert forwards a request that opens a stream, until the stream ends. If it returns false, it has not touched the request, and this node
// serves the client. token is that of a session which is to be resumed and is not here, or "".
func (d *Diverter) Divert(w http.ResponseWriter, r *http.Request, token string) bool {
	if _, forwarded := forwardedBy(r); forwarded {
		return false
	}
	if token == "" && d.Gatherer.Stream(w, r) {
		return true
	}
	targets := d.targets(r, token)
	if len(targets) == 0 {
		return false
	}
	p := d.Proxy
	client, _ := netip.ParseAddrPort(r.RemoteAddr)
	nodes := p.Nearest(client.Addr(), func(n identity.Name) bool { return slices.Contains(targets, n) })
	upstreams := p.upstreams(nodes, r.URL.Scheme == "https")
	if len(upstreams) == 0 {
		return false
	}
	conn, err := dialFirst(r.Context(), p.Network, upstreams)
	if err != nil {
		p.Log.Debug("cannot divert a stream to a peer", "error", err)
		return false
	}
	defer func() { _ = conn.Close() }()
	p.forward(func(context.Context) (net.Conn, error) { return conn, nil }, w, r)
	return true
}

// targets returns the peers that a client may be forwarded to, or none if it is to stay.
func (d *Diverter) targets(r *http.Request, token string) []identity.Name {
	self, isFull := d.Proxy.Name, d.IsFull()
	t, resumes := session.ParseToken(token)
	usable := func(peers []identity.Name) []identity.Name {
		return slices.DeleteFunc(peers, func(n identity.Name) bool { return !d.Proxy.allowed(r, self, n) })
	}
	if resumes && (isFull || !d.Proxy.isAskedByName(r)) {
		peers := d.Order(roomOf(r), usable(d.Peers.Neighbours()))
		if !isFull {
			peers = d.inRegion(peers)
		}
		if to := d.Route(r.Context(), t, peers); to != "" {
			return []identity.Name{to}
		}
	}
	if !isFull {
		return nil
	}
	return usable(d.Peers.Spare())
}

// inRegion keeps the peers of this node's region. A client that has come to another region than its session's stays.
func (d *Diverter) inRegion(peers []identity.Name) []identity.Name {
	isLocal := make(map[identity.Name]bool)
	for _, m := range d.Proxy.Cluster.Alive() {
		isLocal[m.Name] = m.Region == d.Region
	}
	return slices.DeleteFunc(peers, func(n identity.Name) bool { return !isLocal[n] })
}
