package archive

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/record/archive/reconcile"
	"github.com/atoll-mesh/atoll/node/record/archive/sharelink"
)

func TestDescribe(t *testing.T) {
	withEachFolder(t, func(t *testing.T, _ *cluster, a, b, third *node) {
		running, deleted, unknown := testID[:28]+"a", testID[:28]+"b", testID[:28]+"c"
		recordFor(3*time.Second, testID, a)
		recordFor(time.Second, deleted, a)
		defer a.record(running).close(true)
		pass(30 * time.Second)
		LibraryOf(b.Archive).Describe(t.Context(), deleted)
		if _, err := third.Delete(t.Context(), deleted); err != nil {
			t.Fatal(err)
		}
		got := LibraryOf(b.Archive).Describe(t.Context(), testID, running, deleted, unknown)
		for id, want := range map[string]State{testID: Ready, running: Recording, deleted: Deleted, unknown: Unavailable} {
			if got[id].State != want {
				t.Errorf("got %+v, want %s", got[id], want)
			}
		}
		if e := got[testID]; e.JID != testRoom || e.Duration.Round(time.Second) != 3*time.Second || e.Bytes == 0 {
			t.Errorf("got %+v", e)
		}
		start := time.Now()
		if LibraryOf(b.Archive).Describe(t.Context(), testID); time.Since(start) > 0 {
			t.Error("the peers were asked again")
		}
	})
}

func TestEraseReachesANodeThatWasForgotten(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		a, b := c.add(), c.add()
		recordFor(time.Second, testID, b)
		pass(30 * time.Second)
		b.kill()
		a.update(func() { c.nodes = c.nodes[:1] })
		deletion, err := LibraryOf(a.Archive).Erase(context.Background(), testID)
		a.update(func() { c.nodes = append(c.nodes, b) })
		if err != nil || len(deletion.Absent) > 0 {
			t.Fatalf("%+v: %v", deletion, err)
		}
		b.start()
		pass(time.Minute)
		c.wantFiles(0, 0)
	})
}

type guardFunc func(g sharelink.Grant, room string) error

func (guardFunc) Generation(string) int64                      { return 7 }
func (f guardFunc) Check(g sharelink.Grant, room string) error { return f(g, room) }

func TestGuardCoversEveryFile(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		var refusal error
		var ofRoom string
		n := c.add(func(cfg *Config) {
			cfg.Guard = guardFunc(func(g sharelink.Grant, room string) error {
				if g.Generation != 7 || room != ofRoom {
					return nil
				}
				return refusal
			})
		})
		recordFor(time.Second, testID, n)
		pass(30 * time.Second)
		statuses := map[error]int{
			sharelink.ErrNeedsLogin: http.StatusUnauthorized, sharelink.ErrRevoked: http.StatusForbidden, sharelink.ErrDeleted: http.StatusNotFound, errClosed: http.StatusServiceUnavailable,
		}
		for _, ofRoom = range []string{"", testRoom[:strings.Index(testRoom, "@")]} {
			for refusal = range statuses {
				for _, name := range []string{fileInfo, fileWebM, fileMP4, fileChapters, fileTimeline} {
					wantStatus(t, n.get(testID, name), statuses[refusal])
				}
				operator := func(w http.ResponseWriter, r *http.Request) { n.ServeFile(w, r, testID, fileWebM) }
				wantStatus(t, getFrom(http.HandlerFunc(operator), "/"), http.StatusOK)
			}
		}
	})
}

func TestOnlyAStoredRecordingIsDescribedFromMemory(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		id, stored := []string{testID}, copyIn(reconcile.Stored)
		for _, test := range []struct {
			found reply
			after time.Duration
			want  string
		}{
			{reply{Withheld: id, Writing: true}, 0, "recording  0s"},
			{reply{Withheld: id}, 0, "ready  0s"},
			{reply{Withheld: id, Deleted: id}, 0, "deleting  0s"},
			{reply{Copies: []reconcile.Copy{stored}, Deleted: id}, 0, "deleting team/standup 1m0s"},
			{having(copyIn(reconcile.Spooled)), 0, "ready team/standup 1m0s"},
			{having(stored, copyIn(reconcile.Finishing, anotherPart)), 0, "storing team/standup 1m0s"},
			{having(stored, copyIn(reconcile.Writing, func(c *reconcile.Copy) { c.Started = c.Started.Add(-time.Minute) })), 0, "recording team/standup 3m0s"},
			{having(stored), 0, "ready team/standup 1m0s"},
			{reply{}, time.Minute - 1, "ready team/standup 1m0s"},
			{reply{}, 1, "unavailable  0s"},
		} {
			n.answer(opFind, test.found)
			pass(test.after)
			e := LibraryOf(n.Archive).Describe(t.Context(), testID)[testID]
			equal(t, "entry", fmt.Sprintf("%s %s %v", e.State, e.Room, e.Duration), test.want)
		}
	})
}

func TestSettledRecordingInTheOwnStoreIsDescribedWithoutThePeers(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		for generation, id := range []string{testID, otherID} {
			n.keep(copyIn(reconcile.Stored, func(c *reconcile.Copy) { c.ID, c.Generation = id, generation }))
			LibraryOf(n.Archive).Describe(t.Context(), id)
			n.wantRequests(opFind, 1-generation)
		}
	})
}

func TestListingHasTheNewestFirstAndCountsOnlyWhatNobodyShows(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		listed := reply{Withheld: []string{numberedID(0), testID}}
		var want []string
		for i := range 9 {
			listed.Copies = append(listed.Copies, copyIn(reconcile.Stored, func(c *reconcile.Copy) { c.ID = numberedID(i) }))
			want = append(want, numberedID(8-i))
		}
		n.answer(opList, listed)
		equal(t, "recordings", ids(n.listing().Recordings), want)
		equal(t, "withheld", n.listing().Withheld, 1)
	})
}

func TestInventoryNeedsEveryNode(t *testing.T) {
	withEachFolder(t, func(t *testing.T, _ *cluster, a, b, _ *node) {
		recordFor(time.Second, testID, a)
		pass(30 * time.Second)
		got, ok := LibraryOf(b.Archive).Inventory(t.Context())
		if !ok || !got.Has[testID] || !slices.Equal(slices.Concat(got.Folders...), []string{testID}) {
			t.Errorf("got %+v, %t", got, ok)
		}
		a.kill()
		if _, ok := LibraryOf(b.Archive).Inventory(t.Context()); ok {
			t.Error("it is complete without a node")
		}
	})
}
