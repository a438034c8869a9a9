package archive

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/record/archive/link"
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

type guardFunc func(g link.Grant, room string) error

func (guardFunc) Generation(string) int64                 { return 7 }
func (f guardFunc) Check(g link.Grant, room string) error { return f(g, room) }

func TestGuardCoversEveryFile(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		var refusal error
		var ofRoom string
		n := c.add(func(cfg *Config) {
			cfg.Guard = guardFunc(func(g link.Grant, room string) error {
				if g.Generation != 7 || room != ofRoom {
					return nil
				}
				return refusal
			})
		})
		recordFor(time.Second, testID, n)
		pass(30 * time.Second)
		statuses := map[error]int{
			link.ErrNeedsLogin: http.StatusUnauthorized, link.ErrRevoked: http.StatusForbidden, link.ErrDeleted: http.StatusNotFound, errClosed: http.StatusServiceUnavailable,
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
