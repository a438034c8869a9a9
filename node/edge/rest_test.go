package edge

import (
	"sync/atomic"
	"testing"
	"time"
)

type rester struct {
	tickCounter
	flag atomic.Bool
}

func (r *rester) Resting() *atomic.Bool { return &r.flag }

func TestRestingTransportIsTickedOnceASecond(t *testing.T) {
	e, r := listen(t), new(rester)
	r.flag.Store(true)
	transport, _, _ := connectDirectly(t, e, r)
	eventually(t, "the first tick", func() bool { return r.times.Load() > 0 })
	s := &shard{edge: e, index: 1}
	s.members.Store(&members{transports: []*Transport{transport}})
	k, now := ticker{shard: s}, time.Now().Add(5*time.Second) // ahead of the edge's own rounds
	ticksInASecond := func() (ticks int) {
		for range time.Second / tickInterval {
			now = now.Add(tickInterval)
			k.run(now)
			ticks += k.next
		}
		return ticks
	}
	resting := ticksInASecond()
	r.flag.Store(false)
	awake := ticksInASecond()
	r.flag.Store(true)
	transport.Contest()
	contested := ticksInASecond()
	if resting != 1 || awake != 50 || contested != 50 {
		t.Errorf("%d ticks at rest, %d awake and %d in a contest, want 1, 50 and 50", resting, awake, contested)
	}
}
