package conference

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/route"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/sfu"
)

// exchange is the media that this node and others that hold the room send each other: what it pulls, and what is pulled from it
// (cascade/route). The conference's loop calls it.
type exchange struct {
	self          identity.Name
	room          string
	mesh          Mesh
	sfu           *sfu.Room
	cast          cast
	subscriptions *route.Pulls
	serving       *route.Serving
	routing       routing
	wanted        map[room.SourceName][]int // heights of sources of other nodes
	inbound       map[uint32]*hop           // subscriptions of this node
	// upstream is read from the goroutines of links and legs: by source, the hops that feedback goes to.
	upstream sync.Map
	relays   map[identity.Name]*relay
	captured *[]wire.Pull // collects the subscriptions at the node where somebody goes
}

// cast is what an exchange knows of the room.
type cast interface {
	// served returns at which node a participant is, and its packet side when that is another one. Ok is false for nobody.
	served(room.EndpointID) (node identity.Name, media *sfu.Remote, ok bool)
	// occupied returns the nodes at which the room has participants.
	occupied() []identity.Name
	applySFU(time.Time, []sfu.Effect)
	// later has the loop do something.
	later(func())
	// contain is deferred by the goroutines of links.
	contain()
}

func newExchange(self identity.Name, name string, mesh Mesh, r *sfu.Room, c cast) *exchange {
	serving := route.NewServing(self, name)
	return &exchange{
		self: self, room: name, mesh: mesh, sfu: r, cast: c,
		subscriptions: route.NewPulls(serving, mesh.NextSub), serving: serving,
		routing: routing{planner: route.NewPlanner(self, name), plans: make(map[identity.Name][]route.Route)},
		wanted:  make(map[room.SourceName][]int), inbound: make(map[uint32]*hop), relays: make(map[identity.Name]*relay),
	}
}

// tick does what is due.
func (x *exchange) tick(now time.Time) {
	x.applySubscriptions(x.subscriptions.Tick(now))
	if !now.Before(x.routing.nextReroute) {
		x.reroute(now)
	}
}

// close ends everything. Subscribers are told: their link stays, so nothing else would make them look for another route.
func (x *exchange) close(now time.Time) {
	x.applySubscriptions(x.subscriptions.Close())
	x.notifySubscribers(now, x.serving.Close(), nil)
	for node := range x.relays {
		x.dropRelay(now, node)
	}
	for sub := range x.inbound {
		x.closeInbound(sub)
	}
}

// linkDown says that the link to a node is gone, and the subscriptions of both sides with it, except those in transit.
func (x *exchange) linkDown(now time.Time, node identity.Name) {
	for sub, p := range x.inbound {
		if p.peer == node && p.transit == "" {
			x.closeInbound(sub)
		}
	}
	x.applySubscriptions(x.subscriptions.PeerGone(now, node))
	x.applyServing(now, x.serving.PeerGone(node))
	r := x.relays[node]
	if r == nil {
		return
	}
	for sub, h := range r.hops {
		if h.transit == "" {
			x.closeOutbound(node, sub)
		}
	}
	if len(r.hops) == 0 {
		x.dropRelay(now, node)
	}
}

// setWanted says in which heights a source of another node is wanted here; none: not at all.
func (x *exchange) setWanted(now time.Time, source room.SourceName, heights []int) {
	node, media, _ := x.cast.served(source.Endpoint())
	if media == nil {
		return
	}
	if len(heights) == 0 {
		delete(x.wanted, source)
	} else {
		x.wanted[source] = heights
	}
	x.applySubscriptions(x.subscriptions.Want(now, source, node, heights))
}

// participantMoved says that another node serves a participant now.
func (x *exchange) participantMoved(now time.Time, endpoint room.EndpointID, node identity.Name) {
	for source, heights := range x.wanted {
		if source.Endpoint() == endpoint {
			x.applySubscriptions(x.subscriptions.Want(now, source, node, heights))
		}
	}
}

// retainSources ends the pulling of sources that a participant has no more.
func (x *exchange) retainSources(endpoint room.EndpointID, sources []room.Source) {
	over := func(source room.SourceName) bool {
		return source.Endpoint() == endpoint && !slices.ContainsFunc(sources, func(s room.Source) bool { return s.Name == source })
	}
	for source := range x.wanted {
		if over(source) {
			delete(x.wanted, source)
			x.applySubscriptions(x.subscriptions.Forget(source))
		}
	}
	for _, p := range x.inbound { // those that were wanted a moment ago
		if over(p.source) {
			x.applySubscriptions(x.subscriptions.Forget(p.source))
		}
	}
}

// release wants nothing more of a participant who comes here, and returns its sources that still flow.
func (x *exchange) release(endpoint room.EndpointID) (flowing []room.SourceName) {
	for _, p := range x.inbound {
		if p.source.Endpoint() == endpoint {
			x.subscriptions.Adopt(p.source)
			flowing = append(flowing, p.source)
		}
	}
	for source := range x.wanted {
		if source.Endpoint() != endpoint {
			continue
		}
		delete(x.wanted, source)
		if !slices.Contains(flowing, source) { // it was refused, and would be asked for again and again
			x.forget(source)
		}
	}
	return flowing
}

// forget ends the pulling of a source.
func (x *exchange) forget(source room.SourceName) {
	x.applySubscriptions(x.subscriptions.Forget(source))
}

// applySubscriptions sends what the pulls want to be sent, and opens and closes the ways in.
func (x *exchange) applySubscriptions(sends []route.Send) {
	for _, s := range sends {
		switch f := s.Frame.(type) {
		case wire.Subscribe:
			if via := route.Of(f).Transit(); via != "" && x.mayForward(via) {
				x.mesh.Prime(via, s.To)
			}
			if node, media, _ := x.cast.served(f.Source.Endpoint()); media != nil && x.inbound[f.Sub] == nil {
				x.openInbound(s.To, f, media)
				if x.captured != nil && node == s.To { // it goes there with its participant
					*x.captured = append(*x.captured, wire.Pull{Sub: f.Sub, Source: f.Source, Height: f.Height, Heights: f.Heights})
					continue
				}
			}
		case wire.Backup:
			if h := x.inbound[f.Sub]; h != nil {
				h.arm(f.Via)
			}
		case wire.Unsubscribe:
			x.closeInbound(f.Sub)
		}
		x.mesh.Send(s.To, s.Frame)
	}
}

func (x *exchange) openInbound(peer identity.Name, f wire.Subscribe, media *sfu.Remote) {
	r := route.Of(f)
	if r.Via == peer {
		x.prepareReversal(peer, f.Source)
	}
	if r.Via != "" {
		x.routing.invalidate() // this node may have to stop relaying
	}
	h := &hop{mesh: x.mesh, peer: peer, sub: f.Sub, source: f.Source, transit: r.Transit()}
	x.inbound[f.Sub] = h
	x.setUpstreams(f.Source, append(slices.Clone(x.upstreams(f.Source)), h))
	x.mesh.Receive(peer, f.Sub, &mediaSink{hop: h, x: x, media: media})
}

func (x *exchange) closeInbound(sub uint32) {
	p, ok := x.inbound[sub]
	if !ok {
		return
	}
	delete(x.inbound, sub)
	x.mesh.Ignore(p.peer, sub)
	x.setUpstreams(p.source, slices.DeleteFunc(slices.Clone(x.upstreams(p.source)), func(h *hop) bool { return h == p }))
}

// upstreams returns the subscriptions of a source: two while its route changes. Only the old one has the older packets.
func (x *exchange) upstreams(source room.SourceName) []*hop {
	v, _ := x.upstream.Load(source)
	hops, _ := v.([]*hop)
	return hops
}

func (x *exchange) setUpstreams(source room.SourceName, hops []*hop) {
	if len(hops) == 0 {
		x.upstream.Delete(source)
	} else {
		x.upstream.Store(source, hops)
	}
}

// handleSubscribed takes the answer to a subscription of this node.
func (x *exchange) handleSubscribed(now time.Time, from identity.Name, f wire.Subscribed) error {
	if p, ok := x.inbound[f.Sub]; ok && p.peer == from && f.Code != wire.CodeOK {
		x.closeInbound(f.Sub)
	}
	sends, err := x.subscriptions.Answer(now, from, f)
	x.applySubscriptions(sends)
	return err
}

// feedback returns where the sfu's questions about sources of other nodes go.
func (x *exchange) feedback() sfu.Upstream { return feedback{x} }

// feedback takes what the sfu asks of sources of other nodes. It is called from any goroutine.
type feedback struct{ *exchange }

func (f feedback) Feedback(source room.SourceName, encoding int, compound []byte) {
	for _, h := range f.upstreams(source) {
		h.sendFeedback(encoding, compound)
	}
}

// mediaSink is where the packets of one subscription come in. It is called from a link's goroutine.
type mediaSink struct {
	*hop
	x       *exchange
	media   *sfu.Remote
	arrived atomic.Bool
}

// superseded reports whether a newer subscription delivers the source. What the older route sheds is then of no concern.
func (i *mediaSink) superseded() bool {
	hops := i.x.upstreams(i.source)
	return slices.ContainsFunc(hops[slices.Index(hops, i.hop)+1:], func(h *hop) bool { return h.delivering.Load() })
}

func (i *mediaSink) Packet(encoding int, packet []byte, arrived time.Time) {
	if len(packet) < 2 {
		return
	}
	defer i.x.cast.contain()
	i.delivering.Store(true)
	if 192 <= packet[1] && packet[1] <= 223 { // RFC 5761 4
		if !i.superseded() {
			i.media.RTCP(i.source, encoding, packet, arrived)
		}
		return
	}
	if !i.arrived.Load() && i.arrived.CompareAndSwap(false, true) {
		i.x.cast.later(func() { i.x.subscriptions.Arrived(arrived, i.sub) })
	}
	i.media.RTP(string(i.peer), i.source, encoding, packet, arrived)
}
