package node

import (
	"github.com/atoll-mesh/atoll/node/gateway/rtc"
	"github.com/atoll-mesh/atoll/node/gateway/whep"
	"github.com/atoll-mesh/atoll/node/gateway/whip"
	"github.com/atoll-mesh/atoll/node/gateway/whip/encoder"
)

// newWHIP creates the endpoint for encoders.
func (n *Node) newWHIP() *rtc.Endpoint {
	service := whip.Service{Encoders: n.encoders(), Draining: n.drainer.Begun()}
	return n.sdp.NewEndpoint(rtc.EndpointConfig{Direction: rtc.Ingest, MaxSessions: func() int { return whip.MaxEncoders }, Accept: service.Accept})
}

// wireSDP creates the server behind WHIP and WHEP.
func (n *Node) wireSDP() {
	n.sdp = rtc.NewServer(rtc.Config{
		Name: n.name, Domain: n.cfg.Domain, Edge: n.edge, Peers: n.cluster, Log: n.log,
		Candidates: n.media.Candidates, ICEServers: n.offers.Services, Place: n.placement.Redirect,
	})
	n.sdp.Serve(n.cluster)
}

// newWHEP creates the endpoint for viewers.
func (n *Node) newWHEP() *rtc.Endpoint {
	service := whep.Service{Rooms: &n.viewers, Login: n.login, Drained: n.drainer.Done()}
	return n.sdp.NewEndpoint(rtc.EndpointConfig{
		Direction: rtc.Egress, MaxSessions: func() int { return n.current().MaxViewers }, WantsData: whep.WantsChannel, Accept: service.Accept,
	})
}

func (n *Node) encoders() encoder.Service {
	return encoder.Service{Domain: n.cfg.Domain, Rooms: n.rooms, Stored: n.registry.Named}
}
