package pressure

import (
	"bytes"
	"context"
	"log/slog"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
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
	cpu          atomic.Int64
	log          bytes.Buffer
}

func withMonitor(t *testing.T, test func(*testing.T, *rig)) {
	synctest.Test(t, func(t *testing.T) {
		r := &rig{queues: &queues{signal: make(chan struct{}, 1)}, small: fixedRoom{1}, large: fixedRoom{20}}
		r.Monitor = NewMonitor(r.queues, slog.New(slog.NewTextHandler(&r.log, nil)))
		r.cpuTime = func() time.Duration { return time.Duration(r.cpu.Load()) }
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

func TestLoadIsTheLargerShareSmoothed(t *testing.T) {
	for i, c := range []struct {
		busy, cpu time.Duration // in the first 2 s, and per core
		want      []uint32
	}{
		{time.Second, time.Second / 2, []uint32{0, 31, 31, 23}},
		{time.Second / 2, time.Second, []uint32{0, 31, 31, 23}},
		{time.Minute, 0, []uint32{0, 63, 63, 47}},
		{0, time.Minute, []uint32{0, 254, 254, 254}},
	} {
		withMonitor(t, func(t *testing.T, r *rig) {
			synctest.Wait()
			var got []uint32
			for range 2 {
				r.run(1950*time.Millisecond, calm)
				got = append(got, r.announced.Load())
				r.cpu.Add(int64(c.cpu) * int64(runtime.GOMAXPROCS(0)))
				r.run(50*time.Millisecond, func(q *edge.QueueLoad) { q.Busy += c.busy })
				c.busy, c.cpu = 0, 0
				got = append(got, r.announced.Load())
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("case %d: announced %v, want %v", i, got, c.want)
			}
		})
	}
}

func TestCPUTimeIsThatOfTheProcess(t *testing.T) {
	m := NewMonitor(new(queues), nil)
	before := m.read().cpu
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		t.Fatal(err)
	}
	if want, after := time.Duration(usage.Utime.Nano()+usage.Stime.Nano()), m.read().cpu; want < before || want > after {
		t.Errorf("got %v and %v, want %v between them", before, after, want)
	}
}

func TestQueueThatStandsBetweenSamplesIsAnOverload(t *testing.T) {
	withMonitor(t, func(t *testing.T, r *rig) {
		start := time.Now()
		r.queues.signal <- struct{}{}
		r.run(150*time.Millisecond, func(q *edge.QueueLoad) { q.Delay = time.Second })
		if got, want := r.Status(), (Status{State: overload.Strained, Delay: time.Second}); got != want || r.IsFull() {
			t.Errorf("got %+v, full: %t; want %+v, not full", got, r.IsFull(), want)
		}
		r.queues.signal <- struct{}{}
		r.run(300*time.Millisecond, calm)
		if got := r.FullSince().Sub(start); got != 200*time.Millisecond {
			t.Errorf("full after %v, want 200ms", got)
		}
		r.run(10*time.Second, calm)
		if got := r.FullSince(); !got.IsZero() {
			t.Errorf("a calm node is full since %v, want the zero time", got)
		}
	})
}

func standing(q *edge.QueueLoad) { q.Overloaded = true }

func TestRoomCountsFor2sAfterItsLastTick(t *testing.T) {
	withMonitor(t, func(t *testing.T, r *rig) {
		r.queues.signal <- struct{}{}
		r.run(100*time.Millisecond, standing)
		r.Level(&fixedRoom{100})
		r.run(1900*time.Millisecond, standing)
		for _, want := range []int{3, 2} {
			r.run(100*time.Millisecond, standing)
			if got := r.Status().Rooms; got != want {
				t.Errorf("%d rooms shed, want %d", got, want)
			}
		}
	})
}

func TestRoomsOfEqualCostShedInTheOrderOfTheirArrival(t *testing.T) {
	withMonitor(t, func(t *testing.T, r *rig) {
		r.small.size, r.large.size = 0, 0
		r.queues.signal <- struct{}{}
		synctest.Wait()
		rooms := slices.Repeat([]fixedRoom{{1}}, 20)
		levels := make([]overload.Level, len(rooms))
		for range 2 {
			for i := range rooms {
				levels[i] = r.Level(&rooms[i])
			}
			r.run(200*time.Millisecond, standing)
		}
		want := append(slices.Repeat([]overload.Level{overload.NoHighLayers}, 16), slices.Repeat([]overload.Level{overload.NoRepair}, 4)...)
		if !slices.Equal(levels, want) {
			t.Errorf("got %v, want %v", levels, want)
		}
	})
}

type countingRoom struct{ calls int }

func (r *countingRoom) Costs() overload.Costs {
	r.calls++
	return overload.Costs{}
}

func TestCostsAreComputedEvery100msOfAnOverload(t *testing.T) {
	withMonitor(t, func(t *testing.T, r *rig) {
		counted := new(countingRoom)
		r.Level(counted)
		got := []int{counted.calls}
		r.queues.signal <- struct{}{}
		synctest.Wait()
		for _, d := range []time.Duration{0, 99 * time.Millisecond, time.Millisecond} {
			time.Sleep(d)
			r.Level(counted)
			got = append(got, counted.calls)
		}
		if want := []int{0, 1, 1, 2}; !slices.Equal(got, want) {
			t.Errorf("got %v calls, want %v", got, want)
		}
	})
}

func TestVideoStaysReducedWhileTheCPUTimeDoesNotFall(t *testing.T) {
	withMonitor(t, func(t *testing.T, r *rig) {
		r.queues.signal <- struct{}{}
		start := time.Now()
		r.run(10*time.Second, func(q *edge.QueueLoad) {
			q.Overloaded = time.Since(start) < 250*time.Millisecond
			q.Busy += 50 * time.Millisecond
			r.cpu.Add(int64(50 * time.Millisecond))
		})
		if got := r.State(); got != overload.Full {
			t.Errorf("got state %d, want %d", got, overload.Full)
		}
	})
}
