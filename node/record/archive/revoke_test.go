package archive

import (
	"net/http"
	"os"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/wire"
)

const removedHolder, otherHolder = "00000000000000aa", "00000000000000bb"

func (n *node) wantLink(t *testing.T, holder string, status int) {
	t.Helper()
	wantStatus(t, getFrom(n.Archive, routePrefix+n.PersonalLink(time.Now(), testID, holder).Token+"/"+fileWebM), status)
}

func TestRevokedLinkStaysRevoked(t *testing.T) {
	withEachFolder(t, func(t *testing.T, _ *cluster, a, b, third *node) {
		recordFor(20*time.Second, testID, a)
		pass(time.Second)
		third.wantLink(t, removedHolder, http.StatusOK)
		b.Revoke(removedHolder)
		pass(time.Second)
		third.wantLink(t, removedHolder, http.StatusForbidden)
		third.wantLink(t, otherHolder, http.StatusOK)

		// Only the store is left.
		for _, n := range []*node{a, b, third} {
			n.kill()
		}
		if err := os.RemoveAll(a.cfg.Spool); err != nil {
			t.Fatal(err)
		}
		a.start()
		a.wantLink(t, removedHolder, http.StatusForbidden)
		a.wantLink(t, "", http.StatusOK)
	})
}

func TestRevocationReachesANodeThatWasAway(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		a, b := c.add(), c.add(in(Location{}))
		recordFor(20*time.Second, testID, a)
		pass(time.Second)
		a.kill()
		b.Revoke(removedHolder)
		pass(time.Minute + time.Second)
		a.start()
		a.wantLink(t, removedHolder, http.StatusForbidden)
		pass(2 * revocationRetry)
		b.kill()
		a.wantLink(t, removedHolder, http.StatusForbidden)
	})
}

func TestLinksOpenAtOlderNodes(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		a, old := c.add(), c.add()
		old.update(func() { old.member.Newest = wire.RemovalVersion - 1 })
		if got, want := a.PersonalLink(time.Now(), testID, otherHolder), a.Link(time.Now(), testID); got != want {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}
