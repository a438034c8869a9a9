package bwe

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/twcc"
)

// estimator is an Estimator, or another implementation to compare it with.
type estimator interface {
	OnPacketSent(seq uint16, size int, now time.Time)
	OnFeedback(b []byte, now time.Time) bool
	TargetBitrate() Bitrate
	ProbeBitrate(now time.Time) Bitrate
	SetDemand(demand Bitrate, now time.Time)
}

// simulation is a bottleneck link with a queue, and a sender that follows an estimator.
type simulation struct {
	estimator
	clock        func(time.Duration) // advances the clock of an estimator that reads its own
	now          time.Time
	rnd          *rand.Rand
	rate         Bitrate       // capacity of the link
	queue        int           // capacity of the queue in bytes
	delay        time.Duration // one-way
	loss         float64
	jitter       time.Duration // maximum extra delay; packets are not reordered
	crossTraffic Bitrate
	busyUntil    time.Time
	seq          uint16
	recorder     *twcc.Recorder
	arrivals     []timed
	feedback     []timed
	demand       Bitrate // what the sender would send without a limit
	bytesDue     float64
	packetSize   int
	dropped      int
	sent         int
	maxDelay     time.Duration // longest queuing delay since the last measurement
	delivered    int           // bytes delivered since then
	totalDelay   time.Duration // total queuing delay since then
	measuredAt   time.Time
}

type timed struct {
	at  time.Time
	seq uint16
	b   []byte
}

func newSimulation() *simulation {
	return &simulation{
		estimator: new(Estimator), clock: func(time.Duration) {},
		now: time.UnixMilli(1e12), rnd: rand.New(rand.NewPCG(1, 2)), rate: 5e6, queue: 30_000, delay: 20 * time.Millisecond,
		recorder: twcc.New(1), demand: 2e6, packetSize: 1140,
	}
}

// send sends a packet of size bytes.
func (w *simulation) send(size int) {
	w.seq++
	w.sent++
	w.OnPacketSent(w.seq, size, w.now)
	if w.busyUntil.Before(w.now) {
		w.busyUntil = w.now
	}
	queueDelay := w.busyUntil.Sub(w.now)
	if int(queueDelay.Seconds()*float64(w.rate)/8) > w.queue || w.rnd.Float64() < w.loss {
		w.dropped++
		return
	}
	w.busyUntil = w.busyUntil.Add(time.Duration(float64(size*8) / float64(w.rate-w.crossTraffic) * 1e9))
	w.maxDelay = max(w.maxDelay, w.busyUntil.Sub(w.now))
	w.delivered, w.totalDelay = w.delivered+size, w.totalDelay+w.busyUntil.Sub(w.now)
	at := w.busyUntil.Add(w.delay)
	if w.jitter > 0 {
		at = at.Add(time.Duration(w.rnd.Int64N(int64(w.jitter))))
	}
	if n := len(w.arrivals); n > 0 && at.Before(w.arrivals[n-1].at) {
		at = w.arrivals[n-1].at
	}
	w.arrivals = append(w.arrivals, timed{at: at, seq: w.seq})
}

// run sends at the target bitrate for d, as an ideal encoder would, or at that of a probe. The scenarios of package sfu
// have real layers and the real pacer.
func (w *simulation) run(d time.Duration) {
	const step = 5 * time.Millisecond
	for end := w.now.Add(d); w.now.Before(end); w.now = w.now.Add(step) {
		w.clock(step)
		rate := max(min(w.demand, cmp.Or(w.TargetBitrate(), w.demand)), w.ProbeBitrate(w.now))
		size := int(min(rate.Bytes(time.Second/30), float64(w.packetSize)))
		for w.bytesDue += rate.Bytes(step); w.bytesDue >= float64(size); w.bytesDue -= float64(size) {
			w.send(size)
		}
		for len(w.arrivals) > 0 && !w.arrivals[0].at.After(w.now) {
			w.recorder.Record(w.arrivals[0].seq, w.arrivals[0].at)
			w.arrivals = w.arrivals[1:]
		}
		for w.recorder.Due(w.now) {
			w.feedback = append(w.feedback, timed{at: w.now.Add(w.delay), b: w.recorder.AppendFeedback(nil, 2, w.now)})
		}
		for len(w.feedback) > 0 && !w.feedback[0].at.After(w.now) {
			w.OnFeedback(w.feedback[0].b[12:], w.now)
			w.feedback = w.feedback[1:]
		}
		w.SetDemand(w.demand, w.now)
	}
}

// measurement covers the time since the previous one.
type measurement struct {
	rate      Bitrate // delivered
	dropped   float64 // ratio of packets
	meanDelay time.Duration
	maxDelay  time.Duration // queuing delay
}

func (w *simulation) measure() measurement {
	l := measurement{
		rate: Bitrate(float64(8*w.delivered) / w.now.Sub(w.measuredAt).Seconds()), dropped: float64(w.dropped) / float64(max(1, w.sent)),
		meanDelay: (w.totalDelay / time.Duration(max(1, w.sent-w.dropped))).Round(time.Millisecond), maxDelay: w.maxDelay.Round(time.Millisecond),
	}
	w.dropped, w.sent, w.maxDelay, w.delivered, w.totalDelay, w.measuredAt = 0, 0, 0, 0, 0, w.now
	return l
}

// The capacity drops from 5 Mbit/s to 300 kbit/s for 20 s.
func TestCapacityDropAndRecovery(t *testing.T) {
	w := newSimulation()
	w.run(10 * time.Second)
	if w.TargetBitrate() > 0 || w.measure().dropped > 0 {
		t.Fatal("an estimate on an uncongested link")
	}
	w.rate = 300_000
	w.run(time.Second)
	w.measure()
	for i := range 9 {
		w.run(2 * time.Second)
		l := w.measure()
		t.Logf("%2d s: %+v", 2*i+3, l)
		if l.rate < 150_000 || i > 0 && l.rate < 225_000 || l.dropped > 0.01 || i > 1 && l.maxDelay > 300*time.Millisecond {
			t.Errorf("after %d s", 2*i+3)
		}
	}
	w.rate = 5e6
	back := w.now
	for {
		w.run(100 * time.Millisecond)
		if limit := w.TargetBitrate(); limit == 0 || limit >= w.demand {
			break
		}
		if w.now.Sub(back) > 15*time.Second {
			t.Fatal("the estimate never recovers")
		}
	}
	t.Logf("recovered after %v", w.now.Sub(back))
	if took := w.now.Sub(back); took > 8*time.Second {
		t.Errorf("recovered after %v", took)
	}
}

func TestRandomLossDoesNotLowerEstimate(t *testing.T) {
	for _, loss := range []float64{0.02, 0.05, 0.1, 0.2, 0.35} {
		w := newSimulation()
		w.loss, w.delay = loss, 50*time.Millisecond
		w.run(30 * time.Second)
		if limit := w.TargetBitrate(); limit > 0 && limit < w.demand*8/10 {
			t.Errorf("loss %v: limit %d of %d", loss, limit, w.demand)
		}
	}
}

// On several kinds of links most of the capacity is used, and little is dropped.
func TestUtilization(t *testing.T) {
	for name, c := range map[string]struct {
		rate, other Bitrate
		queue       int
		delay       time.Duration
		minShare    float64 // fraction of the capacity that cross traffic leaves
	}{
		"short queue":   {1e6, 0, 6_000, 20 * time.Millisecond, 0.5},
		"long queue":    {1e6, 0, 200_000, 20 * time.Millisecond, 0.7},
		"long delay":    {1e6, 0, 30_000, 150 * time.Millisecond, 0.6},
		"cross traffic": {2e6, 1e6, 50_000, 30 * time.Millisecond, 0.6},
		"low capacity":  {150_000, 0, 20_000, 40 * time.Millisecond, 0.6},
	} {
		w := newSimulation()
		w.rate, w.queue, w.crossTraffic, w.delay = c.rate, c.queue, c.other, c.delay
		w.run(5 * time.Second)
		w.measure()
		w.run(60 * time.Second)
		l := w.measure()
		t.Logf("%s: %+v", name, l)
		if available := float64(c.rate - c.other); float64(l.rate) < c.minShare*available || l.dropped > 0.1 {
			t.Error(name)
		}
	}
}

func (l measurement) String() string {
	return fmt.Sprintf("%5d kbit/s, %4.1f %% dropped, mean delay %4d ms, max %4d", l.rate/1000, 100*l.dropped, l.meanDelay.Milliseconds(), l.maxDelay.Milliseconds())
}

func TestLossRatioAndBurstDuration(t *testing.T) {
	for _, c := range []struct {
		name               string
		loss               float64
		burst              time.Duration // of total loss, every 400 ms
		minRatio, maxRatio float64
		short, long        time.Duration
	}{
		{"no loss", 0, 0, 0, 0, 0, 0},
		{"isolated", 0.1, 0, 0.04, 0.2, 0, 0},
		{"20 %", 0.2, 0, 0.1, 0.3, 0, 0},
		{"bursts of 40 ms", 0, 40 * time.Millisecond, 0.04, 0.2, 15 * time.Millisecond, 45 * time.Millisecond},
	} {
		w := newSimulation()
		w.loss, w.rate = c.loss, 20e6
		for range 50 {
			w.run(400*time.Millisecond - c.burst)
			w.loss = 1
			w.run(c.burst)
			w.loss = c.loss
		}
		loss, burst := w.estimator.(*Estimator).Loss()
		if loss < c.minRatio || loss > c.maxRatio || burst < c.short || burst > c.long {
			t.Errorf("%s: %.1f %%, for %v", c.name, 100*loss, burst)
		}
	}
}

// A step in the transit time is not a queue, even with 20 % loss.
func TestLongerRouteIsNotCongestion(t *testing.T) {
	for _, extra := range []time.Duration{0, 30 * time.Millisecond, 50 * time.Millisecond, 150 * time.Millisecond} {
		for _, loss := range []float64{0, 0.2} {
			for _, jitter := range []time.Duration{0, 20 * time.Millisecond, 60 * time.Millisecond} {
				w := newSimulation()
				w.jitter, w.demand = jitter, 600_000
				w.run(15 * time.Second)
				w.delay, w.loss = w.delay+extra, loss
				w.run(10 * time.Second)
				w.measure()
				w.run(10 * time.Second)
				l := w.measure()
				t.Logf("%v extra delay, %v lost, %v jitter: %v", extra, loss, jitter, l)
				if float64(l.rate) < (0.75-0.7*loss)*float64(w.demand) {
					t.Errorf("%v extra delay, %v lost, %v jitter: %v", extra, loss, jitter, l)
				}
			}
		}
	}
}

// Loss during a capacity drop must not count as random loss, which would keep redundancy on for a long time.
func TestCongestionLossIsNotRandomLoss(t *testing.T) {
	w := newSimulation()
	l := w.estimator.(*Estimator)
	w.rate, w.demand = 4e6, 3.5e6
	w.run(5 * time.Second)
	w.rate, w.queue = 1e6, 25_000
	w.run(2 * time.Second)
	if ratio, burst := l.Loss(); w.dropped < 20 || ratio > 0.005 || burst > 0 {
		t.Errorf("%.3f of the packets lost, for %v, after %d tail drops", ratio, burst, w.dropped)
	}
	w.rate, w.loss = 4e6, 0.1
	w.run(2 * time.Second)
	if ratio, _ := l.Loss(); ratio < 0.05 || ratio > 0.2 {
		t.Errorf("%.3f of the packets lost at random, want 0.1", ratio)
	}
}

// The loss ratio stays known when the route becomes longer, so that audio redundancy stays on.
func TestRandomLossSurvivesRouteChange(t *testing.T) {
	for _, extra := range []time.Duration{30 * time.Millisecond, 50 * time.Millisecond, 100 * time.Millisecond} {
		w := newSimulation()
		l := w.estimator.(*Estimator)
		w.demand, w.loss = 600_000, 0.1
		w.run(5 * time.Second)
		w.loss, w.delay = 0.2, w.delay+extra
		minRatio := 1.0
		for range 100 {
			w.run(50 * time.Millisecond)
			ratio, _ := l.Loss()
			minRatio = min(minRatio, ratio)
		}
		if minRatio < 0.03 {
			t.Errorf("%v extra delay: loss ratio fell to %.3f", extra, minRatio)
		}
	}
}
