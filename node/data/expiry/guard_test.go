package expiry

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/data/expiry/trusted"
)

const year = 365 * 24 * time.Hour

// afterAYear runs a test when a node has been off for a year since stamp. No guard is closed, as in a crash.
func afterAYear(t *testing.T, test func(t *testing.T, start func() *Guard, stamp time.Time)) {
	synctest.Test(t, func(t *testing.T) {
		folder, err := data.Open(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = folder.Close() }()
		start := func() *Guard {
			g := Open(Config{Folder: folder, OnRefusal: func(error) {}, Log: slog.New(slog.DiscardHandler)})
			g.Tick(false)
			return g
		}
		start()
		stamp := time.Now()
		time.Sleep(year)
		test(t, start, stamp)
	})
}

func TestProbationCountsAcrossRestartsButNotWhileHeld(t *testing.T) {
	afterAYear(t, func(t *testing.T, start func() *Guard, stamp time.Time) {
		for i, isHeld := range []bool{false, true, false} {
			g := start()
			if g.IsOlder(stamp, year/2) || g.Status().Doubt == "" || g.Now().After(stamp.Add(year/2)) {
				t.Errorf("start %d believes the clock", i)
			}
			g.Tick(isHeld)
			time.Sleep(trusted.Probation / 2)
			g.Tick(isHeld)
		}
		g := start()
		if !g.IsOlder(stamp, year) || g.Status().Doubt != "" || !g.Now().Equal(time.Now()) {
			t.Errorf("after the probation: %+v", g.Status())
		}
		g.Tick(true)
		if g.IsOlder(stamp, 0) || !g.Now().IsZero() {
			t.Error("something is old while the guard is held")
		}
	})
}

func TestDamagedFileIsNoMemory(t *testing.T) {
	for _, size := range []int64{0, 4095, 4097} {
		afterAYear(t, func(t *testing.T, start func() *Guard, stamp time.Time) {
			g := start()
			_, err := g.Accept()
			if err := errors.Join(err, os.Truncate(filepath.Join(g.cfg.Folder.Path(), fileName), size)); err != nil {
				t.Fatal(err)
			}
			g = start()
			if g.Status().Doubt != "" || g.IsOlder(stamp, time.Hour) || g.Status().Doubt == "" {
				t.Errorf("%d bytes: want a warning once something waits, got %+v", size, g.Status())
			}
			if accepted, err := g.Accept(); !accepted || err != nil || !start().IsOlder(stamp, time.Hour) {
				t.Errorf("%d bytes: accepted: %v, %v", size, accepted, err)
			}
		})
	}
}

func TestPeerWithoutAReportRefusesButConfirmsNothing(t *testing.T) {
	afterAYear(t, func(t *testing.T, start func() *Guard, stamp time.Time) {
		g := start()
		g.Compare(member.Response{Clock: stamp.UnixMilli(), Received: time.Now()})
		if _, err := g.Accept(); !errors.Is(err, ErrRefused) || !g.IsHeld() {
			t.Errorf("with another time: %v", err)
		}
		g.Compare(member.Response{Clock: time.Now().UnixMilli(), Received: time.Now()})
		if g.IsHeld() || g.IsOlder(stamp, time.Hour) {
			t.Errorf("with the same time: %+v", g.Status())
		}
	})
}

func TestRefusalOutlastsABriefSilence(t *testing.T) {
	afterAYear(t, func(t *testing.T, start func() *Guard, stamp time.Time) {
		g := start()
		g.Compare(member.Response{Clock: stamp.UnixMilli(), Received: time.Now()})
		for _, want := range []bool{true, false} {
			time.Sleep(refusalTimeout / 2)
			g.Compare()
			if g.IsHeld() != want {
				t.Errorf("held: %t", !want)
			}
		}
	})
}
