package conference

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

// relay is another node that sources are sent to.
type relay struct {
	node     identity.Name
	media    *sfu.Relay
	bySource sync.Map // source to the hop of the node's subscription
	hops     map[uint32]*hop

	allocatedAt time.Time // when the room last asked for its share of the link
}

// Send implements sfu.RelayEgress.
func (r *relay) Send(source room.SourceName, encoding int, class sfu.Class, packet []byte) {
	if v, ok := r.bySource.Load(source); ok {
		h, _ := v.(*hop)
		h.sendMedia(encoding, link.Class(class), packet)
	}
}

// feedbackSink takes the feedback about one subscription of another node.
type feedbackSink struct {
	*hop
	relay *relay
	cast  cast
}

func (o *feedbackSink) Packet(encoding int, packet []byte, arrived time.Time) {
	defer o.cast.contain()
	o.relay.media.Feedback(o.source, encoding, packet, arrived)
}

// handleSubscribe answers a node that wants a source.
func (x *exchange) handleSubscribe(now time.Time, from identity.Name, f wire.Subscribe) error {
	transit := route.Of(f).Transit()
	if transit != "" {
		if !x.mayForward(transit) {
			x.handleUnsubscribe(now, from, wire.Unsubscribe{Sub: f.Sub})
			x.mesh.Send(from, wire.Subscribed{Room: x.room, Sub: f.Sub, Code: wire.CodeNoRoute})
			return nil
		}
		x.mesh.Prime(transit, from)
	}
	answer, changes, err := x.serving.Subscribe(now, from, f, x.origin, x.subscriptions.Admit)
	if route.Of(f).Via == x.self {
		x.routing.invalidate() // the node's own route and backup depend on whom it serves
	}
	if err == nil && answer.Code == wire.CodeOK {
		r := x.relays[from]
		if r == nil {
			r = &relay{node: from, hops: make(map[uint32]*hop)}
			x.relays[from] = r
			r.media = x.sfu.JoinRelay(now, string(from), r)
			r.media.SetCarrierRetransmits(x.mesh.PeerVersion(from) >= repairVersion)
		}
		r.media.SetRTT(x.mesh.RTT(from))
		if r.hops[f.Sub] == nil { // else the peer renews it
			h := &hop{mesh: x.mesh, peer: from, sub: f.Sub, source: f.Source, transit: transit, redundant: x.routing.redundant(f.Source)}
			r.hops[f.Sub] = h
			x.mesh.Serve(from, f.Sub, &feedbackSink{h, r, x.cast})
		}
	}
	x.mesh.Send(from, answer)
	x.applyServing(now, changes)
	return err
}

// origin returns at which node a source begins.
func (x *exchange) origin(s room.SourceName) (identity.Name, bool) {
	node, _, ok := x.cast.served(s.Endpoint())
	return node, ok
}

// handleUpdate takes other heights for a subscription of another node.
func (x *exchange) handleUpdate(now time.Time, from identity.Name, f wire.Update) {
	x.applyServing(now, x.serving.Update(from, f))
}

func (x *exchange) handleUnsubscribe(now time.Time, from identity.Name, f wire.Unsubscribe) {
	x.closeOutbound(from, f.Sub)
	x.applyServing(now, x.serving.Unsubscribe(from, f))
}

// closeOutbound ends what belongs to a subscription of another node but the packets.
func (x *exchange) closeOutbound(node identity.Name, sub uint32) {
	r := x.relays[node]
	if r == nil {
		return
	}
	if _, ok := r.hops[sub]; ok {
		delete(r.hops, sub)
		x.mesh.Refuse(node, sub)
	}
}

func (x *exchange) applyServing(now time.Time, changes []route.Pull) {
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
		if p.Single {
			x.cast.applySFU(now, x.sfu.SubscribeSingleEncoding(now, string(p.Node), p.Source, p.Heights[0]))
		} else {
			x.cast.applySFU(now, x.sfu.Subscribe(now, string(p.Node), p.Source, p.Heights))
		}
	}
}

func (x *exchange) dropRelay(now time.Time, node identity.Name) {
	r := x.relays[node]
	if r == nil {
		return
	}
	delete(x.relays, node)
	for sub := range r.hops {
		x.mesh.Refuse(node, sub)
	}
	x.cast.applySFU(now, x.sfu.LeaveRelay(now, string(node)))
}
