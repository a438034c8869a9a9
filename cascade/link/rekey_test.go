package link

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

func TestRemovalEndsOnlyTheLinksWithoutAnotherSecret(t *testing.T) {
	simulate(t, 3, func(t *testing.T, r *rig) {
		a, b, evicted := r.nodes[0], r.nodes[1], r.nodes[2]
		r.mesh(true)
		r.linked(5*time.Second, r.nodes...)
		link, next := a.e.peer(b.name()).up.Load(), identity.NewSecret()
		set := func(secrets ...identity.Secret) {
			a.e.cfg.Keyring.Set(secrets...)
			b.e.cfg.Keyring.Set(secrets...)
		}
		set(r.secret, next)
		time.Sleep(time.Second)
		if got := evicted.report(a).Secrets; len(got) != 2 || got[0] != r.secret.Fingerprint() || got[1] != next.Fingerprint() {
			t.Errorf("heartbeats report %v", got)
		}
		toA := evicted.e.peer(a.name()).up.Load()
		toA.mu.Lock()
		echoed := toA.proofs
		toA.mu.Unlock()
		toA.send(0, echoed) // a node's own proofs prove nothing about its peer
		time.Sleep(time.Second)

		set(next)
		synctest.Wait()
		if a.report(evicted).Control || b.report(evicted).Control || !strings.Contains(strings.Join(a.takeEvents(), " "), errSecretRemoved.Error()) {
			t.Errorf("a link outlasts its secret: %q", a.takeEvents())
		}
		time.Sleep(10 * time.Second)
		if got := a.report(evicted); got.Control || got.Alive {
			t.Errorf("the evicted node is back: %+v", got)
		}
		if got := a.report(b); a.e.peer(b.name()).up.Load() != link || got.Outages != 0 || !got.Media {
			t.Errorf("the link between the others was interrupted: %+v", got)
		}
	})
}
