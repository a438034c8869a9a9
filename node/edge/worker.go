package edge

import (
	"sync"
	"time"
)

// Limits on the tasks that wait for a shard.
const (
	maxVideoTasks = 1024
	maxTasks      = 4096
)

// Shard is the share of the edge that sends for a transport. It is an alias, so that a consumer can declare the same type.
type Shard = interface {
	// Hold collects the packets for the shard's transports until Release, so that they leave together.
	Hold()
	Release()
	// Post has the shard's goroutine call task, in the order of posting, and does not block. An overloaded shard drops video. The task is
	// then called with true, perhaps within Post, and must only release its resources.
	Post(task func(dropped bool), video bool)
}

// Shard returns the shard that owns the transport. It never changes.
func (t *Transport) Shard() Shard { return t.shard }

// inbox holds the tasks that were posted to a shard.
type inbox struct {
	ready chan struct{}
	load  queueLoad
	taken []task // belongs to the worker

	mu    sync.Mutex
	tasks []task
}

type task struct {
	run    func(dropped bool)
	posted int64 // instant
	video  bool
}

// Hold implements [Shard].
func (s *shard) Hold() { s.egress.holds.Add(1) }

// Release implements [Shard]. Within a batch, the packets wait for its end.
func (s *shard) Release() {
	s.egress.holds.Add(-1)
	if s.egress.batches.Load() == 0 {
		s.egress.flush()
	}
}

// Post implements [Shard].
func (s *shard) Post(run func(dropped bool), video bool) {
	in, limit := &s.inbox, maxTasks
	if video {
		limit = maxVideoTasks
	}
	t := task{run, s.edge.instant(time.Now()), video}
	in.mu.Lock()
	fits := len(in.tasks) < limit
	if fits {
		in.tasks = append(in.tasks, t)
	}
	in.mu.Unlock()
	if !fits {
		in.load.late.Add(1)
		run(true)
		return
	}
	signal(in.ready)
}

// work runs the shard's tasks and its pacers until the edge is closed.
func (s *shard) work() {
	defer s.waker.timer.Stop()
	for {
		select {
		case <-s.edge.stop:
			return
		case <-s.waker.timer.C:
			s.waker.pace(&s.egress)
		case <-s.inbox.ready:
			s.runTasks()
		}
	}
}

func (s *shard) runTasks() {
	e, in := s.edge, &s.inbox
	in.mu.Lock()
	in.tasks, in.taken = in.taken[:0], in.tasks
	in.mu.Unlock()
	if len(in.taken) == 0 {
		return
	}
	s.egress.beginBatch()
	now := e.instant(time.Now())
	for _, t := range in.taken {
		in.load.begin(e, t.posted, now)
		dropped := t.video && in.load.isLate(e, t.posted, now)
		if dropped {
			in.load.late.Add(1)
		}
		t.run(dropped)
		now = e.instant(time.Now())
		in.load.end(now)
	}
	s.egress.endBatch()
	clear(in.taken)
	now = e.instant(time.Now())
	in.load.end(now)
	in.mu.Lock()
	defer in.mu.Unlock()
	if len(in.tasks) == 0 {
		in.load.empty(e, now)
	}
}
