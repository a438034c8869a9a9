package mesh

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
)

func TestPrimedLinkHasFastHeartbeatsForAWhile(t *testing.T) {
	m := &Mesh{members: map[identity.Name]member.Member{"leg": {}, "other": {}}, suspects: map[identity.Name]time.Time{}}
	check := func(want bool) {
		t.Helper()
		peers := m.peers()
		if !m.peersStale || peers[0].Media != want || peers[1].Media {
			t.Errorf("stale %t, %+v, want media %t on the leg", m.peersStale, peers, want)
		}
		m.peersStale = false
	}
	m.prime("leg")
	check(true)
	m.expireSuspects(time.Now().Add(primeTime))
	check(false)
}
