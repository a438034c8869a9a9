//go:build long && linux && amd64

package durability_test

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

// timeout bounds every wait for something that must happen.
const timeout = 90 * time.Second

// The classes of violations.
const (
	lost     = "a confirmed write is lost"
	returned = "a withdrawn right has returned"
	refused  = "a refusal without a fault"
	stuck    = "no progress"
)

type finding struct{ episode, class, kind string }

func (f finding) String() string { return fmt.Sprintf("%s: %s (%s)", f.episode, f.class, f.kind) }

type violation struct {
	finding
	detail string
}

var (
	worlds atomic.Uint32
	tally  struct {
		sync.Mutex
		steps map[string]int
	}
)

// world is a cluster and its model. One goroutine uses it.
type world struct {
	t      *testing.T
	seed   uint64
	random *rand.Rand
	folder string
	nodes  []*node
	today  int // days after the machine's date
	serial int

	facts     []*fact
	confirmed versions
	entries   []entry
	writers   map[string]*node // see [node.claim]
	backup    *backup

	began      time.Time
	episode    string
	steps      []string
	violations []violation
}

// newWorld returns a cluster with a node for each program.
func newWorld(t *testing.T, seed uint64, programs ...string) *world {
	w := &world{t: t, seed: seed, folder: t.TempDir(), began: time.Now()}
	w.confirmed, w.writers = versions{}, map[string]*node{}
	testfile.Write(t, w.path("secret"), identity.NewSecret().Reveal())
	number := worlds.Add(1)
	for i, program := range programs {
		ip := fmt.Sprintf("127.%d.%d.%d", number/256, number%256, i+1)
		w.nodes = append(w.nodes, newNode(w, string(rune('A'+i)), ip, program))
	}
	return w
}

func (w *world) path(name string) string { return filepath.Join(w.folder, name) }

// play stops at the first check that finds violations.
func (w *world) play(episodes []episode) {
	defer func() {
		if r := recover(); r != nil && r != w {
			panic(r)
		}
	}()
	for i, e := range append([]episode{founding}, episodes...) {
		// Timing decides how many numbers an episode draws, which must not change the next one.
		w.random = rand.New(rand.NewPCG(w.seed, uint64(100*len(w.nodes)+i)))
		w.episode = e.name
		w.step("EPISODE "+e.name, "")
		e.play(w)
		w.settle()
	}
}

func (w *world) mustPass(episodes []episode) {
	defer func() {
		if !w.t.Failed() {
			return
		}
		w.t.Logf("the steps of -model.seed=%d -model.seeds=1:\n%s", w.seed, strings.Join(w.steps, "\n"))
		for _, n := range w.nodes {
			if *showLogs {
				w.t.Logf("the log of %s:\n%s", n.name, n.log())
			}
		}
	}()
	w.play(episodes)
	for _, v := range w.violations {
		w.t.Errorf("seed %d, %s: %s", w.seed, v.finding, v.detail)
	}
}

func (w *world) step(name, format string, args ...any) {
	detail := fmt.Sprintf(format, args...)
	w.steps = append(w.steps, fmt.Sprintf("%6.2f s  %s  %s", time.Since(w.began).Seconds(), name, detail))
	tally.Lock()
	defer tally.Unlock()
	tally.steps[name]++
}

func (w *world) violate(class, kind, format string, args ...any) {
	w.violations = append(w.violations, violation{finding{w.episode, class, kind}, fmt.Sprintf(format, args...)})
}

func (w *world) stopIfViolated() {
	if len(w.violations) > 0 {
		panic(w)
	}
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// within reports whether a condition comes true in time.
func within(limit time.Duration, condition func() bool) bool {
	for began := time.Now(); !condition(); time.Sleep(10*time.Millisecond + time.Since(began)/10) {
		if time.Since(began) > limit {
			return false
		}
	}
	return true
}

func (w *world) oneIn(n int) bool { return w.random.IntN(n) == 0 }

func pick[T any](w *world, from ...T) T { return from[w.random.IntN(len(from))] }

// unique returns a number that it has not returned before.
func (w *world) unique() int {
	w.serial++
	return w.serial
}

func (w *world) hasLastRelease() bool {
	return slices.ContainsFunc(w.nodes, func(n *node) bool { return n.program == lastRelease })
}
