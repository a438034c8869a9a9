package mesh

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/policy/binding"
)

func TestTransitLegStaysLinkedInALargeCluster(t *testing.T) {
	m := &Mesh{
		members: make(map[identity.Name]member.Member), client: directory.NewClient("self"),
		linkRequests: make(map[identity.Name]time.Time), suspects: make(map[identity.Name]time.Time),
	}
	var rules binding.Rules
	m.bindings.registry = binding.NewRegistry("self", "", rules)
	var leg identity.Name
	for range maxFullMesh {
		leg = identity.NewKey().Name()
		m.members[leg] = member.Member{}
	}
	m.prime(leg)
	for _, p := range m.peers() {
		if want := p.Name == leg; p.Link != want || p.Media != want {
			t.Errorf("%+v, want link and media %t", p, want)
		}
	}
}
