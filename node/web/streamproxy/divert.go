package streamproxy

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/cascade/session"
)

// Peers says which other nodes take more clients.
type Peers interface {
	// Spare returns the serving peers that are not full, and Neighbours those of them that are near, the nearest first.
	Spare() []identity.Name
	Neighbours() []identity.Name
	Gossiped() []member.Member
}

// Diverter forwards clients that this node could serve, but that a peer serves better. It is safe for concurrent use.
type Diverter struct {
	Proxy    *Proxy
	Gatherer *Gatherer
	Peers    Peers
	// IsFull reports whether this node sheds video.
	IsFull func() bool
	// Holder returns the node that is known to have a session, or "".
	Holder func(session.Token) identity.Name

	mu    sync.Mutex
	burst burst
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
	p, targets := d.Proxy, d.targets(r, token)
	upstreams := d.upstreams(r, targets)
	if len(upstreams) == 0 {
		return false
	}
	conn, err := dialFirst(r.Context(), p.Network, upstreams)
	if len(targets) == 1 && r.Context().Err() == nil {
		timeout, ok := errors.AsType[net.Error](err)
		d.mu.Lock()
		d.burst.Dialled(targets[0], err == nil, ok && timeout.Timeout())
		d.mu.Unlock()
	}
	if err != nil {
		p.Log.Debug("cannot divert a stream to a peer", "error", err)
		return false
	}
	defer func() { _ = conn.Close() }()
	p.forward(func(context.Context) (net.Conn, error) { return conn, nil }, w, r)
	return true
}

// upstreams returns the ports of the targets, the nearest first. A single target need not be alive by its heartbeats.
func (d *Diverter) upstreams(r *http.Request, targets []identity.Name) []Upstream {
	p, secure := d.Proxy, r.URL.Scheme == "https"
	switch len(targets) {
	case 0:
		return nil
	case 1:
		for _, m := range d.Peers.Gossiped() {
			if m.Name == targets[0] {
				return p.upstreamsOf(m, m.URL, secure)
			}
		}
	}
	client, _ := netip.ParseAddrPort(r.RemoteAddr)
	return p.upstreams(p.Nearest(client.Addr(), func(n identity.Name) bool { return slices.Contains(targets, n) }), secure)
}

// targets returns the peers that a client may be forwarded to, or none if it is to stay.
func (d *Diverter) targets(r *http.Request, token string) []identity.Name {
	self, isFull := d.Proxy.Name, d.IsFull()
	t, resumes := session.ParseToken(token)
	usable := func(peers []identity.Name) []identity.Name {
		return slices.DeleteFunc(peers, func(n identity.Name) bool { return !d.Proxy.allowed(r, self, n) })
	}
	if resumes {
		// The node that issued the token is the likeliest to have died, which this node may not know yet.
		if holder := d.Holder(t); isFull && string(holder) != t.Node && slices.Contains(usable(d.Peers.Spare()), holder) {
			return []identity.Name{holder}
		}
		candidates := slices.DeleteFunc(usable(d.Peers.Neighbours()), func(n identity.Name) bool { return string(n) == t.Node })
		if !isFull {
			candidates = slices.Insert(candidates, 0, self)
		}
		members := d.Peers.Gossiped()
		d.mu.Lock()
		for _, m := range members {
			if m.Drain {
				d.burst.Forget(m.Name)
			}
		}
		to := d.burst.Assign(time.Now(), t.Address, self, candidates)
		d.mu.Unlock()
		if to != "" && to != self && d.Proxy.allowed(r, self, to) {
			return []identity.Name{to}
		}
	}
	if !isFull {
		return nil
	}
	return usable(d.Peers.Spare())
}
