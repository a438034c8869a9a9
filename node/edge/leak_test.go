package edge

import (
	"runtime"
	"testing"
)

// Clients leave nothing behind, whichever side closes.
func TestClosingLeavesNothing(t *testing.T) {
	e := listen(t)
	round := func() {
		for i := range 5 {
			tr, r, c := join(t, e)
			if i%2 == 0 {
				tr.Close()
			} else {
				c.dtls.Close()
				r.wait("closed", func() bool { return r.reason != nil })
			}
			c.close()
		}
		tr := openTransport(t, e, newRecorder(t)) // its client never connects
		tr.Close()
	}
	round()
	eventually(t, "goroutines end", func() bool { return runtime.NumGoroutine() < 20+2*e.Shards() })
	before := runtime.NumGoroutine()
	round()
	round()
	eventually(t, "goroutines end", func() bool { return runtime.NumGoroutine() <= before })
	e.mu.RLock()
	if len(e.sessions)+len(e.pairs)+countTransports(e) != 0 {
		t.Errorf("%d ICE sessions, %d pairs, %d transports are left", len(e.sessions), len(e.pairs), countTransports(e))
	}
	e.mu.RUnlock()
	join(t, e)
	e.Close()
	if _, err := e.NewTransport(newRecorder(t)); err == nil {
		t.Error("a closed edge creates transports")
	}
	eventually(t, "goroutines end", func() bool { return runtime.NumGoroutine() <= before+20 })
}
