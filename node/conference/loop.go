package conference

import (
	"runtime"
	"slices"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/node/conference/internal/mailbox"
	"github.com/atoll-mesh/atoll/node/part"
)

// loop is the goroutine of one meeting at this node. It orders the events of the main room and its breakout rooms, so
// each of them may call the others, and must then wake them.
type loop struct {
	main       *Conference // the first to open, and the last to close
	queue      *mailbox.Queue[*Conference, event]
	supervisor *supervisor
	mustStop   atomic.Bool

	breakouts []*Conference // guarded by rooms.mu
	running   []*Conference // the open rooms that have had an event
}

func newLoop(main *Conference, s *supervisor) *loop {
	return &loop{main: main, queue: mailbox.NewQueue[*Conference, event](), supervisor: s}
}

func (l *loop) serve() {
	func() {
		defer l.supervisor.contain()
		l.run()
	}()
	select {
	case <-l.supervisor.aborted:
		l.tearDown()
	default:
	}
}

// run returns when the main room has closed, or after a panic.
func (l *loop) run() {
	wakeup := time.NewTimer(time.Hour)
	defer wakeup.Stop()
	var batch []mailbox.Letter[*Conference, event]
	for {
		select {
		case <-l.supervisor.aborted:
			return
		case <-l.queue.Ready():
		case <-wakeup.C:
		}
		batch = l.queue.Take(batch)
		for _, letter := range batch {
			l.stopIfAsked()
			if letter.IsReadOnly && letter.Owner.hasTransports { // without any, the room may be waiting to close
				letter.Event(letter.Owner, time.Now())
				continue
			}
			l.deliver(letter.Owner, letter.Event)
			if len(batch) > 1 || len(l.queue.Ready()) > 0 {
				runtime.Gosched() // a burst of events must not starve media of a processor
			}
		}
		clear(batch)

		now, next := time.Now(), time.Time{}
		l.running = slices.DeleteFunc(l.running, func(c *Conference) bool {
			isDue := !now.Before(c.wakeAt)
			if isDue && !c.isIdle {
				c.mailbox.MarkChanged()
			}
			hasWork := isDue || c.hasEvents
			if hasWork && c.tick(now) {
				return true
			}
			next = part.Earliest(next, c.wakeAt)
			return false
		})
		if len(l.running) == 0 {
			return
		}
		wakeup.Reset(next.Sub(now))
	}
}

func (l *loop) deliver(c *Conference, e event) {
	now := time.Now()
	c.hasEvents = true
	if c.wakeAt.IsZero() {
		l.running = append(l.running, c)
		c.wakeAt = now
	}
	if e != nil {
		e(c, now)
	}
}

// stop shuts all rooms down ahead of their queued events, which may be hundreds of departures.
func (l *loop) stop() {
	l.mustStop.Store(true)
	l.main.mailbox.Wake()
}

func (l *loop) stopIfAsked() {
	if l.mustStop.Load() && l.mustStop.Swap(false) {
		l.main.rooms.mu.Lock()
		all := l.rooms()
		l.main.rooms.mu.Unlock()
		for _, c := range all {
			l.deliver(c, (*Conference).shutdown)
		}
	}
}

func (l *loop) wakeBreakouts() {
	for _, c := range l.running {
		if c.IsBreakout {
			c.mailbox.Wake()
		}
	}
}

// rooms returns the open rooms, the main room first. The caller holds rooms.mu.
func (l *loop) rooms() []*Conference { return append([]*Conference{l.main}, l.breakouts...) }

// detach forgets a room that has closed. The main room may have waited for that.
func (l *loop) detach(c *Conference) {
	c.rooms.mu.Lock()
	defer c.rooms.mu.Unlock()
	l.breakouts = slices.DeleteFunc(l.breakouts, func(other *Conference) bool { return other == c })
	l.main.mailbox.Wake()
}
