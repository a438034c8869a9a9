package handover

import (
	"sync"
	"time"
)

const (
	// minBurst is the number of takeovers from which their aftermath would delay the next ones.
	minBurst = 8
	// A burst ends with a lull in which no takeover is in progress, or after maxBurstTime.
	burstLull    = 100 * time.Millisecond
	maxBurstTime = time.Second
)

// recovery tracks bursts of takeovers on warm paths. The zero value is ready to use.
type recovery struct {
	mu      sync.Mutex
	current *burst // may be nil
}

type burst struct {
	begun, finished int
	deadline        time.Time
	timer           *time.Timer
	over            chan struct{}
}

// begin notes a takeover, and returns the function to call when its media flows.
func (r *recovery) begin() (finish func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.current == nil {
		r.current = &burst{deadline: time.Now().Add(maxBurstTime), over: make(chan struct{})}
		r.current.timer = time.AfterFunc(maxBurstTime, sync.OnceFunc(r.end))
	}
	b := r.current
	b.begun++
	b.timer.Reset(time.Until(b.deadline))
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		b.finished++
		if b.finished == b.begun {
			b.timer.Reset(min(burstLull, time.Until(b.deadline)))
		}
	}
}

func (r *recovery) end() {
	r.mu.Lock()
	defer r.mu.Unlock()
	close(r.current.over)
	r.current = nil
}

// Recovering returns nil or, while many clients get their audio back, a channel that closes within a second.
func (m *Mover) Recovering() <-chan struct{} {
	r := &m.recovery
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.current == nil || r.current.begun < minBurst {
		return nil
	}
	return r.current.over
}

// afterRecovery calls f, but not during a recovery. It does not block.
func (m *Mover) afterRecovery(f func()) {
	recovered := m.Recovering()
	isDeferred := recovered != nil && m.spawn(func() {
		<-recovered
		f()
	})
	if !isDeferred {
		f()
	}
}
