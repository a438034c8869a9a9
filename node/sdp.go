package node

import (
	"github.com/atoll-mesh/atoll/node/feature"
	"github.com/atoll-mesh/atoll/node/gateway/rtc"
)

// wireSDP creates the server behind the connection test, WHIP and WHEP.
func (n *Node) wireSDP() {
	n.sdp = rtc.NewServer(rtc.Config{
		Name: n.name, Domain: n.cfg.Domain, Edge: n.edge, Peers: n.cluster, Log: n.log,
		Candidates: n.media.Candidates, ICEServers: n.offers.Services, Place: n.placement.Redirect,
	})
	n.sdp.Serve(n.cluster)
	feature.Provide(n.env, n.sdp)
}
