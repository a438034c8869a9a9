package archive

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/testfile"
)

func TestDamagedDateDeletesNoRecording(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		store := Location{Folder: t.TempDir()}
		a := c.add(in(store), func(cfg *Config) { cfg.MaxAge = time.Hour })
		recordFor(time.Second, testID, a)
		pass(time.Minute)
		a.shutDown()
		name := files(t, ".json", store.Folder)[0]
		record, err := os.ReadFile(name)
		wantError(t, err, "")
		testfile.Write(t, name, strings.ReplaceAll(string(record), `"2000-`, `"1990-`))
		a.start()
		pass(time.Minute)
		c.wantFiles(1, 0)
		equal(t, "unreadable", a.Stats().Unreadable, 1)
	})
}

func TestOnlyDeletionsBeforeTheMaxAgeAreEvictions(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		a := c.add(in(Location{Folder: t.TempDir()}), func(cfg *Config) { cfg.MaxAge, cfg.MaxBytes = 2*time.Minute, 1 })
		for i := range 2 {
			recordFor(time.Second, numberedID(i), a)
			pass(30 * time.Second)
		}
		equal(t, "the store has a size", a.Stats().StoreBytes > 0, true)
		pass(3 * time.Minute)
		s := a.Stats()
		equal(t, "deleted, evicted, bytes", []uint64{s.Deleted, s.Evicted, uint64(s.StoreBytes)}, []uint64{2, 1, 0})
	})
}
