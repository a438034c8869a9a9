package archive

import (
	"context"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/record/archive/reconcile"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

func TestDeletionIsRepeatedUntilEveryHolderConfirms(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		n.run()
		n.answer(opFind, having(copyIn(reconcile.Stored)))
		n.answer(opDelete, refused)
		wantError(t, errorOf(n.Delete(t.Context(), testID)), "at bbbbbbbbbb: refused$")
		n.update(func() {
			equal(t, "task", n.last, task{Op: opDelete, From: selfName, ID: testID, Own: true, Recall: true})
		})
		pass(20 * time.Minute)
		equal(t, "unfinished", examine(t, n.Archive).Deleting, map[string]string{testID: ErrUnfinished.Error() + ": at bbbbbbbbbb: refused"})
		n.answer(opDelete, reply{})
		pass(20 * time.Minute)
		n.wantPauses(opDelete, slices.Concat([]float64{11, 1, 2, 4, 8, 16}, slices.Repeat([]float64{30}, 35), []float64{600})...)
	}, in(Location{}))
}

func TestDeletionGoesOnTenSecondsAfterAStart(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		n.answer(opFind, having(copyIn(reconcile.Stored)))
		n.answer(opDelete, unanswered)
		wantDuration(t, 11*time.Second, func() { wantError(t, errorOf(n.Delete(within(t, time.Second), testID)), "at bbbbbbbbbb: no answer$") })
		equal(t, "stats", n.Stats(), Stats{Deleting: 1, Failures: 1})
		equal(t, "listed", ids(n.listing().Recordings), []string{testID})
		equal(t, "copies of another recording", n.replyTo(task{Op: opFind, ID: otherID}).Copies, nil)
		n.keep(copyIn(reconcile.Stored, func(c *reconcile.Copy) { c.ID = otherID }))
		wantError(t, n.spool.NoteDeletion(otherID, []byte("torn")), "")
		n.crash()
		n.reopen()
		n.answer(opDelete, reply{})
		pass(10*time.Second - 1)
		n.deletions.retry(t.Context())
		equal(t, "stats before it is due", n.Stats(), Stats{})
		pass(1)
		n.deletions.retry(within(t, 0))
		n.deletions.retry(t.Context())
		equal(t, "stats afterwards", n.Stats(), Stats{Deleted: 1})
		n.wantRequests(opDelete, 2)
		n.wantVideos(0, 0)
	})
}

func TestOnlyTheFirstDeletionIsAudited(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		ada := audit.Party{Kind: audit.User, ID: "ada"}
		n.answer(opFind, having(copyIn(reconcile.Stored)))
		for range 2 {
			wantError(t, errorOf(n.Delete(audit.WithActor(t.Context(), ada), testID)), "")
		}
		n.answer(opFind, reply{})
		wantError(t, errorOf(LibraryOf(n.Archive).Erase(t.Context(), otherID)), "")
		equal(t, "open deletions", n.spool.Deletions(), nil)
		n.peer.State = member.Dead
		wantError(t, errorOf(n.Delete(t.Context(), numberedID(0))), "")
		equal(t, "trail", n.trail, []audit.Entry{
			{Actor: ada, Action: audit.DeleteRecording, Target: audit.Party{Kind: audit.Recording, ID: testID}, Room: testRoom},
			{Actor: audit.BySystem, Action: audit.ExpireRecording, Target: audit.Party{Kind: audit.Recording, ID: otherID}},
			{Actor: audit.BySystem, Action: audit.ExpireRecording, Target: audit.Party{Kind: audit.Recording, ID: numberedID(0)}},
		})
		equal(t, "stats", n.Stats(), Stats{Deleted: 1})
	})
}

func TestDeletionsAreBounded(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		for i := range 16383 {
			n.deletions.open[strconv.Itoa(i)] = nil
		}
		n.answer(opDelete, refused)
		for range 2 {
			wantError(t, errorOf(LibraryOf(n.Archive).Erase(t.Context(), testID)), "refused")
			wantError(t, errorOf(LibraryOf(n.Archive).Erase(t.Context(), otherID)), "16384 other recordings")
		}
		removed := reply{Removed: true, Copies: []reconcile.Copy{copyIn(reconcile.Stored)}}
		for i := range 1025 {
			n.deletions.remember(numberedID(i), reply{Removed: true})
		}
		n.deletions.remember(numberedID(9), removed)
		n.deletions.remember(numberedID(9), reply{Removed: true})
		for i, want := range map[int]reply{1: {}, 2: {Removed: true}, 9: removed} {
			equal(t, "recalled", n.replyTo(task{Op: opDelete, ID: numberedID(i), Recall: true}), want)
			equal(t, "not recalled", n.replyTo(task{Op: opDelete, ID: numberedID(i)}), reply{})
		}
	}, in(Location{}))
}

func TestPurgeTakesOnlyWhatIsKnownToBeTheClusters(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		n.keep(copyIn(reconcile.Stored, anotherCluster))
		equal(t, "reply", n.replyTo(task{Op: opDelete, ID: testID}), reply{})
		for _, own := range []bool{true, false} {
			wantError(t, errorOf(n.deletions.purge(t.Context(), testID, own)), "does not know its origin 0123456789ab@example.org")
		}
		n.wantVideos(1, 0)
		r := n.part(testID)
		equal(t, "foreign with a part in the spool", n.listing().Recordings[0].Foreign, "")
		r.close(true)
		n.wantVideos(0, 0)

		testfile.WriteAll(t, filepath.Join(n.cfg.Store.Folder, otherID, testTag+".webm"), "of an interrupted upload")
		r = n.part(otherID)
		equal(t, "removed", n.replyTo(task{Op: opDelete, ID: otherID}).Removed, true)
		n.wantVideos(0, 1)
		wantError(t, errorOf(os.Stat(filepath.Join(n.cfg.Store.Folder, ".deleted", otherID))), "")
		n.answer(opFind, reply{Withheld: []string{otherID}})
		r.close(true)
		n.wantVideos(0, 0)
		n.wantRequests(opDelete, 1)
	})
}

func TestFilesGoEvenIfTheTombstonesHaveToWait(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		n.keep(copyIn(reconcile.Stored))
		obstacles := []string{filepath.Join(n.cfg.Store.Folder, ".deleted"), filepath.Join(n.cfg.Spool, testID+".deleted")}
		testfile.Write(t, obstacles[0], "")
		wantError(t, os.Mkdir(obstacles[1], 0o700), "")
		wantError(t, errorOf(n.Delete(t.Context(), testID)), "")
		equal(t, "listing", n.listing(), Listing{})
		for _, name := range obstacles {
			equal(t, "stats", n.Stats(), Stats{Deleted: 1, Deleting: 1})
			wantError(t, os.Remove(name), "")
			pass(11 * time.Second)
			n.deletions.retry(t.Context())
		}
		equal(t, "stats", n.Stats(), Stats{Deleted: 1})
		wantError(t, errorOf(os.Stat(filepath.Join(obstacles[0], testID))), "")
	})
}

func TestStoreThatFailsIsNotTakenForAnEmptyOne(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		b := n.useBucket(refusing(http.StatusServiceUnavailable, "SlowDown", func(r *http.Request) bool { return strings.HasSuffix(r.URL.Path, ".json") }))
		b.objects["atoll/"+testID+"/5d1c09be.json"], b.objects["atoll/"+testID+"/5d1c09be.webm"] = nil, nil
		wantError(t, errorOf(n.holdings(t.Context(), task{ID: testID})), "SlowDown")
		wantError(t, errorOf(n.deletions.purge(t.Context(), testID, false)), "SlowDown")
		b.set(hanging(http.MethodGet))
		for _, want := range []time.Duration{10 * time.Second, 70 * time.Second} {
			pass(11 * time.Second)
			wantDuration(t, want, func() { n.deletions.retry(t.Context()) })
		}
		equal(t, "stats", n.Stats(), Stats{Deleting: 1, Failures: 2})
	})
}

func TestPurgeWaitsFiveSecondsForAStepAndBarsTheNext(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		n.jobs[testID] = new(job)
		step := func() {
			wantError(t, n.deletions.unlessDeleted(t.Context(), testID, n.uploads, func(context.Context) error {
				time.Sleep(time.Minute)
				return nil
			}), "was deleted")
		}
		n.running.Go(step)
		pass(0)
		for _, want := range []time.Duration{5 * time.Second, 0} {
			wantDuration(t, want, func() { n.replyTo(task{Op: opDelete, ID: testID}) })
			wantDuration(t, 0, step)
		}
	})
}

func TestHolderThatHasConfirmedMayLeave(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		obstacle := filepath.Join(n.cfg.Store.Folder, testID, testTag+".vtt", "inside")
		testfile.WriteAll(t, obstacle, "")
		n.answer(opFind, having(copyIn(reconcile.Stored)))
		for range 2 {
			n.keep(copyIn(reconcile.Stored))
			n.deletions.applyLimits(t.Context())
		}
		equal(t, "stats", n.Stats(), Stats{Deleting: 1, Failures: 1})
		wantError(t, os.Remove(obstacle), "")
		n.peer.State = member.Left
		pass(11 * time.Second)
		n.deletions.retry(t.Context())
		equal(t, "stats", n.Stats(), Stats{Deleted: 1, Failures: 1})
	}, func(cfg *Config) { cfg.MaxAge = time.Second })
}

func TestRecordingOutlivesItsAgeByATenth(t *testing.T) {
	for age, want := range map[time.Duration]time.Duration{0: 10 * time.Minute, time.Second: time.Second, 2 * time.Hour: 10 * time.Minute} {
		equal(t, "the interval for "+age.String(), Settings{MaxAge: age}.limitsInterval(), want)
	}
	withPeer(t, func(_ *testing.T, n *solo) {
		n.keep(copyIn(reconcile.Stored))
		n.run()
		pass(14*time.Second - 1)
		n.wantVideos(1, 0)
		pass(1)
		n.wantVideos(0, 0)
	}, func(cfg *Config) { cfg.MaxAge = 70 * time.Second })
}

func TestSizeLimitCountsOwnRecordingsAsSoonAsOneIsStored(t *testing.T) {
	withPeer(t, func(_ *testing.T, n *solo) {
		n.keep(copyIn(reconcile.Stored))
		n.keep(copyIn(reconcile.Stored, anotherCluster, func(c *reconcile.Copy) { c.ID = otherID }))
		n.run()
		n.wantRequests(opDelete, 0)
		n.part(numberedID(0)).close(true)
		n.wantRequests(opDelete, 1)
		n.wantVideos(2, 0)
	}, func(cfg *Config) { cfg.MaxBytes = 1 })
}

func TestLimitThatIsLiftedMeanwhileDeletesNothing(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		n.keep(copyIn(reconcile.Stored))
		n.answer(opFind, unanswered)
		n.run()
		wantError(t, n.Set(Settings{Store: n.cfg.Store}), "")
		pass(5 * time.Second)
		n.wantVideos(1, 0)
	}, func(cfg *Config) { cfg.MaxAge = time.Second })
}
