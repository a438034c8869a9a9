package chaos

import (
	"cmp"
	"context"
	"encoding/json"
	"math/rand/v2"
	"slices"
	"sync"
	"time"
)

// fault is what happens to one node, after a pause since the previous fault ended.
type fault struct {
	pause, lasts time.Duration
	machine      int
	kind         int
	final        bool // the node does not come back
	atSequencer  bool // instead, the node that is the large room's sequencer, if any is
	restart      bool // instead, all nodes go down and start again
}

// faultKinds take a node out of service for a time, and report whether it has to be started again.
var faultKinds = []struct {
	name    string
	inflict func(w *world, m *machine, lasts time.Duration) (down bool)
}{
	{"drains", (*world).drain},
	{"stalls", func(w *world, m *machine, lasts time.Duration) bool {
		w.noteOutage(m)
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
			plan[random.IntN(len(plan))].restart = random.IntN(5) == 0
			return plan
		}
		plan = append(plan, f)
	}
}

func (w *world) inflict(plan []fault) {
	defer close(w.faultsOver)
	for _, f := range plan {
		time.Sleep(f.pause)
		if f.restart {
			orderly := f.kind%2 == 0
			w.logf("== all nodes are down for %v (orderly: %v)", f.lasts.Round(time.Millisecond), orderly)
			w.restart(orderly, f.lasts)
			w.logf("== over")
			continue
		}
		m, kind := w.machines[f.machine], faultKinds[f.kind]
		if f.atSequencer {
			m = cmp.Or(w.sequencer(), m)
		}
		w.logf("== %s %s for %v", m.name, kind.name, f.lasts.Round(time.Millisecond))
		if down := kind.inflict(w, m, f.lasts); down && !f.final {
			m.host.Open()
			w.boot(m)
		}
		w.logf("== over")
	}
}

// sequencer returns the machine whose node finds itself the sequencer of the large room, or nil.
func (w *world) sequencer() *machine {
	for _, m := range w.machines {
		if m.process == nil {
			continue
		}
		var cluster struct{ Self string }
		rooms, err := m.rooms()
		if err != nil || m.ask("cluster", &cluster) != nil {
			continue
		}
		for _, raw := range rooms {
			var room struct{ Name, Sequencer string }
			if json.Unmarshal(raw, &room) == nil && room.Name == mainRoom && room.Sequencer == cluster.Self {
				return m
			}
		}
	}
	return nil
}

// maxDrainTime allows for a client that is invited anew, and for old paths to close.
const maxDrainTime = 20 * time.Second

func (w *world) drain(m *machine, lasts time.Duration) (down bool) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if result := m.process.node.Drain(ctx); result.Seconds > maxDrainTime.Seconds() {
		w.errorf("%s is drained: %+v", m.name, result)
	}
	w.noteOutage(m) // for a client that joins in the last moment
	w.stop(m)
	time.Sleep(lasts)
	return true
}

func (w *world) crash(m *machine, cut func(), lasts time.Duration) (down bool) {
	back := time.Now().Add(lasts)
	w.noteOutage(m)
	m.process.dead.Store(true)
	cut()
	w.stop(m)
	time.Sleep(time.Until(back))
	return true
}

// restart takes all nodes down at once, by SIGTERM or by SIGKILL, and starts them again. No session outlives that.
func (w *world) restart(orderly bool, lasts time.Duration) {
	w.noteOutage(nil)
	var all sync.WaitGroup
	for _, m := range w.machines {
		all.Go(func() {
			if orderly {
				w.drain(m, lasts)
			} else {
				w.crash(m, m.host.Kill, lasts)
			}
		})
	}
	all.Wait()
	w.noteOutage(nil) // for a client that got in while the first nodes stopped
	for _, m := range w.machines {
		m.host.Open()
		w.boot(m)
	}
}

// outage is the moment at which a machine went out of service.
type outage struct {
	machine *machine // nil: all of them
	at      time.Time
}

func (w *world) noteOutage(m *machine) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.outages = append(w.outages, outage{m, time.Now()})
}

func (w *world) anyOutage(matches func(outage) bool) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.ContainsFunc(w.outages, matches)
}

// failedAround reports whether a node went out of service within d of a moment.
func (w *world) failedAround(at time.Time, d time.Duration) bool {
	return w.anyOutage(func(o outage) bool { return o.at.Sub(at).Abs() <= d })
}

// failedSince reports whether the node with a socket URL went out of service after a moment.
func (w *world) failedSince(socket string, since time.Time) bool {
	return w.anyOutage(func(o outage) bool { return o.machine != nil && o.machine.socket() == socket && !o.at.Before(since) })
}

func (w *world) outagesSince(since time.Time) (n int) {
	w.anyOutage(func(o outage) bool {
		if o.at.After(since) {
			n++
		}
		return false
	})
	return n
}

func (w *world) restartedSince(since time.Time) bool {
	return w.anyOutage(func(o outage) bool { return o.machine == nil && !o.at.Before(since) })
}
