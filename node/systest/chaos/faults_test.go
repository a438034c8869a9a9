package chaos

import (
	"cmp"
	"context"
	"encoding/json"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/standby"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/testcluster"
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
		m.Host.Stall()
		time.Sleep(lasts)
		m.Host.Wake()
		return false
	}},
	{"is killed", func(w *world, m *machine, lasts time.Duration) bool { return w.crash(m, m.Host.Kill, lasts) }},
	{"loses power", func(w *world, m *machine, lasts time.Duration) bool { return w.crash(m, m.Host.Close, lasts) }},
}

// planFaults draws the faults of one storm. The pauses let a node join the cluster before the next one fails.
func planFaults(random *rand.Rand) (plan []fault) {
	for left := stormTime; ; {
		f := fault{
			pause: between(random, 4*time.Second, 8*time.Second), lasts: between(random, 500*time.Millisecond, 8*time.Second),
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
		m := w.Machines[f.machine]
		if f.atSequencer {
			m = cmp.Or(w.sequencer(), m)
		}
		w.fail(m, f)
	}
}

func (w *world) fail(m *machine, f fault) {
	kind := faultKinds[f.kind]
	w.logf("== %s %s for %v", m.Name, kind.name, f.lasts.Round(time.Millisecond))
	if down := kind.inflict(w, m, f.lasts); down && !f.final {
		w.boot(m)
	}
	w.logf("== over")
}

// blackout takes a node's power, and the network of the members who use it. The node stays down for another lag.
// Without one it is back first, and the standbys then drop its outdated records.
func (w *world) blackout(m *machine, lasts, lag time.Duration) {
	w.logf("== %s and its clients are offline for %v", m.Name, lasts.Round(time.Millisecond))
	for _, c := range w.clients {
		if c.machine.Load() == m {
			c.host.Stall()
			time.AfterFunc(lasts, c.host.Wake)
			if s := c.current(); s != nil && (lasts > time.Minute-resumeTimeout || lag == 0 && lasts > standby.RefreshInterval-standbyDelay) {
				s.expires.Store(true)
			}
		}
	}
	w.crash(m, m.Host.Close, lasts+lag)
	w.logf("== over")
}

// sequencer returns the machine whose node finds itself the sequencer of the large room, or nil.
func (w *world) sequencer() *machine {
	for _, m := range w.Machines {
		if !m.Running() {
			continue
		}
		var cluster struct{ Self string }
		rooms, err := roomsAt(m)
		if err != nil || ask(m, "cluster", &cluster) != nil {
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
	if result := m.Node.Drain(ctx); result.Seconds > maxDrainTime.Seconds() {
		w.errorf("%s is drained: %+v", m.Name, result)
	}
	w.noteOutage(m) // for a client that joins in the last moment
	m.Stop()
	time.Sleep(lasts)
	return true
}

func (w *world) crash(m *machine, cut func(), lasts time.Duration) (down bool) {
	back := time.Now().Add(lasts)
	w.noteOutage(m)
	m.Cut(cut)
	m.Stop()
	time.Sleep(time.Until(back))
	return true
}

// restart takes all nodes down at once, by SIGTERM or by SIGKILL, and starts them again. No session outlives that.
func (w *world) restart(orderly bool, lasts time.Duration) {
	w.noteOutage(nil)
	testcluster.Together(w.Machines, func(m *machine) {
		if orderly {
			w.drain(m, lasts)
		} else {
			w.crash(m, m.Host.Kill, lasts)
		}
	})
	w.noteOutage(nil) // for a client that got in while the first nodes stopped
	for _, m := range w.Machines {
		w.boot(m)
	}
}

// partition cuts the links between some nodes and all others. Clients still reach every node.
func (w *world) partition(side ...*machine) {
	var one, other []simnet.Site
	names := ""
	for _, m := range w.Machines {
		if slices.Contains(side, m) {
			one, names = append(one, m.Host), names+m.Name
		} else {
			other = append(other, m.Host)
		}
	}
	w.logf("== %s cut off", names)
	w.Network.Partition(one, other)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.split = true
}

func (w *world) heal() {
	w.logf("== healed")
	w.Network.Heal()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.split, w.healed = false, time.Now()
}

func (w *world) splitSince(since time.Time) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.split || w.healed.After(since)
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

// failedAround reports whether a node with one of the socket URLs went out of service within standbyDelay of a moment.
func (w *world) failedAround(at time.Time, sockets ...string) bool {
	return w.anyOutage(func(o outage) bool {
		return o.machine != nil && slices.Contains(sockets, socket(o.machine)) && o.at.Sub(at).Abs() <= standbyDelay
	})
}

// failedSince reports whether the node with a socket URL went out of service after a moment.
func (w *world) failedSince(url string, since time.Time) bool {
	return w.anyOutage(func(o outage) bool { return o.machine != nil && socket(o.machine) == url && !o.at.Before(since) })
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
