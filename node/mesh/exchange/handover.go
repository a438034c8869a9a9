package exchange

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// lingerTime is how long packets of a participant that has moved here are still accepted from its former node.
const lingerTime = time.Second

// lingeringSource is a source whose subscription is about to end, because its participant has moved here.
type lingeringSource struct {
	source room.SourceName
	until  time.Time
}

// Linger stops wanting the sources of a participant that moves here, but accepts the packets that are still in flight.
func (x *Exchange) Linger(now time.Time, endpoint room.EndpointID) {
	var flowing []room.SourceName
	for _, h := range x.inbound {
		if h.source.Endpoint() == endpoint {
			x.subscriptions.Adopt(h.source)
			flowing = append(flowing, h.source)
			x.lingering = append(x.lingering, lingeringSource{h.source, now.Add(lingerTime)})
		}
	}
	for source := range x.wanted {
		if source.Endpoint() != endpoint {
			continue
		}
		delete(x.wanted, source)
		if !slices.Contains(flowing, source) { // the subscription was refused, and would be retried forever
			x.unsubscribe(source)
		}
	}
}

// StopLingering ends the lingering subscriptions of one participant at once.
func (x *Exchange) StopLingering(endpoint room.EndpointID) {
	x.endLingering(func(l lingeringSource) bool { return l.source.Endpoint() == endpoint })
}

func (x *Exchange) endLingering(matches func(lingeringSource) bool) {
	x.lingering = slices.DeleteFunc(x.lingering, func(l lingeringSource) bool {
		if !matches(l) {
			return false
		}
		if _, media := x.room.Roster.Remote(l.source.Endpoint()); media == nil {
			x.unsubscribe(l.source)
		}
		return true
	})
}

// CaptureSubscriptions runs f and returns the subscriptions that it makes at the origin of their sources, instead of
// sending them. They travel with a participant that is handed over.
func (x *Exchange) CaptureSubscriptions(f func()) (captured []wire.Subscription) {
	x.captured = &captured
	f()
	x.captured = nil
	return captured
}

// ImportSubscriptions serves the subscriptions that an arrival's former node has captured.
func (x *Exchange) ImportSubscriptions(now time.Time, from identity.Name, subscriptions []wire.Subscription) {
	for _, s := range subscriptions {
		f := wire.Subscribe{Room: x.room.JID, Sub: s.Sub, Source: s.Source, Height: s.Height, Heights: s.Heights, Path: []identity.Name{x.self, from}}
		if err := x.handleSubscribe(now, from, f); err != nil {
			x.mesh.Misbehaved(from, err)
		}
	}
}
