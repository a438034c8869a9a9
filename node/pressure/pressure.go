// Package pressure watches how long media waits at this node. It tells the rooms what to shed, the peers how loaded the node is, and the
// operator when that changes. It is the driver of node/sfu/overload, and does next to nothing while no queue stands.
//
// The announced load is the larger of two shares, smoothed over about ten seconds: the time in which the busiest queue had work, and the
// CPU time of the process on all its cores. The first sees one hot core, steal time and a quota, the second work beside the media. A node
// that sheds video announces [place.FullLoad] at once, and no other does.
package pressure

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/atoll-mesh/atoll/geo/place"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/node/sfu/overload"
)

const (
	sampleInterval   = 100 * time.Millisecond
	announceInterval = 2 * time.Second
	// roomTimeout is how long a room counts after its last tick.
	roomTimeout = 2 * time.Second
)

// Queues are where media waits. [edge.Edge] implements it.
type Queues interface {
	Load() []edge.QueueLoad
	Overloads() <-chan struct{}
	SetOverloaded(on bool)
}

type costed = interface{ Costs() overload.Costs }

// Monitor is the governor of a node's rooms. It is safe for concurrent use.
type Monitor struct {
	queues   Queues
	cpuTime  func() time.Duration
	log      *slog.Logger
	state    atomic.Uint32
	watching atomic.Bool
	changed  chan struct{}

	mu        sync.Mutex
	rooms     map[costed]*room
	joined    int
	fullSince time.Time
	busy      float64
}

type room struct {
	number     int // orders rooms of equal cost
	costs      overload.Costs
	level      overload.Level
	reportedAt time.Time
}

// NewMonitor returns the monitor of a calm node.
func NewMonitor(queues Queues, log *slog.Logger) *Monitor {
	return &Monitor{queues: queues, cpuTime: processCPUTime, log: log, changed: make(chan struct{}, 1), rooms: make(map[costed]*room)}
}

// SetCPUTime replaces the CPU time of the process. It must precede all other use.
func (m *Monitor) SetCPUTime(cpuTime func() time.Duration) { m.cpuTime = cpuTime }

// State returns what the node's load means for newcomers.
func (m *Monitor) State() overload.State { return overload.State(m.state.Load()) }

// IsFull reports whether the node sheds video.
func (m *Monitor) IsFull() bool { return m.State() >= overload.Full }

// FullSince returns when the node became full, or the zero time if it is not.
func (m *Monitor) FullSince() time.Time {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.fullSince
}

// Status is the node's load for operators.
type Status struct {
	State overload.State
	Delay time.Duration // the longest standing delay of any queue
	Busy  float64       // the share of the last two seconds in which the busiest queue had work
	Rooms int           // rooms that shed video
}

// Status returns the current status.
func (m *Monitor) Status() Status {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := Status{State: m.State(), Busy: m.busy}
	for _, q := range m.queues.Load() {
		s.Delay = max(s.Delay, q.Delay)
	}
	for _, r := range m.rooms {
		if r.level > overload.NoRepair {
			s.Rooms++
		}
	}
	return s
}

// Level implements sfu.Governor.
func (m *Monitor) Level(of costed) overload.Level {
	if !m.watching.Load() {
		return overload.Whole
	}
	now := time.Now()
	m.mu.Lock()
	r := m.rooms[of]
	if r == nil {
		m.joined++
		r = &room{number: m.joined}
		m.rooms[of] = r
	}
	level, isDue := r.level, now.Sub(r.reportedAt) >= sampleInterval
	if isDue {
		r.reportedAt = now
	}
	m.mu.Unlock()
	if isDue {
		costs := of.Costs()
		m.mu.Lock()
		r.costs = costs
		m.mu.Unlock()
	}
	return level
}

// Run governs the rooms until ctx ends.
func (m *Monitor) Run(ctx context.Context) {
	var controller overload.Controller
	for {
		select {
		case <-m.queues.Overloads():
			m.watch(ctx, &controller)
		case <-ctx.Done():
			return
		}
	}
}

// watch samples the queues from an overload until the node is calm again.
func (m *Monitor) watch(ctx context.Context, controller *overload.Controller) {
	m.watching.Store(true)
	m.queues.SetOverloaded(true)
	defer func() {
		m.queues.SetOverloaded(false)
		m.watching.Store(false)
		m.mu.Lock()
		defer m.mu.Unlock()
		clear(m.rooms)
	}()
	ticker := time.NewTicker(sampleInterval)
	defer ticker.Stop()
	last, wasLate := m.read(), false
	for sample := (overload.Sample{Standing: true, Busy: 1}); ; {
		m.update(last.at, controller, sample)
		if controller.State() == overload.Calm {
			return
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		next := m.read()
		sample = overload.Sample{
			Busy: next.busySince(last), CPU: next.coresSince(last),
			Standing: slices.ContainsFunc(next.queues, func(q edge.QueueLoad) bool { return q.Overloaded }),
		}
		select {
		case <-m.queues.Overloads():
			sample.Standing = true
		default:
		}
		// One sample with drops may be a pause of the process, but two are an overload.
		isLate := next.late() > last.late()
		sample.Dropping = isLate && wasLate
		last, wasLate = next, isLate
	}
}

func (m *Monitor) update(now time.Time, controller *overload.Controller, sample overload.Sample) {
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.rooms, func(_ costed, r *room) bool { return now.Sub(r.reportedAt) > roomTimeout })
	rooms := slices.SortedFunc(maps.Values(m.rooms), func(a, b *room) int { return cmp.Compare(a.number, b.number) })
	costs := make([]overload.Costs, len(rooms))
	for i, r := range rooms {
		costs[i] = r.costs
	}
	for i, level := range controller.Update(now, sample, costs) {
		rooms[i].level = level
	}
	m.state.Store(uint32(controller.State()))
	switch wasFull := !m.fullSince.IsZero(); {
	case m.IsFull() == wasFull:
		return
	case wasFull:
		m.log.Info("the overload is over, and video is whole again", "lasted", now.Sub(m.fullSince).Round(time.Second))
		m.fullSince = time.Time{}
	default:
		m.log.Warn("the node is overloaded: it reduces or pauses video so that audio continues; give it more CPU or add a node", "rooms", len(rooms))
		m.fullSince = now
	}
	select {
	case m.changed <- struct{}{}:
	default:
	}
}

// Announce passes the node's load, from 0 to [place.FullLoad], to announce until ctx ends.
func (m *Monitor) Announce(ctx context.Context, announce func(load uint8) error) {
	ticker := time.NewTicker(announceInterval)
	defer ticker.Stop()
	last, smoothed := m.read(), 0.0
	for {
		select {
		case <-ticker.C:
			next := m.read()
			busy := next.busySince(last)
			smoothed += (max(busy, next.coresSince(last)/float64(runtime.GOMAXPROCS(0))) - smoothed) / 4
			last = next
			m.mu.Lock()
			m.busy = busy
			m.mu.Unlock()
		case <-m.changed:
		case <-ctx.Done():
			return
		}
		load := uint8((place.FullLoad - 1) * min(smoothed, 1))
		if m.IsFull() {
			load = place.FullLoad
		}
		if err := announce(load); err != nil {
			m.log.Warn("cannot announce the load to peers", "error", err)
		}
	}
}

// reading is the node's counters at one time.
type reading struct {
	at     time.Time
	queues []edge.QueueLoad
	cpu    time.Duration
}

func (m *Monitor) read() reading {
	return reading{at: time.Now(), queues: m.queues.Load(), cpu: m.cpuTime()}
}

func processCPUTime() time.Duration {
	var usage syscall.Rusage
	if syscall.Getrusage(syscall.RUSAGE_SELF, &usage) != nil {
		return 0
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func (r reading) busySince(last reading) float64 {
	var busiest time.Duration
	for i, q := range r.queues {
		busiest = max(busiest, q.Busy-last.queues[i].Busy)
	}
	return min(r.perTime(busiest, last), 1)
}

func (r reading) late() (sum uint64) {
	for _, q := range r.queues {
		sum += q.Late
	}
	return sum
}

func (r reading) coresSince(last reading) float64 { return r.perTime(r.cpu-last.cpu, last) }

func (r reading) perTime(d time.Duration, last reading) float64 {
	return float64(max(d, 0)) / float64(max(r.at.Sub(last.at), 1))
}
