//go:build long && linux && amd64

package durability_test

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"reflect"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/atoll-mesh/atoll/tools/release"
)

const lastRelease = "../../../" + release.Program

var (
	program   = flag.String("model.program", "../../../bin/atoll", "the program under test")
	firstSeed = flag.Uint64("model.seed", rotationSeed(), "the first seed")
	seeds     = flag.Uint64("model.seeds", 20, "the number of seeds")
	parallel  = flag.Int("model.parallel", 6*runtime.NumCPU(), "the number of seeds that run at once")
	only      = flag.String("model.episode", "", "play only the episodes whose name has this text")
	showLogs  = flag.Bool("model.log", false, "print the nodes' logs after a failure")
)

// rotationSeed returns the fresh seed of make long, or 1.
func rotationSeed() uint64 {
	seed, err := strconv.ParseUint(os.Getenv("ATOLL_CLUSTER_SEED"), 10, 64)
	if err != nil {
		return 1
	}
	return seed
}

func TestMain(m *testing.M) {
	if os.Getenv("TEST_ISOLATED") != "" {
		os.Exit(m.Run())
	}
	if err := runIsolated(); err != nil {
		_, _ = fmt.Fprintln(os.Stderr, "run the tests in namespaces:", err)
		os.Exit(1)
	}
}

func runIsolated() error {
	folder, err := os.MkdirTemp("", "durability")
	if err != nil {
		return err
	}
	runtime.LockOSThread() // for Pdeathsig
	const prepare = `ip link set lo up && mount -t tmpfs tmpfs "$TMPDIR" && exec "$@"`
	c := exec.Command("sh", append([]string{"-c", prepare, "sh"}, os.Args...)...)
	c.Env = append(os.Environ(), "TEST_ISOLATED=1", "TMPDIR="+folder)
	c.Stdout, c.Stderr = os.Stdout, os.Stderr
	const namespaces = syscall.CLONE_NEWNET | syscall.CLONE_NEWNS
	c.SysProcAttr = &syscall.SysProcAttr{Unshareflags: namespaces, Pdeathsig: syscall.SIGKILL}
	return errors.Join(c.Run(), os.Remove(folder))
}

func TestModel(t *testing.T) {
	eachSeed(t, *firstSeed, *seeds, func(t *testing.T, seed uint64) {
		t.Run("one", func(t *testing.T) { newWorld(t, seed, *program).mustPass(draw(seed, 1)) })
		t.Run("three", func(t *testing.T) { newWorld(t, seed, *program, *program, *program).mustPass(draw(seed, 3)) })
	})
}

// draw returns the episodes of a seed.
func draw(seed, nodes uint64) []episode {
	all := []episode{
		crash, powerCut, damagedTable, damagedTable, damagedFile, fullDisk, wrongClock, longAbsence, restore,
	}
	if nodes > 1 {
		all = append(all, absence, replacement, damagedOnlyCopy)
	}
	all = slices.DeleteFunc(all, func(e episode) bool { return !strings.Contains(e.name, *only) })
	random := rand.New(rand.NewPCG(seed, nodes))
	random.Shuffle(len(all), reflect.Swapper(all))
	return all[:min(3, len(all))]
}

func TestModelFindsKnownFaults(t *testing.T) {
	var found sync.Map
	eachSeed(t, 1, 30, func(t *testing.T, seed uint64) {
		w := newWorld(t, seed, "../../../bin/atoll-8234c7bc")
		w.play(draw(seed, 1))
		for _, v := range w.violations {
			found.LoadOrStore(v.finding, seed)
		}
	})
	for _, want := range []finding{
		{damagedTable.name, lost, room},
		{damagedTable.name, returned, recordingLink},
		{wrongClock.name, lost, recording},
		{wrongClock.name, lost, auditEntry},
		{fullDisk.name, returned, hostLink},
	} {
		if seed, ok := found.Load(want); ok {
			t.Logf("seed %d finds %s", seed, want)
		} else {
			t.Errorf("no seed finds %s", want)
		}
	}
}

func TestDataAcrossReleases(t *testing.T) {
	eachSeed(t, *firstSeed, min(*seeds, 6), func(t *testing.T, seed uint64) {
		programs := []string{*program, *program, *program}
		programs[seed%3] = lastRelease
		newWorld(t, seed, programs...).mustPass([]episode{
			absence, crash, replacement, longAbsence, absence,
			restartWith(lastRelease), restartWith(*program), restoreWith(lastRelease), restoreWith(*program),
		})
	})
}

// eachSeed runs seeds side by side, because they mostly wait. It prints how often each step has happened.
func eachSeed(t *testing.T, first, count uint64, test func(*testing.T, uint64)) {
	tally.steps = map[string]int{}
	var running sync.WaitGroup
	slots := make(chan struct{}, *parallel)
	for seed := first; seed < first+count; seed++ {
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) { test(t, seed) })
		})
	}
	running.Wait()
	for _, step := range slices.Sorted(maps.Keys(tally.steps)) {
		t.Logf("%6d %s", tally.steps[step], step)
	}
}
