package exchange

import (
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/route"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/sfu"
)

// relay is another node that subscribes to sources here.
type relay struct {
	node     identity.Name
	media    *sfu.Relay
	bySource sync.Map        // the active hop of each source; read on the packet path
	hops     map[uint32]*hop // by subscription ID

	allocateAt time.Time // when the room next asks for its share of the link
}

// Send implements sfu.RelayEgress.
func (r *relay) Send(source room.SourceName, encoding int, class sfu.Class, packet []byte) {
	if v, ok := r.bySource.Load(source); ok {
		h, _ := v.(*hop)
		h.sendMedia(encoding, link.Class(class), packet)
	}
}

// feedbackSink takes the RTCP feedback for one subscription of another node.
type feedbackSink struct {
	*hop
	relay   *relay
	contain func()
}

func (*feedbackSink) EndBatch() {}

func (s *feedbackSink) Packet(encoding int, packet []byte, arrived time.Time) {
	defer s.contain()
	s.relay.media.Feedback(s.source, encoding, packet, arrived)
}

// handleSubscribe answers another node's subscription.
func (x *Exchange) handleSubscribe(now time.Time, from identity.Name, f wire.Subscribe) error {
	transit := route.FromSubscribe(f).Transit()
	if transit != "" {
		if !x.mayForward(transit) {
			x.handleUnsubscribe(now, from, wire.Unsubscribe{Sub: f.Sub})
			x.mesh.Send(from, wire.Subscribed{Room: x.room.JID, Sub: f.Sub, Code: wire.CodeNoRoute})
			return nil
		}
		x.datagrams.Prime(transit, from)
	}
	answer, changes, err := x.serving.Subscribe(now, from, f, x.Origin, x.subscriptions.Admit)
	if route.FromSubscribe(f).Via == x.self {
		x.routing.invalidate() // this node's own route and backup depend on its subscribers
	}
	if err == nil && answer.Code == wire.CodeOK {
		r := x.relays[from]
		if r == nil {
			r = &relay{node: from, hops: make(map[uint32]*hop)}
			x.relays[from] = r
			r.media = x.room.SFU.JoinRelay(now, string(from), r)
			r.media.SetCarrierRetransmits(true)
		}
		r.media.SetRTT(x.mesh.RTT(from))
		if r.hops[f.Sub] == nil { // otherwise this is a renewal
			h := &hop{datagrams: x.datagrams, peer: from, sub: f.Sub, source: f.Source, transit: transit, redundant: x.routing.redundant(f.Source)}
			r.hops[f.Sub] = h
			x.datagrams.AddFeedbackSink(from, f.Sub, &feedbackSink{h, r, x.room.Contain})
		}
	}
	x.mesh.Send(from, answer)
	x.applyServing(now, changes)
	return err
}

// Origin returns the node that serves a source's participant.
func (x *Exchange) Origin(s room.SourceName) (identity.Name, bool) {
	if x.room.Roster.IsLocal(s.Endpoint()) {
		return x.self, true
	}
	node, _ := x.room.Roster.Remote(s.Endpoint())
	return node, node != ""
}

func (x *Exchange) handleUnsubscribe(now time.Time, from identity.Name, f wire.Unsubscribe) {
	x.closeOutbound(from, f.Sub)
	x.applyServing(now, x.serving.Unsubscribe(from, f))
}

// closeOutbound removes the hop of another node's subscription. It does not stop the SFU's forwarding.
func (x *Exchange) closeOutbound(node identity.Name, sub uint32) {
	r := x.relays[node]
	if r == nil {
		return
	}
	if _, ok := r.hops[sub]; ok {
		delete(r.hops, sub)
		x.datagrams.RemoveFeedbackSink(node, sub)
	}
}

func (x *Exchange) applyServing(now time.Time, changes []route.Demand) {
	for _, p := range changes {
		r := x.relays[p.Node]
		if r == nil {
			continue
		}
		if h := r.hops[p.Sub]; h != nil && len(p.Heights) > 0 {
			r.bySource.Store(p.Source, h)
		} else {
			r.bySource.Delete(p.Source)
		}
		x.room.Effects.ApplySFU(now, x.room.SFU.Subscribe(now, string(p.Node), p.Source, p.Heights))
	}
}

func (x *Exchange) dropRelay(now time.Time, node identity.Name) {
	r := x.relays[node]
	if r == nil {
		return
	}
	delete(x.relays, node)
	for sub := range r.hops {
		x.datagrams.RemoveFeedbackSink(node, sub)
	}
	x.room.Effects.ApplySFU(now, x.room.SFU.LeaveRelay(now, string(node)))
}

// UpdateRTTs gives the SFU the round-trip times to the subscribers.
func (x *Exchange) UpdateRTTs() {
	for _, r := range x.relays {
		r.media.SetRTT(x.mesh.RTT(r.node))
	}
}
