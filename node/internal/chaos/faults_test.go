package chaos

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"
)

// fault is what happens to one node, after a pause since the previous fault ended.
type fault struct {
	pause, lasts time.Duration
	machine      int
	kind         int
	final        bool // the node does not come back
}

// faultKinds take a node out of service for a time, and report whether it has to be started again.
var faultKinds = []struct {
	name    string
	inflict func(w *world, m *machine, lasts time.Duration) (down bool)
}{
	{"drains", (*world).drain},
	{"stalls", func(w *world, m *machine, lasts time.Duration) bool {
		w.noteFailure()
		m.host.Stall()
		time.Sleep(lasts)
		m.host.Wake()
		return false
	}},
	{"is killed", func(w *world, m *machine, lasts time.Duration) bool { return w.crash(m, m.host.Kill, lasts) }},
	{"loses power", func(w *world, m *machine, lasts time.Duration) bool { return w.crash(m, m.host.Close, lasts) }},
}

// planFaults draws the faults of one storm. The pauses let a node join the cluster before the next one fails.
func planFaults(random *rand.Rand) (plan []fault) {
	between := func(from, to time.Duration) time.Duration { return from + time.Duration(random.Int64N(int64(to-from))) }
	for left := stormTime; ; {
		f := fault{
			pause: between(4*time.Second, 8*time.Second), lasts: between(500*time.Millisecond, 8*time.Second),
			machine: random.IntN(nodeCount), kind: random.IntN(len(faultKinds)),
		}
		if left -= f.pause + f.lasts; left < 0 {
			plan[len(plan)-1].final = random.IntN(3) == 0
			return plan
		}
		plan = append(plan, f)
	}
}

func (w *world) inflict(plan []fault) {
	defer close(w.faultsOver)
	for _, f := range plan {
		time.Sleep(f.pause)
		m, kind := w.machines[f.machine], faultKinds[f.kind]
		w.logf("== %s %s for %v", m.name, kind.name, f.lasts.Round(time.Millisecond))
		if down := kind.inflict(w, m, f.lasts); down && !f.final {
			m.host.Open()
			w.boot(m)
		}
		w.logf("== over")
	}
}

// maxDrainTime allows for a client that is invited anew, and for old paths to close.
const maxDrainTime = 20 * time.Second

func (w *world) drain(m *machine, lasts time.Duration) (down bool) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if result := m.process.node.Drain(ctx); result.Seconds > maxDrainTime.Seconds() {
		w.errorf("%s is drained: %+v", m.name, result)
	}
	w.noteFailure() // for a client that joins in the last moment
	w.stop(m)
	time.Sleep(lasts)
	return true
}

func (w *world) crash(m *machine, cut func(), lasts time.Duration) (down bool) {
	back := time.Now().Add(lasts)
	w.noteFailure()
	m.process.dead.Store(true)
	cut()
	w.stop(m)
	time.Sleep(time.Until(back))
	return true
}

func (w *world) noteFailure() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.failures = append(w.failures, time.Now())
}

// failedAround reports whether a node went out of service within d of a moment.
func (w *world) failedAround(at time.Time, d time.Duration) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.ContainsFunc(w.failures, func(failure time.Time) bool { return failure.Sub(at).Abs() <= d })
}
