package archive

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
	"github.com/atoll-mesh/atoll/node/record/archive/reconcile"
	"github.com/atoll-mesh/atoll/node/record/coverage"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

// handlePeer gives the node a task of its peer's.
func (n *solo) handlePeer(ctx context.Context, request any) *httptest.ResponseRecorder {
	body, _ := json.Marshal(request)
	w := httptest.NewRecorder()
	n.servePeer(w, httptest.NewRequestWithContext(ctx, http.MethodPost, "/", bytes.NewReader(body)), peerName)
	return w
}

func (n *solo) replyTo(t task) (r reply) {
	wantError(n.t, json.Unmarshal(n.handlePeer(n.t.Context(), t).Body.Bytes(), &r), "")
	return r
}

func TestInvalidTasksAreRefused(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		for request, want := range map[task]string{
			{Op: opRevoke}:                           "invalid holder",
			{Op: opFind, ID: testID, Holder: "../a"}: "invalid holder",
			{Op: opDelete}:                           "invalid ID",
			{Op: "later", ID: testID}:                "unknown operation",
		} {
			equal(t, request.Op, n.replyTo(request), reply{Failure: want})
		}
		wantStatus(t, n.handlePeer(t.Context(), map[string]any{"op": opDelete, "id": testID, "own": "yes"}), http.StatusBadRequest)
		wantError(t, errorOf(n.Delete(t.Context(), "../a")), "no such recording")
		wantError(t, errorOf(n.Delete(t.Context(), otherID)), "no such recording")
		equal(t, "tombstones", n.spool.Deleted(""), nil)
	})
}

func TestPeersReadOnlyTheMediaOfFinishedCopies(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		r := n.part(testID)
		record := n.spool.Copies(testID)[0].Record
		read := task{Op: opRead, From: selfName, ID: testID, Tag: record.Tag, Kind: catalog.Video, Offset: 1}
		wantRefused := func(request task, want string) {
			t.Helper()
			equal(t, "answer", n.handlePeer(t.Context(), request).Body.String(), want+"\n")
		}
		wantRefused(read, ErrNotFound.Error())
		n.stop() // so that no job takes the part
		r.close(true)
		wantRefused(read, ErrNotFound.Error())
		wantError(t, n.spool.Finish(record), "")
		equal(t, "video", n.handlePeer(t.Context(), read).Body.Bytes(), testfile.Read(t, files(t, ".webm", n.cfg.Spool)[0])[1:])
		wantRefused(task{Op: opRead, ID: testID, Tag: record.Tag, Kind: catalog.Description}, "invalid read")
		wantRefused(task{Op: opRead, ID: testID, Tag: record.Tag, Kind: catalog.Video, Offset: -1}, "invalid read")
		wantRefused(task{Op: opRead, ID: testID, Tag: testTag, Kind: catalog.Video}, ErrNotFound.Error())
		wantRefused(task{Op: opRead, Tag: record.Tag, Kind: catalog.Video}, ErrNotFound.Error())
		n.bind("eu", "us")
		wantRefused(read, ErrNotFound.Error())
		n.bind("eu", "eu")
		wantError(t, n.spool.MarkDeleted(testID), "")
		wantRefused(read, ErrNotFound.Error())
	})
}

func TestNodeOutsideDisclosesOnlyWhatItWrote(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		own, shared := copyIn(reconcile.Writing, func(c *reconcile.Copy) { c.Node, c.ID = selfName, otherID }), copyIn(reconcile.Stored)
		for regions, want := range map[[2]string]reply{
			{"eu", "eu"}: {Writing: true, Copies: []reconcile.Copy{own, shared}},
			{"eu", "us"}: {Writing: true, Withheld: []string{otherID, testID}, Inside: []identity.Name{selfName}},
			{"us", "eu"}: {Writing: true, Copies: []reconcile.Copy{own}, Withheld: []string{testID}, Inside: []identity.Name{peerName}},
		} {
			n.bind(regions[0], regions[1])
			equal(t, fmt.Sprint(regions), n.disclose(peerName, having(own, shared)), want)
		}
	})
}

func TestEachTaskHasItsTimeout(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		for request, seconds := range map[task]time.Duration{
			{Op: opFind}: 3, {Op: opFind, Patient: true}: 11, {Op: opDelete}: 11, {Op: opList}: 30,
		} {
			n.answer(request.Op, unanswered)
			wantDuration(t, seconds*time.Second, func() { n.ask(t.Context(), n.peer, request) })
		}
		wantDuration(t, 14*time.Second, func() { n.get(testID, fileInfo) })
		wantDuration(t, 8*time.Second, func() { LibraryOf(n.Archive).Describe(t.Context(), slices.Repeat([]string{testID}, 17)...) })
		b := n.useBucket(hanging(http.MethodGet))
		wantDuration(t, 30*time.Second, func() {
			f, err := n.Examine(t.Context())
			wantError(t, err, "deadline")
			wantError(t, f.Unexamined, "deadline")
		})
		for op, want := range map[string]time.Duration{opFind: time.Second, opDelete: 10 * time.Second} {
			wantDuration(t, want, func() { n.handlePeer(within(t, time.Second), task{Op: op, ID: testID, Patient: true}) })
		}
		b.set(hanging(http.MethodPut))
		wantDuration(t, 2*time.Second, func() { n.handlePeer(within(t, time.Second), task{Op: opRevoke, Holder: otherHolder}) })
	})
}

func TestStoreThatTimesOutIsLeftAloneForFiveSeconds(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		find := func() { n.replyTo(task{Op: opFind, ID: testID}) }
		b := n.useBucket(denying(asking("list-type")))
		find()
		b.set(hanging(http.MethodGet))
		wantDuration(t, 2*time.Second, find)
		pass(5*time.Second - 1)
		equal(t, "failure", n.replyTo(task{Op: opFind, ID: testID}).Failure, "s3://media/atoll at 10.0.9.9:9000 does not answer")
		pass(1)
		wantDuration(t, 2*time.Second, find)
		wantDuration(t, 20*time.Second, func() { n.replyTo(task{Op: opList}) })
		wantDuration(t, 2*time.Second, find)
		b.set(nil)
		for _, patient := range []bool{true, false} {
			equal(t, "failure once it is back", n.replyTo(task{Op: opFind, ID: testID, Patient: patient}).Failure, "")
		}
		b.set(hanging(http.MethodGet))
		find()
		wantError(t, n.Set(n.cfg.Settings), "")
		equal(t, "failure of a new store", n.replyTo(task{Op: opFind, ID: testID}).Failure, "")
	})
}

func TestAtMost16LookupsHangInAStore(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		var calls atomic.Int32
		for range 17 {
			wantError(t, errorOf(useStore(within(t, time.Second), n.Archive, func() (int32, error) {
				defer time.Sleep(time.Minute / 2)
				return calls.Add(1), nil
			})), "does not answer")
		}
		equal(t, "lookups", calls.Load(), 16)
	})
}

func TestListingLeavesOutTheNotesOfStoredCopies(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		n.keep(copyIn(reconcile.Stored, func(c *reconcile.Copy) { c.Version, c.Heard = catalog.Shielded, new(coverage.Notes) }))
		equal(t, "record", n.replyTo(task{Op: opList}).Copies[0].Record, copyIn(reconcile.Stored).Record)
	})
}

func TestReadThatFailsAbortsTheResponse(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		n.keep(copyIn(reconcile.Stored))
		wantError(t, os.Mkdir(filepath.Join(n.cfg.Store.Folder, testID, testTag+".jsonl"), 0o700), "")
		defer func() { equal(t, "panic", fmt.Sprint(recover()), http.ErrAbortHandler.Error()) }()
		n.handlePeer(t.Context(), task{Op: opRead, ID: testID, Tag: testTag, Kind: catalog.Timeline})
	})
}

func TestUploadThatANodeContinuesIsNoLeftover(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		n.useBucket(nil).uploads["atoll/"+testID+"/5d1c09be.webm"] = nil
		for want, listed := range []reply{having(copyIn(reconcile.Spooled)), having(copyIn(reconcile.Stored), copyIn(reconcile.Spooled, anotherPart))} {
			n.answer(opList, listed)
			equal(t, "uploads", len(examine(t, n.Archive).Uploads), want)
		}
	})
}
