package turn

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/pion/stun/v4"

	"github.com/atoll-mesh/atoll/turn/credential"
)

// The default lifetime is ten minutes, and the maximum an hour.
func TestAllocationEndsWithoutRefresh(t *testing.T) {
	for transport := range transports {
		for ask, lives := range map[lifetime]time.Duration{600: 10 * time.Minute, 60: time.Minute, 3599: 3599 * time.Second, 1 << 31: 10 * time.Minute} {
			withServer(t, nil, func(w *fixture) {
				username, password := w.key.Issue(time.Now(), "ann")
				r := w.newRawClient(w.newHost(), transport, username, password)
				defer r.conn.Close()
				if got := errorCode(r.roundTrip(r.request(stun.MethodAllocate, true, ask))); got != 0 {
					t.Fatalf("%s, %d s: answered %d", transport, ask, got)
				}
				time.Sleep(lives - time.Second)
				if n := w.server.Stats().Allocations; n != 1 {
					t.Errorf("%s, %d s: %d allocations before its end", transport, ask, n)
				}
				time.Sleep(2 * time.Second)
				if n := w.server.Stats().Allocations; n != 0 {
					t.Errorf("%s, %d s: %d allocations after its end", transport, ask, n)
				}
				time.Sleep(lingerTimeout)
				if n := w.server.Stats().Streams; n != 0 {
					t.Errorf("%s, %d s: the stream is still open", transport, ask)
				}
			})
		}
	}
}

// Refreshes succeed after the credential expires, until the grace period ends.
func TestMeetingLongerThanItsCredential(t *testing.T) {
	withServer(t, nil, func(w *fixture) {
		r := w.allocateRaw("ann", "TCP")
		defer r.conn.Close()
		started := time.Now()
		for {
			time.Sleep(5 * time.Minute)
			answer := r.roundTrip(r.request(stun.MethodRefresh, true))
			if errorCode(answer) == 438 {
				if err := r.nonce.GetFrom(answer); err != nil {
					t.Fatal(err)
				}
				answer = r.roundTrip(r.request(stun.MethodRefresh, true))
			}
			if errorCode(answer) != 0 {
				break
			}
			if time.Since(started) > 100*time.Hour {
				t.Fatal("refreshes are never rejected")
			}
		}
		lived := time.Since(started)
		if bound := credential.Lifetime + credential.Grace; lived < bound || lived > bound+6*time.Minute {
			t.Errorf("refused after %v, want %v", lived, bound)
		}
		time.Sleep(10 * time.Minute)
		if s := w.server.Stats(); s.Allocations != 0 || s.Expired == 0 {
			t.Errorf("%+v", s)
		}
	})
}

func TestClosingStreamDeletesAllocation(t *testing.T) {
	withServer(t, nil, func(w *fixture) {
		r := w.allocateRaw("ann", "TLS")
		_ = r.conn.Close()
		time.Sleep(time.Second)
		if s := w.server.Stats(); s.Allocations != 0 || s.Streams != 0 {
			t.Errorf("%+v", s)
		}
	})
}

// Closing the server while a client disconnects must not return an error.
func TestConcurrentStreamClose(t *testing.T) {
	withServer(t, nil, func(w *fixture) {
		for _, transport := range []string{"TCP", "TLS"} {
			r := w.allocateRaw(transport, transport)
			defer r.conn.Close()
			w.server.mu.Lock()
			all := slices.Collect(maps.Values(w.server.conns))
			w.server.mu.Unlock()
			if len(all) != 1 {
				t.Fatalf("%d streams", len(all))
			}
			for range 2 {
				if err := all[0].Close(); err != nil {
					t.Errorf("%s: %v", transport, err)
				}
			}
		}
	})
}

// TestCloseEndsEverything closes the server while clients are active.
func TestCloseEndsEverything(t *testing.T) {
	withServer(t, nil, func(w *fixture) {
		for transport := range transports {
			r := w.allocateRaw(transport, transport)
			defer r.conn.Close()
		}
		if n := w.server.Stats().Allocations; n != len(transports) {
			t.Errorf("%d allocations", n)
		}
		if err := w.server.Close(); err != nil {
			t.Error(err)
		}
		if s := w.server.Stats(); s.Allocations != 0 || s.Streams != 0 {
			t.Errorf("%+v", s)
		}
		if err := w.server.Close(); err != nil {
			t.Error("closed twice:", err)
		}
	})
}
