package archive

import (
	"log/slog"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/data/expiry"
	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
	"github.com/atoll-mesh/atoll/node/record/archive/sharelink"
)

const wrongBy = 400 * 24 * time.Hour

// heldGuard returns a guard, and the offset of its wall clock.
func heldGuard(t *testing.T) (*expiry.Guard, *atomic.Int64) {
	folder, err := data.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = folder.Close() })
	skew := new(atomic.Int64)
	wall := func() time.Time { return time.Now().Add(time.Duration(skew.Load())) }
	return expiry.Open(expiry.Config{Folder: folder, Wall: wall, Log: slog.New(slog.DiscardHandler)}), skew
}

func TestLimitsWaitForTheGuard(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		guard, skew := heldGuard(t)
		a := c.add(func(cfg *Config) {
			cfg.Expiry = guard
			cfg.MaxAge = time.Hour
			cfg.MaxBytes = 1
		})
		wantKept := func(when string, want int) {
			pass(30 * time.Second)
			if got := len(a.listing().Recordings); got != want {
				t.Errorf("%s: %d recordings, want %d", when, got, want)
			}
		}
		recordFor(3*time.Second, numberedID(0), a)
		recordFor(3*time.Second, numberedID(1), a)
		wantKept("held", 2)
		skew.Store(int64(wrongBy))
		guard.Tick(false)
		wantKept("after a jump", 1)
		if _, err := guard.Accept(); err != nil {
			t.Fatal(err)
		}
		wantKept("accepted", 0)
	})
}

func TestSizeLimitDeletesWhatIsReallyOldest(t *testing.T) {
	inCluster(t, func(t *testing.T, _ *cluster) {
		guard, skew := heldGuard(t)
		var records []catalog.Record
		for i, offset := range []time.Duration{0, -wrongBy, 0, wrongBy, 0} {
			skew.Store(int64(offset))
			guard.Tick(false)
			pass(time.Hour)
			records = append(records, catalog.Record{ID: numberedID(i), Started: time.Now().Add(offset), Bytes: 1})
		}
		got := catalog.Limits{MaxBytes: 1}.Exceeded(guard, records)
		if !slices.Equal(got, []string{numberedID(0), numberedID(1), numberedID(2), numberedID(3)}) {
			t.Errorf("got %q", got)
		}
	})
}

func TestPassesFromTheFutureAreRefused(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		library := LibraryOf(c.add().Archive)
		for _, test := range []struct {
			left          time.Duration
			isPass, opens bool
		}{
			{wrongBy, false, true}, // the lifetime of links may have been that long
			{sharelink.MaxPassLifetime, true, true},
			{sharelink.MaxPassLifetime + time.Hour, true, false},
		} {
			link := library.Sign(sharelink.Grant{ID: otherID, Expires: time.Now().Add(test.left), IsPass: test.isPass})
			if _, err := library.Verify(time.Now(), link.Token); (err == nil) != test.opens {
				t.Errorf("%+v: %v", test, err)
			}
		}
	})
}
