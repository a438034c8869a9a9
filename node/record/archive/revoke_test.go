package archive

import (
	"net/http"
	"os"
	"testing"
	"time"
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

func TestRevocationIsRepeatedEveryFiveSecondsAndAtTheEnd(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		n.answer(opRevoke, refused)
		for range 2 {
			n.Revoke(removedHolder)
			pass(6 * time.Second)
		}
		n.answer(opRevoke, reply{})
		pass(time.Minute)
		n.wantPauses(opRevoke, 5, 5, 5)
		wantError(t, os.RemoveAll(n.cfg.Store.Folder), "")
		n.wantLink(t, removedHolder, http.StatusForbidden)

		n.Revoke(otherHolder)
		pass(6 * time.Second)
		n.wantRequests(opRevoke, 1) // only this node's store has missed it
		n.answer(opRevoke, refused)
		n.Revoke(removedHolder)
		pass(time.Second)
		wantError(t, n.Close(t.Context()), "")
		n.wantPauses(opRevoke, 1)
	})
}
