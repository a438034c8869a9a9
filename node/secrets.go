package node

import (
	"maps"
	"slices"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/cert/acme/issuance"
	"github.com/atoll-mesh/atoll/node/doctor"
)

// liveSecrets returns the fingerprints of each live node. They are empty for a peer that has not been heard yet.
func (n *Node) liveSecrets() map[identity.Name][]identity.Fingerprint {
	known := map[identity.Name][]identity.Fingerprint{n.name: identity.Fingerprints(n.keyring.Secrets())}
	for _, l := range n.cluster.Links() {
		known[l.Name] = l.Secrets
	}
	live := make(map[identity.Name][]identity.Fingerprint)
	for _, m := range n.cluster.Alive() {
		live[m.Name] = known[m.Name]
	}
	return live
}

func (n *Node) custody() issuance.Custody {
	secrets, removed := n.secrets.Held()
	return issuance.Custody{Secrets: secrets, Removed: removed, Nodes: slices.Collect(maps.Values(n.liveSecrets()))}
}

func (n *Node) secretFacts() doctor.Secrets {
	state := n.acme.State()
	return doctor.Secrets{FileErr: n.secrets.Problem(), Nodes: n.liveSecrets(), KeysExposed: state.Exposed && state.By != ""}
}
