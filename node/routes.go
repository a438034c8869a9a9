package node

import (
	"github.com/atoll-mesh/atoll/node/doctor/portcheck"
	"github.com/atoll-mesh/atoll/node/mesh/cluster"
)

// servePeers adds the routes of the parts that exist before the mesh starts.
func (n *Node) servePeers() {
	n.store.Serve(n.cluster)
	portcheck.Serve(n.cluster, cluster.PeerClient{View: n.cluster})
}
