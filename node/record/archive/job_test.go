package archive

import (
	"bytes"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"
)

func TestOneOfTwoWholePartsIsStored(t *testing.T) {
	withEachFolder(t, func(t *testing.T, c *cluster, a, b, third *node) {
		first := a.record(testID)
		pass(time.Second)
		second := b.record(testID)
		pass(time.Minute)
		first.close(true)
		pass(2 * time.Second)
		c.wantFiles(0, 2)
		second.close(true)
		pass(time.Second)

		c.wantFiles(1, 0)
		c.wantEvents(1, 0)
		video := third.wantVideo(testID, 62*time.Second)
		if !bytes.Equal(video, a.wantVideo(testID, 62*time.Second)) {
			t.Error("two nodes serve different files")
		}
		stored, _ := c.events()
		want := Entry{ID: testID, Room: "team/standup", JID: testRoom, State: Ready, Started: second.start.UTC(), Duration: 62 * time.Second, Bytes: int64(len(video)), Node: b.cfg.Self}
		if listed := third.listing(); !reflect.DeepEqual(stored[0], want) || len(listed.Recordings) != 1 || !reflect.DeepEqual(listed.Recordings[0], want) || listed.Absent != nil {
			t.Errorf("announced %+v and listed %+v, want %+v", stored[0], listed, want)
		}
		if stats := b.Stats(); stats != (Stats{Stored: 1, StoredBytes: uint64(len(video))}) {
			t.Errorf("stats %+v", stats)
		}
	})
}

func TestSurvivorStoresWithoutWaiting(t *testing.T) {
	withEachFolder(t, func(_ *testing.T, c *cluster, a, b, third *node) {
		dying, surviving := a.record(testID), b.record(testID)
		pass(20 * time.Second)
		dying.flush()
		a.kill()
		pass(20 * time.Second)
		surviving.close(true)
		pass(200 * time.Millisecond)
		c.wantFiles(1, 1)

		a.start()
		pass(time.Second)
		c.wantFiles(1, 0)
		c.wantEvents(1, 0)
		third.wantVideo(testID, 40*time.Second)
	})
}

func TestPartsAreJoined(t *testing.T) {
	withEachFolder(t, func(t *testing.T, c *cluster, a, b, third *node) {
		first := a.record(testID)
		pass(20 * time.Second)
		second := b.record(testID)
		pass(5 * time.Second)
		first.close(false)
		pass(10 * time.Minute)
		c.wantFiles(0, 2)
		if stats := a.Stats(); stats.Waiting != 1 || stats.OldestWaiting != 0 || b.Stats().Writing != 1 {
			t.Errorf("stats %+v while the recording goes on elsewhere", stats)
		}
		wantStatus(t, third.get(testID, fileWebM), http.StatusConflict)

		second.close(true)
		pass(time.Second)
		c.wantFiles(1, 0)
		c.wantEvents(1, 0)
		third.wantVideo(testID, 10*time.Minute+25*time.Second)
		if chapters := third.get(testID, fileChapters).Body.String(); !strings.Contains(chapters, "00:00:00.000 --> 00:10:25.") {
			t.Errorf("chapters %q", chapters)
		}
	})
}

func TestLatePartIsJoinedIntoTheStoredFile(t *testing.T) {
	withEachFolder(t, func(_ *testing.T, c *cluster, a, b, third *node) {
		early := a.record(testID)
		pass(20 * time.Second)
		early.flush()
		a.kill()
		pass(time.Minute)
		recordFor(30*time.Second, testID, b)
		pass(time.Hour)
		third.wantVideo(testID, 30*time.Second)

		a.start()
		pass(grace + 2*time.Second)
		c.wantFiles(1, 0)
		c.wantEvents(2, 0)
		third.wantVideo(testID, 50*time.Second)
	})
}

func TestLoneNodeRecoversFromACrash(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		a := c.add()
		r := a.record(testID)
		pass(20 * time.Second)
		r.flush()
		a.record("20000101T000020Z-000000000000") // has no video yet
		if err := r.part.Write([]byte("\x1f\x43\xb6\x75\x10"), []byte(`{"at":20,"ki`)); err != nil {
			t.Fatal(err)
		}
		a.kill()

		a.start()
		pass(0)
		a.wantVideo(testID, 20*time.Second)
		if lines := a.get(testID, fileTimeline).Body.String(); strings.Count(lines, "\n") != 2 || !strings.HasSuffix(lines, "}\n") {
			t.Errorf("timeline %q", lines)
		}
		// The room is restored, and its recording goes on.
		pass(5 * time.Second)
		recordFor(30*time.Second, testID, a)
		pass(time.Second)
		c.wantFiles(1, 0)
		c.wantEvents(1, 0)
		a.wantVideo(testID, 50*time.Second)
	})
}

func TestRecordingThatNobodyContinuesIsStored(t *testing.T) {
	inCluster(t, func(_ *testing.T, c *cluster) {
		r := c.add().record(testID)
		pass(time.Minute)
		r.close(false)
		pass(grace - time.Second)
		c.wantFiles(0, 1)
		pass(3 * time.Second)
		c.wantFiles(1, 0)
	})
}

func TestStoppingNodeStoresItsPart(t *testing.T) {
	withEachFolder(t, func(_ *testing.T, c *cluster, a, b, third *node) {
		first := a.record(testID)
		pass(20 * time.Second)
		second := b.record(testID)
		pass(5 * time.Second)
		first.close(false)
		a.shutDown()
		c.wantFiles(1, 1)
		c.wantEvents(0, 0)
		pass(25*time.Second - time.Since(second.start))
		second.close(true)
		pass(time.Second)
		c.wantEvents(1, 0)
		if a.cfg.Store != b.cfg.Store {
			third.wantVideo(testID, 25*time.Second)
			a.start()
			pass(grace + 2*time.Second)
		}
		c.wantFiles(1, 0)
		third.wantVideo(testID, 45*time.Second)
	})
}

func TestPartitionEndsWithOneFile(t *testing.T) {
	inCluster(t, func(_ *testing.T, c *cluster) {
		a, b := c.add(), c.add()
		a.update(func() { a.apart = true })
		recordFor(time.Minute, testID, a, b)
		pass(time.Minute)
		c.wantFiles(2, 0)
		a.update(func() { a.apart = false })
		pass(2 * sweepInterval)
		c.wantFiles(1, 0)
		a.wantVideo(testID, time.Minute)
	})
}

func TestSilentPeerDelaysStoringBriefly(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		a, b := c.add(), c.add()
		first, second := a.record(testID), b.record(testID)
		pass(time.Minute)
		a.update(func() { a.answers, b.answers = false, false })
		first.close(true)
		second.close(true)
		pass(10 * time.Second)
		c.wantFiles(2, 0)
		if absent := a.listing().Absent; len(absent) != 1 || absent[0] != (Absentee{b.cfg.Self, failed}) {
			t.Errorf("absent %v", absent)
		}
		a.update(func() { a.answers, b.answers = true, true })
		pass(sweepRetry + 2*sweepInterval)
		c.wantFiles(1, 0)
	})
}

func TestNodeWithoutStore(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		a, bare := c.add(), c.add(in(Location{}))
		recordFor(time.Minute, testID, a)
		pass(200 * time.Millisecond)
		c.wantFiles(1, 0)

		if _, err := bare.Create(testID, testRoom); err == nil || bare.Ready() == nil {
			t.Error("a node without a store records")
		}
		bare.wantVideo(testID, time.Minute)
		if listing := bare.listing(); len(listing.Recordings) != 1 || listing.Absent != nil {
			t.Errorf("listing %+v", listing)
		}
		if _, err := bare.Delete(t.Context(), testID); err != nil {
			t.Fatal(err)
		}
		c.wantFiles(0, 0)
		if entries, _ := os.ReadDir(bare.cfg.Spool); len(entries) > 0 {
			t.Errorf("a node without a store has written %v", entries)
		}
	})
}

func TestSpareIsStoredIfTheOtherStoreFails(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		a, b := c.add(), c.add()
		longer := a.record(testID)
		pass(time.Second)
		shorter := b.record(testID)
		pass(time.Minute)
		if err := os.Remove(a.cfg.Store.Folder); err != nil {
			t.Fatal(err)
		}
		if err := a.Check(t.Context()); err == nil || !strings.Contains(err.Error(), a.cfg.Store.Folder) {
			t.Errorf("check: %v", err)
		}
		longer.close(true)
		shorter.close(true)
		pass(15 * time.Second)
		if err := os.Mkdir(a.cfg.Store.Folder, 0o700); err != nil {
			t.Fatal(err)
		}
		c.wantFiles(1, 0)
		a.wantVideo(testID, time.Minute)
	})
}

func TestPartsThatCannotBeFetchedAreStoredAndJoinedThere(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		shared := in(Location{Folder: t.TempDir()})
		a, b := c.add(shared), c.add(shared)
		c.failsReads.Store(true)
		first := a.record(testID)
		pass(20 * time.Second)
		second := b.record(testID)
		first.close(false)
		pass(20 * time.Second)
		second.close(true)
		pass(2 * time.Minute)
		c.wantFiles(1, 0)
		c.wantEvents(1, 0)
		a.wantVideo(testID, 40*time.Second)
	})
}

func TestCrashBetweenStoreAndSpool(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		saved := filepath.Join(t.TempDir(), "spool")
		a := c.add(func(cfg *Config) {
			announce, spool := cfg.OnStored, cfg.Spool
			cfg.OnStored = func(e Entry) {
				announce(e)
				_ = os.CopyFS(saved, os.DirFS(spool)) // fails the second time
			}
		})
		recordFor(time.Minute, testID, a)
		pass(time.Second)
		a.kill()
		a.cfg.Spool = saved
		c.wantFiles(1, 1)
		a.start()
		pass(time.Second)
		c.wantFiles(1, 0)
		c.wantEvents(2, 0)
		a.wantVideo(testID, time.Minute)
	})
}

func TestNewCredentialsStoreWhatHasWaited(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		b, location := c.addBucket()
		b.set(func(w http.ResponseWriter, r *http.Request) bool {
			return !strings.Contains(r.Header.Get("Authorization"), "Credential=next/") && refuse(w, http.StatusForbidden, "InvalidAccessKeyId")
		})
		a := c.add(in(location))
		part := a.record(testID)
		pass(5 * time.Second)
		part.close(true)
		pass(time.Minute)
		next := *location.S3
		next.AccessKey = "next"
		if b.count(".webm") != 0 || a.Set(Settings{Store: Location{S3: &next}}) != nil {
			t.Fatal("the old key is accepted, or the new one refused")
		}
		if pass(time.Minute); b.count(".webm") != 1 || a.Stats().Waiting != 0 {
			t.Errorf("%d files, %+v", b.count(".webm"), a.Stats())
		}
	})
}
