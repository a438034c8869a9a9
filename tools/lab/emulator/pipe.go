//go:build linux

package emulator

import (
	"os"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab/wan"
)

// pipe drives one wan.Pipe: readers push packets, and one goroutine writes those that are due.
type pipe struct {
	mu    sync.Mutex
	model *wan.Pipe
	wake  chan struct{}
	out   *os.File
	late  time.Duration // maximum lateness since Emulator.Late was called
}

var packets = sync.Pool{New: func() any { return new([MTU]byte) }}

func (l *pipe) offer(now time.Time, packet []byte) {
	buffer := packets.Get().(*[MTU]byte)
	p := buffer[:copy(buffer[:], packet)]
	l.mu.Lock()
	idle := l.model.Next().IsZero()
	accepted := l.model.Push(now, p)
	l.mu.Unlock()
	switch {
	case !accepted:
		packets.Put(buffer)
	case idle:
		l.wakeUp()
	}
}

func (l *pipe) wakeUp() {
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

func (l *pipe) serve(stop <-chan struct{}) {
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for {
		next := l.deliver()
		var due <-chan time.Time
		if !next.IsZero() {
			timer.Reset(time.Until(next))
			due = timer.C
		}
		select {
		case <-due:
		case <-l.wake:
		case <-stop:
			return
		}
	}
}

// deliver writes every packet that is due and returns when the next one is.
func (l *pipe) deliver() time.Time {
	for {
		l.mu.Lock()
		now, due := time.Now(), l.model.Next()
		packet, ok := l.model.Pop(now)
		if ok {
			l.late = max(l.late, now.Sub(due))
		}
		next := l.model.Next()
		l.mu.Unlock()
		if !ok {
			return next
		}
		// If the destination's device is down, the packet is lost, as on any network.
		_, _ = l.out.Write(packet)
		packets.Put((*[MTU]byte)(packet[:MTU]))
	}
}
