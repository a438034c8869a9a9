package node

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httputil"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/geo/place"
	"github.com/atoll-mesh/atoll/node/internal/address"
	"github.com/atoll-mesh/atoll/node/internal/proxy"
)

// entranceTime bounds connecting to one: a few may be tried while the client waits.
const entranceTime = 2 * time.Second

// detoured begins the name that a node has in Via.
const detoured = "atoll-"

// detour returns what passes a stream on to another node while this one is drained. The DNS answers of Jitsi's clients are some seconds
// old, and a client that is refused gives up; <close see-other-uri=""/> (RFC 7395 3.6.1) is no way out, because Strophe forgets all of
// its handlers when it follows one. When this node ends, the client resumes wherever the domain leads then.
//
// It returns nil when there is nobody to pass it on to, for what another node has passed on, and for clients that asked for this very
// node: our page does, and knows where else to go.
func (n *Node) detour(r *http.Request) http.Handler {
	_, own, _ := strings.Cut(n.sites.Own().Origin(), "://")
	if strings.EqualFold(own, r.Host) || strings.Contains(strings.Join(r.Header.Values("Via"), ","), detoured) {
		return nil
	}
	client, _ := netip.ParseAddrPort(r.RemoteAddr)
	allowed := func(target identity.Name) bool { return regions{n}.mayDetour(r, n.name, target) }
	to := n.entrances(n.placement.NearestAllowed(client.Addr(), allowed), r.URL.Scheme == "https")
	if len(to) == 0 {
		return nil
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { n.passOn(to, w, r) })
}

// entrance is where another node takes clients.
type entrance struct {
	at  string      // host:port
	tls *tls.Config // nil: in clear
}

// entrances returns those of some nodes, the best first.
func (n *Node) entrances(nodes []place.Node, secured bool) (all []entrance) {
	living := n.cluster.Alive()
	for _, one := range nodes {
		i := slices.IndexFunc(living, func(m member.Member) bool { return string(m.Name) == one.Name && !m.Self })
		if i >= 0 {
			all = append(all, n.entrancesOf(living[i], one.URL, secured)...)
		}
	}
	return all
}

// entrancesOf returns the port that the member tells by gossip, where it proves who it is and needs no name or certificate for that, and then
// its address for pages. What came by TLS goes on in clear within private networks only.
func (n *Node) entrancesOf(m member.Member, page string, secured bool) (all []entrance) {
	at := func(port uint16) string { return netip.AddrPortFrom(m.Addr.Addr(), port).String() }
	switch {
	case m.HTTPS != 0:
		all = append(all, entrance{at(m.HTTPS), n.mesh.ClientTLS(m.Name)})
	case m.HTTP != 0 && (!secured || !address.Public(m.Addr.Addr())):
		all = append(all, entrance{at: at(m.HTTP)})
	}
	u, err := url.Parse(page)
	switch {
	case err != nil || u.Host == "":
	case u.Scheme == "https":
		all = append(all, entrance{net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "443")), &tls.Config{MinVersion: tls.VersionTLS12, ServerName: u.Hostname()}})
	case !secured:
		all = append(all, entrance{at: net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "80"))})
	}
	return all
}

func (e entrance) dial(ctx context.Context, network member.Network) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, entranceTime)
	defer cancel()
	conn, err := network.DialContext(ctx, "tcp", e.at)
	if err != nil || e.tls == nil {
		return conn, err
	}
	secured := tls.Client(conn, e.tls)
	if err := secured.HandshakeContext(ctx); err != nil {
		_ = conn.Close() // the handshake's error says more
		return nil, err
	}
	return secured, nil
}

// enter connects to the first that answers.
func enter(ctx context.Context, network member.Network, all []entrance) (net.Conn, error) {
	var errs []error
	for _, one := range all {
		c, err := one.dial(ctx, network)
		if err == nil {
			return c, nil
		}
		errs = append(errs, fmt.Errorf("%s: %w", one.at, err))
	}
	return nil, errors.Join(errs...)
}

// introductionKey is the one by which nodes prove to each other how the clients came that they pass on.
func (n *Node) introductionKey() []byte { return n.cfg.Secret.Derive("client introduction") }

// passOn is there as long as the stream, or this node.
func (n *Node) passOn(to []entrance, w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	go func() {
		defer cancel()
		select {
		case <-n.stopping:
		case <-ctx.Done():
		}
	}()
	reverse := httputil.ReverseProxy{
		Transport: &http.Transport{
			DisableKeepAlives: true,
			DialContext:       func(ctx context.Context, _, _ string) (net.Conn, error) { return enter(ctx, n.network, to) },
		},
		Rewrite: func(p *httputil.ProxyRequest) {
			p.Out.URL.Scheme, p.Out.URL.Host = "http", "node" // the connection is made already, with TLS
			proxy.SignClient(p.Out.Header, r, n.introductionKey(), time.Now())
			p.Out.Header.Add("Via", "1.1 "+detoured+string(n.name))
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
			n.log.Debug("a stream is not passed on", "error", err)
			w.Header().Set("Retry-After", "1")
			http.Error(w, "this node takes nobody new", http.StatusServiceUnavailable)
		},
	}
	reverse.ServeHTTP(w, r.WithContext(ctx))
}
