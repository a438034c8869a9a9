package edge

import (
	"testing"
	"time"
)

func TestACrowdIsSeveralWhoAreComing(t *testing.T) {
	start := time.Now()
	var c crowd
	round := func(at time.Duration, legs ...*Transport) bool {
		for _, l := range legs {
			c.count(l, start.Add(at))
		}
		c.judge(start.Add(at))
		return c.here.Load()
	}
	leg := func(born time.Duration, connected bool) *Transport {
		l := &Transport{born: start.Add(born)}
		l.open.Store(connected)
		return l
	}
	a, b, d := leg(0, false), leg(0, false), leg(0, false)
	for _, s := range []struct {
		name string
		at   time.Duration
		legs []*Transport
		want bool
	}{
		{"nobody", 0, nil, false},
		{"one", 0, []*Transport{a}, false},
		{"one in another round", 20 * time.Millisecond, []*Transport{b}, false},
		{"one, and many who are in", 40 * time.Millisecond, []*Transport{a, leg(0, true), leg(0, true), leg(0, true)}, false},
		{"two", 60 * time.Millisecond, []*Transport{a, b}, true},
		{"just now", 60*time.Millisecond + crowdStays - 1, nil, true},
		{"no more", 60*time.Millisecond + crowdStays, nil, false},
		{"again", 2 * time.Second, []*Transport{a, b, d}, true},
		{"who do not come", 2*time.Second + comingTime, []*Transport{a, b, d}, false},
	} {
		if got := round(s.at, s.legs...); got != s.want {
			t.Errorf("%s: a crowd %v, want %v", s.name, got, s.want)
		}
	}
}

// While two transports are still connecting, a third client connects and its media arrives.
func TestMediaFlowsInACrowd(t *testing.T) {
	e := listen(t)
	awaited := make([]*Transport, crowdSize)
	for i := range awaited {
		var err error
		if awaited[i], err = e.NewTransport(forwarder{}); err != nil {
			t.Fatal(err)
		}
	}
	eventually(t, "there is a crowd", e.InJoinBurst)
	_, r, c := join(t, e)
	c.sendRTP(1, 1)
	r.wait("media", func() bool { return len(r.rtp[1]) > 0 })
	for _, l := range awaited {
		l.Close()
	}
	eventually(t, "the crowd is gone", func() bool { return !e.InJoinBurst() })
	c.sendRTP(1, 2)
	r.wait("media without a crowd", func() bool { return len(r.rtp[1]) > 1 })
}
