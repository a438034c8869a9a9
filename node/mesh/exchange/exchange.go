// Package exchange carries one room's media between this node and the room's other holders: it subscribes to remote
// sources while the SFU wants them, and serves the subscriptions of other nodes. cascade/route decides the paths.
//
// Each subscription is a hop, which sends over the direct link, through a transit node, or through its backup once the
// link has failed. Packets bypass the conference's loop. Those of a frame wait up to 2 ms for its last one, as at the
// sender's node. NACKs and keyframe requests bypass the loop too.
package exchange

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/route"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/sfu"
)

// Exchange is the part of a conference that trades media with other nodes. The conference's loop calls it.
type Exchange struct {
	part.Base
	room      *part.Room
	self      identity.Name
	mesh      Mesh
	datagrams Datagrams

	subscriptions *route.Subscriptions
	serving       *route.Serving
	routing       routing
	receiving     receiving
	wanted        map[room.SourceName][]int // the heights in which remote sources are wanted
	moved         map[room.SourceName]bool  // sources that have not arrived from their new origin yet
	inbound       map[uint32]*hop           // this node's subscriptions
	// upstream maps a source to the hops that its feedback goes to. The goroutines of links and transports read it.
	upstream  sync.Map
	relays    map[identity.Name]*relay
	lingering []lingeringSource
	captured  *[]wire.Subscription // set during CaptureSubscriptions
}

// New returns an exchange without subscriptions.
func New(r *part.Room, mesh Mesh, datagrams Datagrams) *Exchange {
	self, name := r.Self, r.JID
	serving := route.NewServing(self, name)
	return &Exchange{
		room: r, self: self, mesh: mesh, datagrams: datagrams,
		subscriptions: route.NewSubscriptions(serving, datagrams.NextSub), serving: serving,
		routing:   routing{planner: route.NewPlanner(self, name), plans: make(map[identity.Name][]route.Route)},
		receiving: receiving{told: make(map[identity.Name]time.Time), heard: make(map[identity.Name]time.Time)},
		moved:     make(map[room.SourceName]bool),
		wanted:    make(map[room.SourceName][]int), inbound: make(map[uint32]*hop), relays: make(map[identity.Name]*relay),
	}
}

// IsReceiving reports whether this node has subscriptions at other nodes.
func (x *Exchange) IsReceiving() bool { return len(x.inbound) > 0 }

// IsRelaying reports whether this node is another node's relay or ingress.
func (x *Exchange) IsRelaying() bool { return x.serving.Relaying() }

// UpstreamPaths returns the path of every subscribed source.
func (x *Exchange) UpstreamPaths() []route.Upstream { return x.subscriptions.Upstreams() }

func (x *Exchange) Next(now time.Time) time.Time {
	next := x.subscriptions.Next()
	for _, l := range x.lingering {
		next = part.Earliest(next, l.until)
	}
	if x.IsReceiving() || len(x.relays) > 0 && !x.room.SFU.IsQuiet(now) {
		return part.Earliest(next, cmp.Or(x.routing.nextReroute, part.NextTick(now)))
	}
	return next
}

func (x *Exchange) Tick(now time.Time) {
	x.applySubscriptions(x.subscriptions.Tick(now))
	if !now.Before(x.routing.nextReroute) {
		x.Reroute(now)
	}
	x.endLingering(func(l lingeringSource) bool { return !now.Before(l.until) })
}

// HandleFrame dispatches another node's frame about subscriptions and routes.
func (x *Exchange) HandleFrame(now time.Time, from identity.Name, f wire.Frame) error {
	switch f := f.(type) {
	case wire.Subscribe:
		return x.handleSubscribe(now, from, f)
	case wire.Update:
		x.applyServing(now, x.serving.Update(from, f))
	case wire.Backup:
		return x.handleBackup(from, f)
	case wire.Routed:
		return x.handleRouted(from, f)
	case wire.Receiving:
		x.handleReceiving(now, from, f)
	case wire.Unsubscribe:
		x.handleUnsubscribe(now, from, f)
	case wire.Subscribed:
		return x.handleSubscribed(now, from, f)
	default:
		return fmt.Errorf("frame %T is not for a room", f)
	}
	return nil
}

// Close ends all subscriptions and notifies the subscribers: their link stays up, so nothing else would make them look
// for another route.
func (x *Exchange) Close(now time.Time) {
	x.withdrawReceiving()
	x.applySubscriptions(x.subscriptions.Close())
	x.notifySubscribers(now, x.serving.Close(), nil)
	for node := range x.relays {
		x.dropRelay(now, node)
	}
	for sub := range x.inbound {
		x.closeInbound(sub)
	}
}

// Abandon is Close after a panic. It calls none of the engines.
func (x *Exchange) Abandon() {
	x.withdrawReceiving()
	for sub, h := range x.inbound {
		x.datagrams.RemoveMediaSink(h.peer, sub)
		x.mesh.Send(h.peer, wire.Unsubscribe{Room: x.room.JID, Sub: sub})
	}
	for node, r := range x.relays {
		for sub := range r.hops {
			x.datagrams.RemoveFeedbackSink(node, sub)
			x.mesh.Send(node, wire.Subscribed{Room: x.room.JID, Sub: sub, Code: wire.CodeNoRoute})
		}
	}
}

// LinkDown ends the subscriptions to and from a node whose link is gone, except those through a transit node.
func (x *Exchange) LinkDown(now time.Time, node identity.Name) {
	delete(x.receiving.heard, node) // it may come back without the room
	for sub, h := range x.inbound {
		if h.peer == node && h.transit == "" {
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

// SetWanted sets the heights in which a remote source is wanted here. No heights means not at all.
func (x *Exchange) SetWanted(now time.Time, source room.SourceName, heights []int) {
	node, media := x.room.Roster.Remote(source.Endpoint())
	if media == nil {
		return
	}
	if len(heights) == 0 {
		delete(x.wanted, source)
		delete(x.moved, source)
	} else {
		x.wanted[source] = heights
	}
	x.applySubscriptions(x.subscriptions.SetDemand(now, source, node, heights))
}

// ParticipantMoved moves the subscriptions to a participant's sources to its new node.
func (x *Exchange) ParticipantMoved(now time.Time, endpoint room.EndpointID, node identity.Name) {
	for source, heights := range x.wanted {
		if source.Endpoint() == endpoint {
			x.moved[source] = true
			x.applySubscriptions(x.subscriptions.SetDemand(now, source, node, heights))
		}
	}
	x.Reroute(now)
}

// RetainSources unsubscribes from the sources that a participant no longer has.
func (x *Exchange) RetainSources(endpoint room.EndpointID, sources []room.Source) {
	removed := func(source room.SourceName) bool {
		return source.Endpoint() == endpoint && !slices.ContainsFunc(sources, func(s room.Source) bool { return s.Name == source })
	}
	for source := range x.wanted {
		if removed(source) {
			delete(x.wanted, source)
			x.unsubscribe(source)
		}
	}
	for _, h := range x.inbound { // those that were wanted a moment ago
		if removed(h.source) {
			x.unsubscribe(h.source)
		}
	}
}

func (x *Exchange) unsubscribe(source room.SourceName) {
	delete(x.moved, source)
	x.applySubscriptions(x.subscriptions.Remove(source))
}

// applySubscriptions sends the frames of this node's subscriptions, and opens and closes their inbound hops.
func (x *Exchange) applySubscriptions(sends []route.Send) {
	for _, s := range sends {
		switch f := s.Frame.(type) {
		case wire.Subscribe:
			if via := route.FromSubscribe(f).Transit(); via != "" && x.mayForward(via) {
				x.datagrams.Prime(via, s.To)
			}
			if node, media := x.room.Roster.Remote(f.Source.Endpoint()); media != nil && x.inbound[f.Sub] == nil {
				x.openInbound(s.To, f, media)
				if x.captured != nil && node == s.To { // it travels with its participant
					*x.captured = append(*x.captured, wire.Subscription{Sub: f.Sub, Source: f.Source, Height: f.Height, Heights: f.Heights})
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

func (x *Exchange) openInbound(peer identity.Name, f wire.Subscribe, media *sfu.Remote) {
	r := route.FromSubscribe(f)
	if r.Via == peer {
		x.prepareReversal(peer, f.Source)
	}
	if r.Via != "" {
		x.routing.invalidate() // this node may have to stop relaying
	}
	h := &hop{datagrams: x.datagrams, peer: peer, sub: f.Sub, source: f.Source, transit: r.Transit()}
	x.inbound[f.Sub] = h
	x.setUpstreams(f.Source, append(slices.Clone(x.upstreams(f.Source)), h))
	x.datagrams.AddMediaSink(peer, f.Sub, newMediaSink(x, h, media))
}

func (x *Exchange) closeInbound(sub uint32) {
	h, ok := x.inbound[sub]
	if !ok {
		return
	}
	delete(x.inbound, sub)
	x.datagrams.RemoveMediaSink(h.peer, sub)
	x.setUpstreams(h.source, slices.DeleteFunc(slices.Clone(x.upstreams(h.source)), func(other *hop) bool { return other == h }))
}

// upstreams returns the subscriptions of a source: two while its route changes. Only the old one has the older packets.
func (x *Exchange) upstreams(source room.SourceName) []*hop {
	v, _ := x.upstream.Load(source)
	hops, _ := v.([]*hop)
	return hops
}

func (x *Exchange) setUpstreams(source room.SourceName, hops []*hop) {
	if len(hops) == 0 {
		x.upstream.Delete(source)
	} else {
		x.upstream.Store(source, hops)
	}
}

// handleSubscribed takes the reply to one of this node's subscriptions.
func (x *Exchange) handleSubscribed(now time.Time, from identity.Name, f wire.Subscribed) error {
	if h, ok := x.inbound[f.Sub]; ok && h.peer == from && f.Code != wire.CodeOK {
		x.closeInbound(f.Sub)
	}
	sends, err := x.subscriptions.HandleSubscribed(now, from, f)
	x.applySubscriptions(sends)
	return err
}
