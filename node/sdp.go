package node

import (
	"github.com/atoll-mesh/atoll/node/internal/cluster"
	"github.com/atoll-mesh/atoll/node/internal/rtc"
)

// wireSDP creates the server behind WHIP and WHEP.
func (n *Node) wireSDP() {
	n.sdp.Store(rtc.NewServer(rtc.Config{
		Name: n.name, Domain: n.cfg.Domain, Edge: n.edge, Peers: cluster.PeerClient{View: n.cluster}, Log: n.log,
		Candidates: n.media.Candidates, ICEServers: n.offers.Services, Place: n.placement.Redirect,
	}))
}
