package transports

import (
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/signaling/bridge"
)

// DataChannels implements [conference.DataChannels] for the edge's transports.
type DataChannels struct {
	// Server returns the server of bridge channels, which is created after the rooms.
	Server func() *bridge.Server
}

// Accept passes the transport's data channel to the server once the client has opened it.
func (d DataChannels) Accept(t conference.Transport, conferenceID string, endpoint room.EndpointID, h bridge.Handler) {
	if t, ok := t.(*edge.Transport); ok {
		t.AcceptDataChannel(func(dc *edge.DataChannel) { d.Server().ServeDataChannel(conferenceID, string(endpoint), dc, h) })
	}
}
