package link

import "time"

// alarm wakes one goroutine.
type alarm interface {
	// set replaces the time until it expires.
	set(d time.Duration)
	// run calls expired after each expiry, and perhaps at other times, until close.
	run(expired func())
	close()
}

// runtimeAlarm works on every system, and in virtual time.
type runtimeAlarm struct {
	timer  *time.Timer
	closed chan struct{}
}

func newRuntimeAlarm() alarm { return runtimeAlarm{time.NewTimer(0), make(chan struct{})} }

func (a runtimeAlarm) set(d time.Duration) { a.timer.Reset(d) }
func (a runtimeAlarm) close()              { close(a.closed) }

func (a runtimeAlarm) run(expired func()) {
	for {
		select {
		case <-a.timer.C:
			expired()
		case <-a.closed:
			return
		}
	}
}
