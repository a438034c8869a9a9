package bwe

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/packet"
	"github.com/atoll-mesh/atoll/node/sfu/twcc"
)

// estimator is a Line, or another one to compare it with.
type estimator interface {
	OnPacketSent(seq uint16, size int, sent uint32)
	OnFeedback(b []byte, rtt time.Duration, now time.Time) bool
	TargetBitrate() (target Bitrate, known bool)
	ProbeBitrate(now time.Time) Bitrate
	SetDemand(demand Bitrate, now time.Time)
}

// wire is a line with a queue in front, and a sender that follows what an estimator says of it.
type wire struct {
	estimator
	clock    func(time.Duration) // lets time pass for others who look at it
	now      time.Time
	rnd      *rand.Rand
	rate     Bitrate       // bits a second that the line carries
	queue    int           // bytes that wait at most
	delay    time.Duration // each way
	loss     float64
	jitter   time.Duration // that packets take more, at most; none overtakes another
	other    Bitrate       // bits a second that somebody else sends over it
	busy     time.Time
	seq      uint16
	recorder *twcc.Recorder
	arrivals []arriving
	feedback []arriving
	offered  Bitrate // bits a second that would be sent
	owed     float64
	paced    []int
	tokens   float64
	dropped  int
	sent     int
	worst    time.Duration // that a packet waited since the last look
	passed   int           // bytes since then
	waited   time.Duration // all of them
	looked   time.Time
}

type arriving struct {
	at  time.Time
	seq uint16
	b   []byte
}

func newWire() *wire {
	return &wire{
		estimator: new(Estimator), clock: func(time.Duration) {},
		now: time.UnixMilli(1e12), rnd: rand.New(rand.NewPCG(1, 2)), rate: 5e6, queue: 30_000, delay: 20 * time.Millisecond,
		recorder: twcc.New(1), offered: 2e6,
	}
}

// send sends a packet of so many bytes.
func (w *wire) send(size int) {
	w.seq++
	w.sent++
	w.OnPacketSent(w.seq, size, packet.SendTime(w.now))
	if w.busy.Before(w.now) {
		w.busy = w.now
	}
	waits := w.busy.Sub(w.now)
	if int(waits.Seconds()*float64(w.rate)/8) > w.queue || w.rnd.Float64() < w.loss {
		w.dropped++
		return
	}
	w.busy = w.busy.Add(time.Duration(float64(size*8) / float64(w.rate-w.other) * 1e9))
	w.worst = max(w.worst, w.busy.Sub(w.now))
	w.passed, w.waited = w.passed+size, w.waited+w.busy.Sub(w.now)
	at := w.busy.Add(w.delay)
	if w.jitter > 0 {
		at = at.Add(time.Duration(w.rnd.Int64N(int64(w.jitter))))
	}
	if n := len(w.arrivals); n > 0 && at.Before(w.arrivals[n-1].at) {
		at = w.arrivals[n-1].at
	}
	w.arrivals = append(w.arrivals, arriving{at: at, seq: w.seq})
}

// run sends for d: 30 frames a second as large as the limit allows, and probes every second when it wants more.
func (w *wire) run(d time.Duration) {
	const step = 5 * time.Millisecond
	frame := w.now
	for end := w.now.Add(d); w.now.Before(end); w.now = w.now.Add(step) {
		w.clock(step)
		rate := w.offered
		limit, known := w.TargetBitrate()
		if known {
			rate = min(rate, limit)
		}
		if !w.now.Before(frame) {
			frame = frame.Add(time.Second / 30)
			for left := int(rate) / 8 / 30; left > 0; left -= 1100 {
				w.paced = append(w.paced, min(left, 1100)+40)
			}
		}
		// Over a line with a limit packets go as they fit.
		w.tokens = min(w.tokens+1.3*float64(limit)/8*step.Seconds(), 1.3*float64(limit)/8*0.02)
		for len(w.paced) > 0 && (!known || w.tokens > 0) {
			w.tokens -= float64(w.paced[0])
			w.send(w.paced[0])
			w.paced = w.paced[1:]
		}
		if !known {
			w.tokens = 0
		}
		if known && limit < w.offered {
			w.owed += float64(w.ProbeBitrate(w.now)) * step.Seconds() / 8
		}
		if w.owed >= 200 {
			w.send(int(w.owed))
			w.owed = 0
		}
		for len(w.arrivals) > 0 && !w.arrivals[0].at.After(w.now) {
			w.recorder.Record(w.arrivals[0].seq, w.arrivals[0].at)
			w.arrivals = w.arrivals[1:]
		}
		for w.recorder.Due(w.now) {
			w.feedback = append(w.feedback, arriving{at: w.now.Add(w.delay), b: w.recorder.AppendFeedback(nil, 2, w.now)})
		}
		for len(w.feedback) > 0 && !w.feedback[0].at.After(w.now) {
			w.OnFeedback(w.feedback[0].b[12:], 2*w.delay, w.now)
			w.feedback = w.feedback[1:]
		}
		w.SetDemand(w.offered, w.now)
	}
}

// look is how it went since the last one.
type look struct {
	rate    Bitrate // bits a second that passed
	dropped float64 // part of the packets
	mean    time.Duration
	worst   time.Duration // that packets waited
}

func (w *wire) look() look {
	l := look{
		rate: Bitrate(float64(8*w.passed) / w.now.Sub(w.looked).Seconds()), dropped: float64(w.dropped) / float64(max(1, w.sent)),
		mean: (w.waited / time.Duration(max(1, w.sent-w.dropped))).Round(time.Millisecond), worst: w.worst.Round(time.Millisecond),
	}
	w.dropped, w.sent, w.worst, w.passed, w.waited, w.looked = 0, 0, 0, 0, 0, w.now
	return l
}

// TestALineThatFallsAndComesBack from 5 Mbit/s to 300 kbit/s for 20 s.
func TestALineThatFallsAndComesBack(t *testing.T) {
	w := newWire()
	w.run(10 * time.Second)
	if _, known := w.TargetBitrate(); known || w.look().dropped > 0 {
		t.Fatal("a limit on a line with room")
	}
	w.rate = 300_000
	w.run(time.Second)
	w.look()
	for i := range 9 {
		w.run(2 * time.Second)
		l := w.look()
		t.Logf("%2d s: %+v", 2*i+3, l)
		if l.rate < 150_000 || i > 0 && l.rate < 225_000 || l.dropped > 0.01 || i > 1 && l.worst > 300*time.Millisecond {
			t.Errorf("after %d s", 2*i+3)
		}
	}
	w.rate = 5e6
	back := w.now
	for {
		w.run(100 * time.Millisecond)
		if limit, known := w.TargetBitrate(); !known || limit >= w.offered {
			break
		}
		if w.now.Sub(back) > 15*time.Second {
			t.Fatal("it never comes back")
		}
	}
	t.Logf("back after %v", w.now.Sub(back))
	if took := w.now.Sub(back); took > 8*time.Second {
		t.Errorf("back after %v", took)
	}
}

// TestLossThatIsNoLimit: what gets lost on its way at any rate takes nothing away.
func TestLossThatIsNoLimit(t *testing.T) {
	for _, loss := range []float64{0.02, 0.05, 0.1, 0.2, 0.35} {
		w := newWire()
		w.loss, w.delay = loss, 50*time.Millisecond
		w.run(30 * time.Second)
		if limit, known := w.TargetBitrate(); known && limit < w.offered*8/10 {
			t.Errorf("loss %v: limit %d of %d", loss, limit, w.offered)
		}
	}
}

// TestLimits: on lines of several kinds most of the room is used, and little is dropped.
func TestLimits(t *testing.T) {
	for name, c := range map[string]struct {
		rate, other Bitrate
		queue       int
		delay       time.Duration
		least       float64 // of the rate that is left
	}{
		"short queue":     {1e6, 0, 6_000, 20 * time.Millisecond, 0.5},
		"long queue":      {1e6, 0, 200_000, 20 * time.Millisecond, 0.7},
		"far away":        {1e6, 0, 30_000, 150 * time.Millisecond, 0.6},
		"somebody beside": {2e6, 1e6, 50_000, 30 * time.Millisecond, 0.6},
		"very thin":       {150_000, 0, 20_000, 40 * time.Millisecond, 0.6},
	} {
		w := newWire()
		w.rate, w.queue, w.other, w.delay = c.rate, c.queue, c.other, c.delay
		w.run(5 * time.Second)
		w.look()
		w.run(60 * time.Second)
		l := w.look()
		t.Logf("%s: %+v", name, l)
		if room := float64(c.rate - c.other); float64(l.rate) < c.least*room || l.dropped > 0.1 {
			t.Error(name)
		}
	}
}

func (l look) String() string {
	return fmt.Sprintf("%5d kbit/s, %4.1f %% dropped, waited %4d ms, at most %4d", l.rate/1000, 100*l.dropped, l.mean.Milliseconds(), l.worst.Milliseconds())
}

// TestLoss: how much gets lost, and for how long at a time.
func TestLoss(t *testing.T) {
	for _, c := range []struct {
		name        string
		loss        float64
		burst       time.Duration // that everything is lost, each 400 ms
		least, most float64
		short, long time.Duration
	}{
		{"nothing", 0, 0, 0, 0, 0, 0},
		{"single ones", 0.1, 0, 0.04, 0.2, 0, 0},
		{"a fifth", 0.2, 0, 0.1, 0.3, 0, 0},
		{"40 ms each", 0, 40 * time.Millisecond, 0.04, 0.2, 15 * time.Millisecond, 45 * time.Millisecond},
	} {
		w := newWire()
		w.loss, w.rate = c.loss, 20e6
		for range 50 {
			w.run(400*time.Millisecond - c.burst)
			w.loss = 1
			w.run(c.burst)
			w.loss = c.loss
		}
		loss, burst := w.estimator.(*Estimator).Loss()
		if loss < c.least || loss > c.most || burst < c.short || burst > c.long {
			t.Errorf("%s: %.1f %%, for %v", c.name, 100*loss, burst)
		}
	}
}

// TestALongerWay: packets that take longer from some moment on, with a fifth of them lost, are no sign of a queue.
func TestALongerWay(t *testing.T) {
	for _, more := range []time.Duration{0, 30 * time.Millisecond, 50 * time.Millisecond, 150 * time.Millisecond} {
		for _, loss := range []float64{0, 0.2} {
			for _, jitter := range []time.Duration{0, 20 * time.Millisecond, 60 * time.Millisecond} {
				w := newWire()
				w.jitter, w.offered = jitter, 600_000
				w.run(15 * time.Second)
				w.delay, w.loss = w.delay+more, loss
				w.run(10 * time.Second)
				w.look()
				w.run(10 * time.Second)
				l := w.look()
				t.Logf("%v more, %v lost, %v jitter: %v", more, loss, jitter, l)
				if float64(l.rate) < (0.75-0.7*loss)*float64(w.offered) {
					t.Errorf("%v more, %v lost, %v jitter: %v", more, loss, jitter, l)
				}
			}
		}
	}
}

// TestLossForWantOfRoom: what gets lost when a line falls is none of its own, which would have to be repaired for long.
func TestLossForWantOfRoom(t *testing.T) {
	w := newWire()
	l := w.estimator.(*Estimator)
	w.rate, w.offered = 4e6, 3.5e6
	w.run(5 * time.Second)
	w.rate, w.queue = 1e6, 25_000
	w.run(2 * time.Second)
	if part, burst := l.Loss(); w.dropped < 20 || part > 0.005 || burst > 0 {
		t.Errorf("%.3f of the packets lost, for %v, after %d did not fit", part, burst, w.dropped)
	}
	w.rate, w.loss = 4e6, 0.1
	w.run(2 * time.Second)
	if part, _ := l.Loss(); part < 0.05 || part > 0.2 {
		t.Errorf("%.3f of the packets lost at random, want 0.1", part)
	}
}

// TestALossyLineThatGetsLonger goes on to be known as a lossy one: sound is repaired all the time.
func TestALossyLineThatGetsLonger(t *testing.T) {
	for _, more := range []time.Duration{30 * time.Millisecond, 50 * time.Millisecond, 100 * time.Millisecond} {
		w := newWire()
		l := w.estimator.(*Estimator)
		w.offered, w.loss = 600_000, 0.1
		w.run(5 * time.Second)
		w.loss, w.delay = 0.2, w.delay+more
		least := 1.0
		for range 100 {
			w.run(50 * time.Millisecond)
			part, _ := l.Loss()
			least = min(least, part)
		}
		if least < 0.03 {
			t.Errorf("%v more: taken to lose %.3f for a while", more, least)
		}
	}
}
