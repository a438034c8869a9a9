package edge

import (
	"strconv"
	"testing"
	"time"
)

func TestJoinBurstDetection(t *testing.T) {
	start := time.Now()
	var c joinBurst
	round := func(at time.Duration, transports ...*Transport) bool {
		connecting := 0
		for _, tr := range transports {
			if tr.isConnecting(start.Add(at)) {
				connecting++
			}
		}
		c.update(connecting, start.Add(at))
		return c.active.Load()
	}
	transport := func(born time.Duration, connected bool) *Transport {
		tr := &Transport{created: start.Add(born)}
		tr.delivering.Store(connected)
		return tr
	}
	a, b, d := transport(0, false), transport(0, false), transport(0, false)
	for _, s := range []struct {
		name       string
		at         time.Duration
		transports []*Transport
		want       bool
	}{
		{"nobody", 0, nil, false},
		{"one", 0, []*Transport{a}, false},
		{"one in another round", 20 * time.Millisecond, []*Transport{b}, false},
		{"one, and many connected", 40 * time.Millisecond, []*Transport{a, transport(0, true), transport(0, true), transport(0, true)}, false},
		{"two", 60 * time.Millisecond, []*Transport{a, b}, true},
		{"within the hold time", 60*time.Millisecond + joinBurstHold - 1, nil, true},
		{"after the hold time", 60*time.Millisecond + joinBurstHold, nil, false},
		{"again", 2 * time.Second, []*Transport{a, b, d}, true},
		{"clients that never connect", 2*time.Second + connectWindow, []*Transport{a, b, d}, false},
	} {
		if got := round(s.at, s.transports...); got != s.want {
			t.Errorf("%s: join burst %v, want %v", s.name, got, s.want)
		}
	}
}

// While two transports of different shards are still connecting, a third client connects and its media arrives.
func TestMediaFlowsDuringJoinBurst(t *testing.T) {
	e := listen(t)
	awaited := make([]*Transport, joinBurstSize)
	for i := range awaited {
		var err error
		if awaited[i], err = e.NewTransport(member{room: strconv.Itoa(i)}); err != nil {
			t.Fatal(err)
		}
	}
	eventually(t, "the join burst begins", func() bool { return len(e.JoinBursts()) > 0 && e.InJoinBurst() })
	_, r, c := join(t, e)
	c.sendRTP(1, 1)
	r.wait("media", func() bool { return len(r.rtp[1]) > 0 })
	for _, tr := range awaited {
		tr.Close()
	}
	eventually(t, "the join burst ends", func() bool { return !e.InJoinBurst() })
	c.sendRTP(1, 2)
	r.wait("media after the join burst", func() bool { return len(r.rtp[1]) > 1 })
}
