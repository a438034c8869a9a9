package archive

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

func TestDeletedRecordingStaysDeleted(t *testing.T) {
	withEachFolder(t, func(t *testing.T, c *cluster, a, b, third *node) {
		spare := a.record(testID)
		pass(20 * time.Second)
		spare.flush()
		a.kill()
		recordFor(20*time.Second, testID, b)
		pass(time.Second)
		third.wantVideo(testID, 20*time.Second)

		deletion, err := third.Delete(t.Context(), testID)
		if err != nil || !deletion.Found || !slices.Equal(deletion.Absent, []Absentee{{a.cfg.Self, "dead"}}) {
			t.Fatal(deletion, err)
		}
		c.wantFiles(0, 1)
		wantStatus(t, third.get(testID, fileInfo), http.StatusNotFound)

		// Only what is on disk remembers, and the node with the spare is the first to be back.
		b.kill()
		third.kill()
		a.start()
		if pass(3 * time.Second); a.cfg.Store != b.cfg.Store {
			third.start()
		}
		pass(time.Minute)
		c.wantFiles(0, 0)
		c.wantEvents(1, 1)
		wantStatus(t, a.get(testID, fileWebM), http.StatusNotFound)
	})
}

func TestAbsentHolderDeletesWhenItIsBack(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		a, b := c.add(), c.add()
		if _, err := b.Delete(t.Context(), testID); !errors.Is(err, ErrNotFound) {
			t.Fatal(err)
		}
		recordFor(time.Minute, testID, a)
		pass(time.Second)
		a.kill()
		if deletion, err := b.Delete(t.Context(), testID); err != nil || deletion.Found || len(deletion.Absent) != 1 {
			t.Fatal(deletion, err)
		}
		a.start()
		if listed := b.listing().Recordings; len(listed) != 1 || listed[0].State != Deleting {
			t.Errorf("listed %+v", listed)
		}
		pass(time.Second)
		c.wantFiles(0, 0)
		if listed := b.listing().Recordings; listed != nil {
			t.Errorf("listed %+v", listed)
		}
		pass(time.Minute)
		c.wantEvents(1, 1)
	})
}

func ids(entries []Entry) (all []string) {
	for _, e := range entries {
		all = append(all, e.ID)
	}
	return all
}

func numberedID(i int) string { return fmt.Sprintf("20000101T000000Z-%012x", i) }

func TestLimits(t *testing.T) {
	for name, test := range map[string]struct {
		limit func(*Config)
		kept  int
	}{
		"none":                 {func(*Config) {}, 4},
		"age":                  {func(cfg *Config) { cfg.MaxAge = 150 * time.Minute }, 2},
		"size":                 {func(cfg *Config) { cfg.MaxBytes = 180_000 }, 3},
		"size below any video": {func(cfg *Config) { cfg.MaxBytes = 1 }, 1},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(t *testing.T, c *cluster) {
				folder := t.TempDir()
				foreign := []string{"holiday.webm", "2000/0a1b2c3d.webm", numberedID(0) + "/notes.txt", numberedID(0) + "/edited.webm", otherID}
				for _, name := range foreign {
					name = filepath.Join(folder, name)
					testfile.WriteAll(t, name, make([]byte, 200_000))
				}
				a := c.add(in(Location{Folder: folder}), test.limit)
				pass(7 * time.Second)
				b := c.add(in(Location{Folder: folder}), test.limit)
				var want []string
				for i := range 4 {
					recordFor(time.Minute, numberedID(i), a, b) // 40 KB
					want = slices.Insert(want, 0, numberedID(i))
					pass(time.Hour)
				}
				if got := ids(b.listing().Recordings); !slices.Equal(got, want[:test.kept]) {
					t.Errorf("kept %q, want %q", got, want[:test.kept])
				}
				c.wantEvents(4, 4-test.kept)
				for _, name := range foreign {
					if _, err := os.Stat(filepath.Join(folder, name)); err != nil {
						t.Error(err)
					}
				}
			})
		})
	}
}

func TestOldFragmentDoesNotDeleteTheRecording(t *testing.T) {
	inCluster(t, func(_ *testing.T, c *cluster) {
		limit := func(cfg *Config) { cfg.MaxAge = 15 * time.Minute }
		a, b := c.add(limit), c.add(limit)
		fragment, whole := a.record(testID), b.record(testID)
		pass(time.Minute)
		fragment.close(false)
		a.shutDown()
		pass(20*time.Minute - time.Since(whole.start))
		whole.close(true)
		pass(time.Second)
		a.start()
		pass(time.Minute)
		c.wantFiles(1, 0)
		a.wantVideo(testID, 20*time.Minute)
	})
}

// fillStore writes the stored format by hand.
func fillStore(t *testing.T, recordings int, write func(key string, content []byte) error) {
	t.Helper()
	for i := range recordings {
		r := catalog.Record{Version: 1, ID: numberedID(i), Tag: "5d1c09be", Room: testRoom, Node: "aaaaaaaaaa", Parts: []string{"5d1c09be"}, Generation: 1}
		record, err := json.Marshal(r)
		if err := errors.Join(err, write(r.ID+"/5d1c09be.webm", nil), write(r.ID+"/5d1c09be.json", record)); err != nil {
			t.Fatal(err)
		}
	}
}

func fillFolder(t *testing.T, recordings int) Location {
	t.Helper()
	folder := t.TempDir()
	fillStore(t, recordings, func(key string, content []byte) error {
		name := filepath.Join(folder, key)
		return errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, content, 0o600))
	})
	return Location{Folder: folder}
}

func TestListingOfASharedStoreIsNotTransferred(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		full := in(fillFolder(t, 300))
		a, _ := c.add(full), c.add(full)
		if listing := a.listing(); len(listing.Recordings) != 300 || listing.Absent != nil || c.transferred.Load() > 1000 {
			t.Errorf("%d recordings, absent %v, %d bytes transferred within one store", len(listing.Recordings), listing.Absent, c.transferred.Load())
		}
		if listing := c.add().listing(); len(listing.Recordings) != 300 || listing.Absent != nil {
			t.Errorf("%d recordings, absent %v", len(listing.Recordings), listing.Absent)
		}
	})
}
