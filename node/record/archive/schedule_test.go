package archive

import (
	"errors"
	"net/http"
	"os"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
	"github.com/atoll-mesh/atoll/node/record/archive/reconcile"
	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/tracks"
)

func TestJobWaitsForWhatMayStillTurnUp(t *testing.T) {
	for name, test := range map[string]struct {
		ended, restarts bool
		found           reply
		want            time.Duration // rounds are 1.1 s apart
	}{
		"a node that takes over":  {want: 11 * time.Second},
		"a silent peer":           {ended: true, found: refused, want: 3300 * time.Millisecond},
		"the peers after a start": {ended: true, restarts: true, want: 11 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			withPeer(t, func(t *testing.T, n *solo) {
				n.answer(opFind, test.found)
				if test.restarts {
					n.crash()
				}
				n.part(testID).close(test.ended)
				if test.restarts {
					n.reopen()
					n.wake(testID)
				}
				pass(test.want - 1)
				n.wantVideos(0, 1)
				pass(1)
				n.wantVideos(1, 0)
				equal(t, "jobs", len(n.jobs), 0)
			})
		})
	}
}

func TestWaitingJobAsksAtGrowingIntervals(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		n.answer(opFind, having(copyIn(reconcile.Writing)))
		n.part(testID).close(false)
		pass(70 * time.Second)
		n.answer(opFind, reply{})
		n.replyTo(task{Op: opSettle, ID: testID})
		pass(time.Second)
		n.wantPauses(opFind, 1.1, 2.1, 4.1, 8.1, 16.1, 30.1, 8.5)
		equal(t, "waiting since the recording stopped", n.Stats().OldestWaiting, 900*time.Millisecond)
	})
}

func TestJobWakesThePeerWhoseTurnItIsUntilItAnswers(t *testing.T) {
	withPeer(t, func(_ *testing.T, n *solo) {
		pass(10 * time.Second)
		n.answer(opFind, having(copyIn(reconcile.Spooled)))
		n.answer(opSettle, refused)
		n.wake(testID)
		pass(2 * time.Second)
		n.answer(opSettle, reply{})
		pass(time.Minute)
		n.wantPauses(opSettle, 1.1, 2.1)

		n.answer(opFind, reply{Copies: []reconcile.Copy{copyIn(reconcile.Spooled)}, Foreign: map[string]string{testID: "other.example"}})
		n.wake(testID)
		n.wantRequests(opSettle, 0)
	})
}

func TestOnlyANewPartShortensThePauseAfterAFailure(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		wantError(t, os.Remove(n.cfg.Store.Folder), "")
		n.part(testID).close(true)
		pass(70 * time.Second)
		equal(t, "stats", n.Stats(), Stats{Waiting: 1, OldestWaiting: 70 * time.Second, SpoolBytes: n.spool.Copies("")[0].Bytes, Failures: 7})
		n.wake(testID)
		pass(time.Second)
		n.record(testID).close(true)
		n.wantPauses(opFind, 1, 2, 4, 8, 16, 30, 10)
		wantError(t, n.Close(t.Context()), "")
		n.wantRequests(opFind, 1)
		wantError(t, n.Ready(), "stopping")
	})
}

func TestPartThatCannotBeFinishedIsTriedAgain(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		r := n.part(testID)
		video := files(t, ".webm", n.cfg.Spool)[0]
		wantError(t, errors.Join(os.Remove(video), os.Mkdir(video, 0o700)), "")
		r.close(true)
		pass(3 * time.Second)
		equal(t, "the failures that peers are told", n.replyTo(task{Op: opFind, ID: testID}).Copies[0].Failures, 3)
	})
}

func TestFailingJoinStoresThePartsAndIsRepeatedUpToHourly(t *testing.T) {
	withPeer(t, func(_ *testing.T, n *solo) {
		n.answer(opFind, having(copyIn(reconcile.Stored, func(c *reconcile.Copy) { c.Failures = 99 })))
		n.answer(opRead, refused)
		n.part(testID).close(true)
		pass(7*time.Second - 1)
		n.wantVideos(0, 1)
		pass(1)
		n.wantVideos(1, 0)
		pass(3 * time.Hour)
		n.wantPauses(opRead, 1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024, 2048, 3600)
	})
}

func TestJoinNeedsRoomAndYieldsToAStopOrADeletion(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		huge := copyIn(reconcile.Stored, func(c *reconcile.Copy) { c.Bytes, c.TracksBytes = 1e15<<10, 1e14<<10 })
		wantError(t, n.join(t.Context(), []reconcile.Copy{huge}, nil), `want 2200\d{12}$`)
		huge.Holder = selfName
		wantError(t, n.join(t.Context(), []reconcile.Copy{huge}, nil), `want 1100\d{12}$`)
		n.answer(opFind, having(copyIn(reconcile.Stored)))
		n.answer(opRead, unanswered)
		for i, id := range []string{testID, otherID} {
			n.part(id).close(true)
			n.wantRequests(opRead, 1-i)
		}
		wantDuration(t, 0, func() { n.replyTo(task{Op: opDelete, ID: testID}) })
		n.wantRequests(opRead, 1)
		wantError(t, n.Close(t.Context()), "")
		n.wantVideos(1, 0)
		equal(t, "failures", n.Stats().Failures, 0)
	})
}

func TestTwoUploadsRunAtOnceUntilCloseGivesUp(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		n.useBucket(hanging(http.MethodPut))
		for i := range 3 {
			var w tracks.Writer
			w.Frame(1, bitstream.Frame{Codec: bitstream.H264, Keyframe: true, Data: []byte(encoded)})
			w.Layout(0, tracks.Layout{Stage: 1, StageCodec: bitstream.H264})
			r := n.part(numberedID(i))
			wantError(t, r.part.WriteTracks(w.Take()), "")
			r.close(true)
		}
		pass(time.Second)
		size := n.Stats().SpoolBytes
		equal(t, "uploads", len(n.uploads), 2)
		wantDuration(t, time.Second, func() {
			wantError(t, n.Close(within(t, time.Second)), "store the recordings")
			n.workers.Wait()
		})
		n.wantVideos(0, 3)
		equal(t, "failures", n.Stats().Failures, 0)
		n.reopen()
		equal(t, "stats after a start", n.Stats(), Stats{Waiting: 3})
		wantError(t, n.Close(t.Context()), "")
		equal(t, "stats after a stop", n.Stats(), Stats{Stored: 3, StoredBytes: uint64(size)})
	})
}

func TestOnlySpooledPartsGetMoreThan1024Jobs(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		for i := range 1023 {
			n.jobs[numberedID(i)] = new(job)
		}
		n.answer(opFind, unanswered)
		equal(t, "woken", []bool{n.wake(otherID), n.wake(testID)}, []bool{true, false})
		n.part(testID).close(true)
		n.wantRequests(opFind, 2)
	})
}

func TestPeerIsComparedWhenItIsNewOrHasMissedSomething(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		n.answer(opList, refused)
		n.run()
		n.answer(opList, reply{})
		pass(122 * time.Second)
		n.update(func() { n.peer.Started++ })
		pass(2 * time.Second)
		folder := t.TempDir()
		wantError(t, errors.Join(n.Set(Settings{Store: Location{Folder: folder}}), os.Remove(folder)), "")
		pass(2 * time.Second)
		wantError(t, os.Mkdir(folder, 0o700), "")
		pass(time.Minute)
		n.answer(opDelete, refused)
		wantError(t, errorOf(LibraryOf(n.Archive).Erase(t.Context(), testID)), "refused")
		pass(time.Minute)
		n.wantPauses(opList, 60, 64, 2, 60, 60)
	})
}

func TestSweepStartsJobsOnlyForUnsettledRecordings(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		stored, spooled, byID := copyIn(reconcile.Stored), copyIn(reconcile.Spooled), map[string]string{testID: "x"}
		for want, listings := range [][]reply{
			{having(stored), having(stored, copyIn(reconcile.Writing, anotherPart)), {Deleted: []string{testID}}, {Copies: []reconcile.Copy{spooled}, Foreign: byID}},
			{having(spooled), {Deleted: []string{testID}, Unreadable: byID}},
		} {
			for _, listed := range listings {
				n.answer(opList, listed)
				n.sweeps.reset()
				n.sweep(t.Context())
				n.wantRequests(opFind, want)
			}
		}
	})
}

func TestStoreComesAndGoesWithTheSettings(t *testing.T) {
	origins := &rememberedOrigins{all: make(map[string]bool)}
	withPeer(t, func(t *testing.T, n *solo) {
		n.run()
		equal(t, "stats", n.Stats(), Stats{})
		equal(t, "findings", examine(t, n.Archive), Findings{})
		equal(t, "reply", n.replyTo(task{Op: opSettle, ID: testID}), reply{})
		equal(t, "reply", n.replyTo(task{Op: opFind, ID: testID, Holder: otherHolder}), reply{})
		equal(t, "offers", n.exports.offersOf(copyIn(reconcile.Stored, onStage(bitstream.AV1)).Record), offers{Play: fileWebM})
		wantStatus(t, n.handlePeer(t.Context(), task{Op: opRead, ID: testID, Kind: catalog.Video}), http.StatusServiceUnavailable)
		wantError(t, n.Close(t.Context()), "")
		n.running.Wait()

		n.reopen()
		n.run()
		wantError(t, n.Set(Settings{Store: Location{S3: new(S3)}}), "want an endpoint")
		wantError(t, n.Ready(), "no store")
		n.cfg.Store.Folder = t.TempDir()
		wantError(t, errors.Join(n.Set(n.cfg.Settings), n.Ready()), "")
		n.wantRequests(opList, 1)
		equal(t, "origins", len(origins.All()), 2)
		r := n.part(testID)
		wantError(t, errors.Join(n.Set(n.cfg.Settings), n.Set(Settings{MaxAge: time.Second})), "")
		wantError(t, n.Ready(), "no store")
		r.close(true)
		pass(5 * time.Second)
		n.wantRequests(opList, 0)
		wantStatus(t, n.get(testID, fileInfo), http.StatusOK)
		wantError(t, n.Set(Settings{Store: Location{Folder: t.TempDir()}}), "")
		wantStatus(t, n.get(testID, fileInfo), http.StatusNotFound)
		n.wantVideos(1, 0)
	}, in(Location{}), func(cfg *Config) { cfg.Origins, cfg.Export = origins, new(slowExporter) })
}

func TestSpoolIsProbedEveryTwoSeconds(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		n.run()
		wantError(t, os.RemoveAll(n.cfg.Spool), "")
		pass(2*time.Second - 1)
		wantError(t, n.Ready(), "")
		pass(1)
		wantError(t, n.Ready(), "measure the disk")
		wantError(t, n.Check(t.Context()), "measure the disk")
	})
}
