// Package shed divides the budget of one congested link among the rooms that use it. It is an engine.
//
// Each room lists what it would send as steps, the most important first. A step is a microphone, or one more layer of a video
// source, and needs the earlier steps of its source. The allocator grants steps by [Priority]. Within a priority the next step goes
// to the room that would then have the lowest bitrate (max-min fairness). A step that does not fit blocks no other source.
//
// These rules prevent oscillation:
//   - A granted step stays up to 95 % of the budget; the rest is headroom for keyframes. A shed step returns below 78 % of the
//     lowest budget of the last 3 s, which leaves room for the rate controller's sawtooth.
//   - A shed step stays off for 2 s. That time doubles, up to 16 s, whenever the step is shed within 10 s of its return.
//   - A room takes bitrate from another only when the other has 30 % more.
//   - Every 200 ms one step returns, or several that add up to a tenth of the budget: each of them starts with a keyframe.
//
// A [Primary] step stays up to 110 % of the budget, since bitrates are measured with more overhead than the budget counts,
// and for 2 s up to twice the budget. It returns below 85 %, and its time off does not double.
package shed

import (
	"cmp"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

const (
	keepShare           = 0.95
	restoreShare        = 0.78
	primaryRestoreShare = 0.85
	primaryKeepShare    = 1.1
	maxOverload         = 2
	restoreBatchShare   = 0.1
	incumbentBias       = 1.3

	restoreInterval = 200 * time.Millisecond
	primaryGrace    = 2 * time.Second
	minBackoff      = 2 * time.Second
	maxBackoff      = 16 * time.Second
	probation       = 10 * time.Second
	roomTimeout     = time.Second
)

// Priority orders steps across rooms.
type Priority uint8

// The priorities, the most important first.
const (
	Speech   Priority = iota // never shed
	Primary                  // the lowest layer of a room's speaker or of a screen
	Optional                 // everything else
)

// Step is one thing that a link can send or shed.
type Step struct {
	Source   room.SourceName
	Layer    int
	Bitrate  int // bits a second on top of the earlier steps of the source
	Priority Priority
	Granted  bool // set by the allocator
}

// Report says what a link sheds.
type Report struct {
	Layers  int    // video layers that are shed now, those of Sources included
	Sources int    // video sources of which nothing is sent now
	Bitrate int    // bits a second that are shed now
	Total   uint64 // how often a layer was shed; never falls
}

// Allocator is the engine of one link. The zero value is ready to use.
type Allocator struct {
	rooms    []*share
	restored time.Time
	floor    floor
	demand   int
	report   Report
}

// share is one room's part of the link.
type share struct {
	name    string
	updated time.Time
	steps   []*entry
	byKey   map[key]*entry

	// Valid during Allocate.
	next    int
	bitrate int
}

type key struct {
	source room.SourceName
	layer  int
}

// entry is a step with its history.
type entry struct {
	Step
	below   *entry    // the previous step of the source
	changed time.Time // when Granted did
	fitted  time.Time
	backoff time.Duration
}

// Update replaces the steps of a room, which are in order of priority, and sets Granted in each. A room that is not updated for a
// second is forgotten.
func (a *Allocator) Update(now time.Time, budget int, name string, steps []Step) {
	i := slices.IndexFunc(a.rooms, func(s *share) bool { return s.name == name })
	if i < 0 {
		i = len(a.rooms)
		a.rooms = append(a.rooms, &share{name: name})
	}
	s := a.rooms[i]
	undecided := s.update(now, steps)
	if undecided {
		a.Allocate(now, budget)
	}
	for i, e := range s.steps {
		steps[i].Granted = e.Granted
	}
}

func (s *share) update(now time.Time, steps []Step) (undecided bool) {
	known, top := s.byKey, make(map[room.SourceName]*entry)
	s.updated, s.steps, s.byKey = now, s.steps[:0], make(map[key]*entry, len(steps))
	for _, step := range steps {
		k := key{step.Source, step.Layer}
		e := known[k]
		if e == nil {
			e, undecided = &entry{Step: Step{Granted: true}, fitted: now}, true
		}
		if step.Priority < e.Priority { // a new speaker does not wait
			e.backoff, undecided = 0, true
		}
		step.Granted = e.Granted
		e.Step, e.below = step, top[step.Source]
		s.steps, s.byKey[k], top[step.Source] = append(s.steps, e), e, e
	}
	return undecided
}

// Allocate decides all steps for a budget in bits a second. The driver calls it every 50 to 100 ms while the link is congested.
func (a *Allocator) Allocate(now time.Time, budget int) {
	a.rooms = slices.DeleteFunc(a.rooms, func(s *share) bool { return now.Sub(s.updated) > roomTimeout })
	a.demand, a.report = 0, Report{Total: a.report.Total}
	var queue []*share
	for _, s := range a.rooms {
		s.next, s.bitrate = 0, 0
		queue = enqueue(queue, s)
	}
	r := round{now: now, budget: float64(budget), floor: float64(a.floor.update(now, budget)), paused: now.Sub(a.restored) < restoreInterval}
	for len(queue) > 0 {
		s := queue[len(queue)-1]
		e := s.steps[s.next]
		a.record(now, e, r.admit(e))
		if e.Granted {
			s.bitrate += e.Bitrate
			r.used += e.Bitrate
		}
		s.next++
		queue = enqueue(queue[:len(queue)-1], s)
	}
}

// enqueue inserts a room that has steps left. The room whose turn it is stands last.
func enqueue(queue []*share, s *share) []*share {
	if s.next == len(s.steps) {
		return queue
	}
	i, _ := slices.BinarySearchFunc(queue, s, func(a, b *share) int {
		return cmp.Or(cmp.Compare(b.steps[b.next].Priority, a.steps[a.next].Priority), cmp.Compare(b.claim(), a.claim()))
	})
	return slices.Insert(queue, i, s)
}

// claim returns the room's bitrate with its next step, weighted against change.
func (s *share) claim() float64 {
	e := s.steps[s.next]
	if e.Granted {
		return float64(s.bitrate + e.Bitrate)
	}
	return incumbentBias * float64(s.bitrate+e.Bitrate)
}

// round is the state of one Allocate.
type round struct {
	now            time.Time
	budget, floor  float64
	used, restored int
	paused         bool // no further optional step returns
}

func (r *round) admit(e *entry) bool {
	load := float64(r.used + e.Bitrate)
	switch {
	case e.Priority == Speech:
		return true
	case e.below != nil && !e.below.Granted:
		return false
	case e.Granted && e.Priority < Optional:
		if load <= primaryKeepShare*r.budget {
			e.fitted = r.now
		}
		return r.now.Sub(e.fitted) < primaryGrace && load <= maxOverload*r.budget
	case e.Granted:
		return load <= keepShare*r.budget
	case r.now.Sub(e.changed) < e.backoff:
		return false
	case e.Priority < Optional:
		return load <= min(primaryRestoreShare*r.budget, r.floor)
	case load > restoreShare*r.floor:
		return false
	}
	r.paused = r.paused || r.restored > 0 && float64(r.restored+e.Bitrate) > restoreBatchShare*r.budget
	r.restored += e.Bitrate
	return !r.paused
}

func (a *Allocator) record(now time.Time, e *entry, granted bool) {
	a.demand += e.Bitrate
	switch {
	case granted && !e.Granted:
		e.changed, a.restored = now, now
	case !granted && e.Granted:
		if e.Priority < Optional || now.Sub(e.changed) > probation {
			e.backoff = 0
		}
		e.changed, e.backoff = now, min(max(2*e.backoff, minBackoff), maxBackoff)
		a.report.Total++
	}
	e.Granted = granted
	if granted {
		return
	}
	a.report.Bitrate += e.Bitrate
	if e.Source.Kind() == room.Video {
		a.report.Layers++
	}
	if e.below == nil {
		a.report.Sources++
	}
}

// Reset forgets all rooms: the link is not congested any more.
func (a *Allocator) Reset() { *a = Allocator{report: Report{Total: a.report.Total}} }

// Demand returns the budget with which nothing is shed, headroom included.
func (a *Allocator) Demand() int { return int(float64(a.demand) / (restoreShare - 0.02)) }

// Report returns what is shed.
func (a *Allocator) Report() Report { return a.report }
