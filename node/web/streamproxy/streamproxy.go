// Package streamproxy forwards XMPP clients to a peer: new streams that reach a draining node ([Proxy]), and BOSH requests whose session is at
// another node ([BOSH]). Both go to the peer's HTTP or HTTPS port.
//
// Jitsi's clients act on DNS answers that are several seconds old, and give up when they are refused. A redirect by <close see-other-uri=""/>
// (RFC 7395 3.6.1) does not help, because Strophe drops all its handlers when it follows one. The draining node therefore acts as a reverse proxy.
// When it stops, the client resumes wherever the domain points then.
//
// A [Diverter] forwards in the same way the new streams that reach a full node, and resumed streams to the
// holder or standby of their session in this region, unless they ask for this node by its own name.
// Only their signalling passes through this node.
//
// A [Gatherer] forwards new streams with ?room=, and the offers of WHIP and WHEP, to the room's node. It does not
// redirect offers, because browsers would drop the token. A request stays if it has been forwarded already, has
// ?gather=0, or asks for this node by its own name without ?gather=1. It also stays if the peer fails or refuses,
// or if it came by a translated IP address: the peer does not know its own, and would offer media at this one.
//
// The holder of a BOSH session is remembered until a request to it fails. Connections to it are kept for a minute, and a request ends as soon as
// the holder is found dead.
//
// Both ends apply the region bindings: the proxy when it chooses a peer, and the peer in [Proxy.Guard].
package streamproxy

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httputil"
	"net/netip"
	"path"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/geo/place"
	"github.com/atoll-mesh/atoll/node/address"
	"github.com/atoll-mesh/atoll/node/policy/binding"
	"github.com/atoll-mesh/atoll/node/web/forwarded"
)

// viaPrefix precedes the node's name in the Via header.
const viaPrefix = "atoll-"

// Cluster is this node's view of the cluster.
type Cluster interface {
	Alive() []member.Member
	Policy() *binding.Policy
	ClientTLS(peer identity.Name) *tls.Config
}

// Proxy forwards WebSockets. It is safe for concurrent use.
type Proxy struct {
	Name identity.Name
	// ClientHeaderKeys sign the header that tells the peer how the client connected.
	ClientHeaderKeys identity.Keys
	Network          member.Network
	Cluster          Cluster
	// Site returns this node as clients find it by name.
	Site func() address.Site
	// Nearest returns the nearest few of the allowed nodes, best first.
	Nearest func(client netip.Addr, allowed func(identity.Name) bool) []place.Node
	// Stop ends all forwarded connections when it is closed.
	Stop <-chan struct{}
	Log  *slog.Logger
}

// Route returns a handler that forwards a request to a peer. It returns nil if no peer qualifies, if another node has already forwarded the
// request, or if the client asked for this node by its own name. Atoll's page does that, and knows where else to go.
func (p *Proxy) Route(r *http.Request) http.Handler {
	if _, forwarded := forwardedBy(r); forwarded || p.isAskedByName(r) {
		return nil
	}
	client, _ := netip.ParseAddrPort(r.RemoteAddr)
	nodes := p.Nearest(client.Addr(), func(target identity.Name) bool { return p.allowed(r, p.Name, target) })
	upstreams := p.upstreams(nodes, r.URL.Scheme == "https")
	if len(upstreams) == 0 {
		return nil
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { p.Forward(upstreams, w, r) })
}

func (p *Proxy) isAskedByName(r *http.Request) bool {
	_, ownHost, _ := strings.Cut(p.Site().Origin(), "://")
	return strings.EqualFold(ownHost, r.Host)
}

// Forward proxies a request to the first upstream that accepts a connection. It returns when the stream ends or the node stops.
func (p *Proxy) Forward(upstreams []Upstream, w http.ResponseWriter, r *http.Request) {
	p.forward(func(ctx context.Context) (net.Conn, error) { return dialFirst(ctx, p.Network, upstreams) }, w, r)
}

func (p *Proxy) forward(dial dialFunc, w http.ResponseWriter, r *http.Request) {
	if !p.relay(dial, answer{accepts: func(int) bool { return true }}, w, r) {
		w.Header().Set("Retry-After", "1")
		http.Error(w, "this node takes nobody new", http.StatusServiceUnavailable)
	}
}

// answer says which response of a peer is passed on to the client.
type answer struct {
	timeout time.Duration // 0 for none
	accepts func(status int) bool
}

type dialFunc func(context.Context) (net.Conn, error)

// relay proxies a request. It returns false, and has written nothing, unless the peer gives the wanted answer.
func (p *Proxy) relay(dial dialFunc, want answer, w http.ResponseWriter, r *http.Request) (answered bool) {
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	go func() {
		defer cancel()
		select {
		case <-p.Stop:
		case <-ctx.Done():
		}
	}()
	reverse := httputil.ReverseProxy{
		Transport: &http.Transport{
			DisableKeepAlives: true, ResponseHeaderTimeout: want.timeout,
			DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx) },
		},
		Rewrite: func(req *httputil.ProxyRequest) {
			// the dialer chooses the host and adds TLS
			req.Out.URL.Scheme = "http"
			req.Out.URL.Host = "node"
			p.introduce(req.Out.Header, r)
		},
		ModifyResponse: func(response *http.Response) error {
			answered = want.accepts(response.StatusCode)
			if !answered {
				return fmt.Errorf("status %d", response.StatusCode)
			}
			for name := range w.Header() { // browsers reject a second Access-Control-Allow-Origin
				response.Header.Del(name)
			}
			return nil
		},
		ErrorHandler: func(_ http.ResponseWriter, _ *http.Request, err error) {
			p.Log.Debug("cannot forward a request to a peer", "error", err)
		},
	}
	reverse.ServeHTTP(w, r.WithContext(ctx))
	return answered
}

// introduce tells the peer who forwards a request, and how the client made it.
func (p *Proxy) introduce(outgoing http.Header, client *http.Request) {
	forwarded.SignClient(outgoing, client, p.ClientHeaderKeys()[0], time.Now())
	outgoing.Set(tenantHeader, tenantOf(client))
	outgoing.Add("Via", "1.1 "+viaPrefix+string(p.Name))
}

// Guard refuses streams that a peer forwards in violation of the region bindings, which it may not know yet.
func (p *Proxy) Guard(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		via, forwarded := forwardedBy(r)
		if peer, err := identity.ParseName(via); forwarded && err == nil && !p.allowed(r, peer, p.Name) {
			misdirected(w)
			return
		}
		next.ServeHTTP(w, r)
	})
}

func misdirected(w http.ResponseWriter) {
	http.Error(w, "the room is bound to regions that this connection leaves", http.StatusMisdirectedRequest)
}

// IsForwarded reports whether a request says that a node has forwarded it.
func IsForwarded(r *http.Request) bool {
	_, ok := forwardedBy(r)
	return ok
}

// forwardedBy returns the first node in the Via header.
func forwardedBy(r *http.Request) (node string, ok bool) {
	_, node, ok = strings.Cut(strings.Join(r.Header.Values("Via"), ","), viaPrefix)
	node, _, _ = strings.Cut(node, ",")
	return node, ok
}

// allowed reports whether the region bindings let one node forward a stream to another. The proxy does not read the stream, so the room in the
// URL decides.
func (p *Proxy) allowed(r *http.Request, from, to identity.Name) bool {
	policy, room := p.Cluster.Policy(), r.URL.Query().Get("room")
	if room == "" {
		return policy.MayRelay(from, to)
	}
	_, tenant := path.Split(r.Header.Get("X-Forwarded-Prefix"))
	area := policy.Area(binding.Room(tenant, room))
	if !area.Bound() { // the prefix may belong to a reverse proxy instead of a tenant
		area = policy.Area(binding.Room("", room))
	}
	return area.Has(from) && area.Has(to)
}
