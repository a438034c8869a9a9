package streamproxy

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/geo/place"
	"github.com/atoll-mesh/atoll/node/address"
)

// dialTimeout is short because the client waits while several upstreams are tried.
const dialTimeout = 2 * time.Second

// Upstream is a port at which a peer accepts clients.
type Upstream struct {
	Addr string      // host:port
	TLS  *tls.Config // nil for plain HTTP
}

// upstreams returns the upstreams of some nodes in their order. secure says that the client connected over TLS.
func (p *Proxy) upstreams(nodes []place.Node, secure bool) (all []Upstream) {
	alive := p.Cluster.Alive()
	for _, node := range nodes {
		if i := slices.IndexFunc(alive, func(m member.Member) bool { return string(m.Name) == node.Name && !m.Self }); i >= 0 {
			all = append(all, p.upstreamsOf(alive[i], node.URL, secure)...)
		}
	}
	return all
}

// upstreamsOf returns first the port that a peer gossips, where it authenticates with its mesh certificate and needs no DNS name, and then its
// node URL. A connection that arrived over TLS continues without TLS only inside a private network.
func (p *Proxy) upstreamsOf(m member.Member, nodeURL string, secure bool) (all []Upstream) {
	at := func(port uint16) string { return netip.AddrPortFrom(m.Addr.Addr(), port).String() }
	switch {
	case m.HTTPS != 0:
		all = append(all, Upstream{Addr: at(m.HTTPS), TLS: p.Cluster.ClientTLS(m.Name)})
	case m.HTTP != 0 && (!secure || !address.Public(m.Addr.Addr())):
		all = append(all, Upstream{Addr: at(m.HTTP)})
	}
	u, err := url.Parse(nodeURL)
	switch {
	case err != nil || u.Host == "":
	case u.Scheme == "https":
		all = append(all, Upstream{Addr: net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "443")), TLS: &tls.Config{MinVersion: tls.VersionTLS12, ServerName: u.Hostname()}})
	case !secure:
		all = append(all, Upstream{Addr: net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "80"))})
	}
	return all
}

// Dial connects to the upstream and completes the TLS handshake, if any.
func (u Upstream) Dial(ctx context.Context, network member.Network) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	conn, err := network.DialContext(ctx, "tcp", u.Addr)
	if err != nil || u.TLS == nil {
		return conn, err
	}
	client := tls.Client(conn, u.TLS)
	if err := client.HandshakeContext(ctx); err != nil {
		_ = conn.Close() // the handshake error is the informative one
		return nil, err
	}
	return client, nil
}

func dialFirst(ctx context.Context, network member.Network, upstreams []Upstream) (net.Conn, error) {
	var errs []error
	for _, u := range upstreams {
		conn, err := u.Dial(ctx, network)
		if err == nil {
			return conn, nil
		}
		errs = append(errs, fmt.Errorf("%s: %w", u.Addr, err))
	}
	return nil, errors.Join(errs...)
}
