package conference

import (
	"math/rand/v2"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// TestDay runs a meeting on three nodes for 8 rounds of ten minutes, for 13 of an hour in the long tier, or for as many hours
// as ATOLL_DAY says. One client stays at each node throughout. In every round nodes stall, the network partitions for up to
// five minutes, and two guests join, talk and leave. Certificates are renewed after 12 hours and expire after 24; leases are
// renewed every ten seconds. At the end the room must use no more memory and traffic than at the start.
func TestDay(t *testing.T) {
	tier.Sim(t)
	// The test is sequential. A second processor, and frequent collections of so little garbage, would cost 50 % more
	// time.
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	defer debug.SetGCPercent(debug.SetGCPercent(400))
	rounds, period := tier.Pick(8, 13), tier.Pick(10*time.Minute, time.Hour)
	if n, err := strconv.Atoi(os.Getenv("ATOLL_DAY")); err == nil {
		rounds, period = max(n, 4), time.Hour
	}
	inCluster(t, 24, 3, func(t *testing.T, c *cluster) {
		d := day{T: t, cluster: c, random: rand.New(rand.NewPCG(24, 0))}
		for i := range c.nodes {
			cl := c.nodes[i].client()
			cl.ignoresOffers.Store(true) // links without media have slower heartbeats
			cl.join()
			d.residents = append(d.residents, cl)
		}
		wait(time.Minute)
		d.guests()
		before := d.measure()
		heaps := make([]uint64, rounds)
		for round := range rounds {
			began := time.Now()
			d.stalls()
			d.cut()
			d.guests()
			d.checkResidents(round)
			heaps[round] = heap()
			wait(period - time.Since(began))
		}
		after := d.measure()
		t.Logf("first %+v, last %+v, heap by the round %d", before, after, heaps)
		if after.bytes > before.bytes+before.bytes/10 || after.goroutines > before.goroutines+3 { // finalizers count while they run
			t.Errorf("first %+v, last %+v", before, after)
		}
		// What streams remember of departed clients rises and falls, while a leak only rises. The minimum of each half
		// tells them apart.
		if first, last := slices.Min(heaps[:rounds/2]), slices.Min(heaps[rounds/2:]); last > first+first/10 {
			t.Errorf("%d KB in the first half, %d KB in the second", first>>10, last>>10)
		}
	})
}

type day struct {
	*testing.T
	*cluster
	random    *rand.Rand
	residents []*client
}

// isolateNode takes one node off the network for a while.
func (d *day) isolateNode(duration time.Duration) {
	i := d.random.IntN(len(d.nodes))
	d.net.Partition(sites(d.nodes[i:i+1]), slices.Concat(sites(d.nodes[:i]), sites(d.nodes[i+1:])))
	wait(duration)
	d.net.Heal()
	wait(30 * time.Second)
}

// stalls causes outages that are too short to change the sequencer.
func (d *day) stalls() {
	at := d.nodes[0].sequencer()
	for range 5 {
		d.isolateNode(100*time.Millisecond + time.Duration(d.random.IntN(300))*time.Millisecond)
		if now := d.nodes[0].sequencer(); now != at {
			d.Errorf("%s is the sequencer after a stall, not %s", now, at)
			at = now
		}
	}
}

func (d *day) cut() { d.isolateNode(2*time.Second + time.Duration(d.random.IntN(300))*time.Second) }

// guests joins two clients at two nodes. They must hear each other, and then leave.
func (d *day) guests() {
	i := d.random.IntN(len(d.nodes))
	a, b := d.at(i), d.at((i+1)%len(d.nodes))
	wait(3 * time.Second)
	if got := talk(500*time.Millisecond, a, b); got[a][b] == 0 || got[b][a] == 0 {
		d.Errorf("heard %d and %d packets", got[a][b], got[b][a])
	}
	for _, cl := range []*client{a, b} {
		cl.leave()
	}
	wait(30 * time.Second)
}

// checkResidents checks that the permanent clients get each other's presence and chat, and list nobody else.
func (d *day) checkResidents(round int) {
	d.residents[round%len(d.residents)].chat("still here")
	wait(time.Second)
	for _, cl := range d.residents {
		if seen, read := len(cl.occupants()), cl.chats("still here"); seen != len(d.residents) || read != 1 {
			d.Errorf("round %d: %s sees %d and read it %d times", round, cl.id, seen, read)
		}
		cl.trimReceived()
	}
}

// trimReceived drops the received stanzas, except each occupant's last presence.
func (c *client) trimReceived() {
	c.mu.Lock()
	defer c.mu.Unlock()
	var last []*stanza.Element
	for i, st := range c.received {
		later := func(o *stanza.Element) bool { return o.Local == "presence" && o.Attr("from") == st.Attr("from") }
		if st.Local == "presence" && st.Attr("type") == "" && !slices.ContainsFunc(c.received[i+1:], later) {
			last = append(last, st)
		}
	}
	c.received = last
}

type usage struct{ bytes, goroutines uint64 }

// measure returns the goroutines of the idle room, and the bytes that the nodes send in five minutes.
func (d *day) measure() usage {
	sent := func() (bytes uint64) {
		for _, from := range d.nodes {
			for _, to := range d.nodes {
				bytes += d.net.Stats(from.host, to.host).Bytes
			}
		}
		return bytes
	}
	before := sent()
	wait(5 * time.Minute)
	return usage{sent() - before, uint64(runtime.NumGoroutine())}
}
