package chaos

import (
	"flag"
	"math/rand/v2"
	"runtime"
	"runtime/debug"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/tools/tier"
)

var (
	seedFlag  = flag.Uint64("chaos.seed", 0, "the first seed; the only one without -chaos.seeds")
	seedsFlag = flag.Uint64("chaos.seeds", 0, "how many seeds to play")
	traceFlag = flag.Bool("chaos.trace", false, "log XMPP and bridge messages too")
)

const (
	stormTime = 40 * time.Second
	calmTime  = 15 * time.Second
	// ghostTime is how long others may list a participant who vanished: its session's 60 s, and the time to notice.
	ghostTime = 90 * time.Second
)

func TestChaos(t *testing.T) {
	tier.Sim(t)
	playSeeds(t, seeds(4, 100), func(t *testing.T, seed uint64) excuses {
		return inWorld(t, seed, func(w *world) { play(w, seed) })
	})
}

// In this storm a node wakes from a stall and appoints a stand-in, as the others have done meanwhile.
func TestStalledNodeAppointsASecondStandIn(t *testing.T) {
	tier.Sim(t)
	inWorld(t, 52, func(w *world) { play(w, 52) })
}

// inWorld runs f on a new cluster of three nodes, in virtual time. The nodes have further flags.
func inWorld(t *testing.T, seed uint64, f func(*world), flags ...string) excuses {
	t.Helper()
	return inCluster(t, seed, topology{nodeCount, 10 * time.Millisecond, 128 * time.Millisecond}, f, flags...)
}

func inCluster(t *testing.T, seed uint64, cluster topology, f func(*world), flags ...string) excuses {
	t.Helper()
	// Virtual time runs one instant after the other: a second processor only adds wake-ups.
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	defer debug.SetGCPercent(debug.SetGCPercent(400))
	cryptotest.SetGlobalRandom(t, seed) // for the ids of sessions and endpoints
	used := excuses{}
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, seed, cluster, flags)
		w.excuses = used
		defer w.close()
		f(w)
	})
	used.check(t, 1)
	return used
}

func hasSeedFlags() bool { return *seedFlag != 0 || *seedsFlag != 0 }

// seeds returns those that the flags name, or else some fixed ones. The long tier has twice as many, and random ones too.
func seeds(fixed, random uint64) (all []uint64) {
	add := func(first, n uint64) {
		for k := range n {
			all = append(all, first+k)
		}
	}
	if hasSeedFlags() {
		add(max(*seedFlag, 1), max(*seedsFlag, 1))
		return all
	}
	if testing.Short() { // the race detector needs minutes for a seed
		return []uint64{1}
	}
	add(1, tier.Pick(fixed, 2*fixed))
	add(uint64(rand.Uint32()), tier.Pick(0, random))
	return all
}

func play(w *world, seed uint64) {
	for range 4 {
		w.join()
	}
	time.Sleep(3 * time.Second)
	w.noteFounders(seed%2 == 0)

	end := time.Now().Add(stormTime)
	faults := planFaults(rand.New(rand.NewPCG(seed, 1)))
	w.running.Go(func() { w.inflict(faults) })
	for time.Now().Before(end) {
		w.act()
		time.Sleep(time.Duration(w.random.ExpFloat64() * float64(meanActionGap)))
	}
	<-w.faultsOver

	time.Sleep(calmTime)
	w.check()
	if until := w.ghostsUntil(); time.Now().Before(until) && !w.T.Failed() {
		time.Sleep(time.Until(until))
		w.check()
	}
	w.checkEmpty()
	w.checkGoodbyesAreSeen()
}
