package load

import (
	"bytes"
	"context"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/geo/place"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/node/sfu/overload"
)

// queues has one idle queue, and one whose state a test sets.
type queues struct {
	signal     chan struct{}
	overloaded atomic.Bool

	mu sync.Mutex
	edge.QueueLoad
}

func (q *queues) Overloads() <-chan struct{} { return q.signal }
func (q *queues) SetOverloaded(on bool)      { q.overloaded.Store(on) }

func (q *queues) Load() []edge.QueueLoad {
	q.mu.Lock()
	defer q.mu.Unlock()
	return []edge.QueueLoad{{}, q.QueueLoad}
}

type fixedRoom struct{ size int }

func (r *fixedRoom) Costs() (c overload.Costs) {
	c.Add(overload.Video{Height: 720, Layered: true}, r.size)
	return c
}

type rig struct {
	*Monitor
	queues       *queues
	small, large fixedRoom
	announced    atomic.Uint32
	log          bytes.Buffer
}

func withMonitor(t *testing.T, test func(*testing.T, *rig)) {
	synctest.Test(t, func(t *testing.T) {
		r := &rig{queues: &queues{signal: make(chan struct{}, 1)}, small: fixedRoom{1}, large: fixedRoom{20}}
		r.Monitor = NewMonitor(r.queues, slog.New(slog.NewTextHandler(&r.log, nil)))
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go r.Run(ctx)
		go r.Announce(ctx, func(load uint8) error { r.announced.Store(uint32(load)); return nil })
		test(t, r)
	})
}

// run ticks the rooms, and returns their last levels. step changes the queue every 50 ms.
func (r *rig) run(d time.Duration, step func(*edge.QueueLoad)) (small, large overload.Level) {
	for range d / (50 * time.Millisecond) {
		r.queues.mu.Lock()
		step(&r.queues.QueueLoad)
		r.queues.mu.Unlock()
		time.Sleep(50 * time.Millisecond)
		synctest.Wait()
		small, large = r.Level(&r.small), r.Level(&r.large)
	}
	return small, large
}

func calm(q *edge.QueueLoad) { q.Overloaded = false }

func TestOverloadFromStartToEnd(t *testing.T) {
	withMonitor(t, func(t *testing.T, r *rig) {
		r.queues.signal <- struct{}{}
		small, large := r.run(250*time.Millisecond, func(q *edge.QueueLoad) { q.Overloaded = true })
		if small != overload.NoRepair || large != overload.NoHighLayers || r.announced.Load() != place.FullLoad || !r.queues.overloaded.Load() {
			t.Errorf("levels %d and %d, announced load %d", small, large, r.announced.Load())
		}
		if s := r.Status(); s.Rooms != 1 || s.State != overload.Full || r.FullSince().IsZero() {
			t.Errorf("status %+v", s)
		}
		small, large = r.run(10*time.Second, calm)
		if small+large != overload.Whole || r.announced.Load() == place.FullLoad || r.queues.overloaded.Load() || len(r.rooms) > 0 {
			t.Errorf("afterwards: levels %d and %d, announced load %d", small, large, r.announced.Load())
		}
		if log := r.log.String(); strings.Count(log, "level=WARN") != 1 || strings.Count(log, "\n") != 2 {
			t.Errorf("the log:\n%s", log)
		}
	})
}

func TestLastingDropsAreAnOverload(t *testing.T) {
	for every, want := range map[int]bool{1: true, 6: false} {
		withMonitor(t, func(t *testing.T, r *rig) {
			r.queues.signal <- struct{}{}
			steps := 0
			r.run(600*time.Millisecond, func(q *edge.QueueLoad) {
				if steps++; steps%every == 0 {
					q.Late++
				}
			})
			if r.IsFull() != want {
				t.Errorf("with drops every %d ms, the state is %d", 50*every, r.State())
			}
		})
	}
}

// One hot shard is announced, however many cores are idle.
func TestBusiestQueueIsAnnounced(t *testing.T) {
	withMonitor(t, func(t *testing.T, r *rig) {
		r.run(30*time.Second, func(q *edge.QueueLoad) { q.Busy += 45 * time.Millisecond })
		if load, busy := r.announced.Load(), r.Status().Busy; load < 220 || load >= place.FullLoad || busy < 0.85 || busy > 0.95 {
			t.Errorf("announced %d, busy %.2f", load, busy)
		}
	})
}
