package congestion

import (
	"testing"
	"time"
)

const (
	ms     = time.Millisecond
	demand = 9e6
)

// path is a fluid model of a bottleneck, and a sender that keeps to its estimate.
type path struct {
	Controller
	now      time.Time
	capacity float64
	buffer   time.Duration
	delay    time.Duration
	drift    time.Duration // of the delay, per second
	loss     float64

	queue, lost float64 // bits and packets
	inFlight    []Report
}

// run returns the mean bitrate that was sent, and the longest queuing delay.
func (p *path) run(d time.Duration) (bitrate float64, maxQueue time.Duration) {
	const step, rtt = 25 * ms, 100 * ms
	p.SetDemand(demand)
	for range d / step {
		p.now, p.delay = p.now.Add(step), p.delay+p.drift*step/time.Second
		sent := demand * step.Seconds()
		if p.Estimate() > 0 {
			sent = min(sent, float64(p.Estimate())*step.Seconds())
		}
		p.queue += sent * (1 - p.loss)
		arrived := min(p.queue, p.capacity*step.Seconds())
		overflow := max(p.queue-arrived-p.capacity*p.buffer.Seconds(), 0)
		p.queue -= arrived + overflow
		p.lost += (overflow + sent*p.loss) / packetBits
		queue := time.Duration(p.queue / p.capacity * float64(time.Second))
		p.inFlight = append(p.inFlight, Report{step, int(sent/packetBits + 0.5), int(p.lost), int(arrived / 8), p.delay + queue})
		p.lost -= float64(int(p.lost))
		if len(p.inFlight) > int(rtt/step) {
			p.OnReport(p.now, rtt+queue, p.inFlight[0])
			p.inFlight = p.inFlight[1:]
		}
		bitrate, maxQueue = bitrate+sent/d.Seconds(), max(maxQueue, queue)
	}
	return bitrate, maxQueue
}

// TestSteadyState runs for an hour, in which a creeping base delay or estimate would show.
func TestSteadyState(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*path)
		want   float64
	}{
		"queue":                 {func(p *path) { p.capacity = 3e6 }, 3e6},
		"slight overload":       {func(p *path) { p.capacity, p.buffer = 8.9e6, time.Second }, 8.9e6},
		"deep queue":            {func(p *path) { p.capacity, p.buffer = 3e6, 3*time.Second }, 3e6},
		"policer":               {func(p *path) { p.capacity, p.buffer = 3e6, 0 }, 3e6},
		"queue and random loss": {func(p *path) { p.capacity, p.loss = 3e6, 0.03 }, 3e6},
		"queue and new route":   {func(p *path) { p.capacity, p.delay = 3e6, p.delay+80*ms }, 3e6},
		"heavy random loss":     {func(p *path) { p.loss = 0.2 }, demand},
		"clock drift":           {func(p *path) { p.drift = ms / 2 }, demand},
	} {
		p := &path{now: time.Unix(1_800_000_000, 0), capacity: 1e9, buffer: 200 * ms, delay: -time.Hour}
		p.run(time.Second)
		c.change(p)
		p.run(90 * time.Second)
		bitrate, queue := p.run(time.Hour)
		if bitrate < 0.85*c.want || bitrate > 1.05*c.want || queue > 100*ms {
			t.Errorf("%s: %.2f Mbit/s with up to %v of queue, want %.2f", name, bitrate/1e6, queue, c.want/1e6)
		}
		p.capacity = 1e9
		p.run(30 * time.Second)
		p.SetDemand(0)
		p.OnReport(p.now, 100*ms, Report{})
		if p.Estimate() != 0 {
			t.Errorf("%s: a limit of %d stays on a free path", name, p.Estimate())
		}
	}
}

func TestAudioBorrowsFromThePacer(t *testing.T) {
	now, c := time.Unix(1_800_000_000, 0), Controller{estimator: estimator{estimate: 800e3}}
	c.OnSent(now, 6000) // 60 ms, of which 10 are burst
	if audio, other := c.PacingDelay(now, 0); audio != 0 || other.Round(ms) != 50*ms {
		t.Errorf("audio waits %v, video %v", audio, other)
	}
	if audio, _ := c.PacingDelay(now, 7000); audio.Round(ms) != 20*ms {
		t.Errorf("audio waits %v", audio)
	}
}

func TestSlowKeepAlivesSetNoLimit(t *testing.T) {
	var c Controller
	now := time.Unix(1_800_000_000, 0)
	for _, delay := range []time.Duration{50 * ms, 95 * ms, 120 * ms, 150 * ms} {
		now = now.Add(5 * time.Second)
		c.OnReport(now, 100*ms, Report{Duration: 5 * time.Second, Packets: 1, Bytes: 80, MinDelay: delay})
	}
	if c.Estimate() != 0 {
		t.Errorf("an idle link is limited to %d bit/s", c.Estimate())
	}
}

// TestPauseIsNotCapacity has the sender pause during heavy loss, as it does when QUIC's window is full.
func TestPauseIsNotCapacity(t *testing.T) {
	const capacity = 2e6
	now, c := time.Unix(1_800_000_000, 0), Controller{estimator: estimator{estimate: 1.1 * capacity, delivered: capacity, capacity: capacity}}
	c.SetDemand(demand)
	full := Report{Duration: interval, Packets: 23, Lost: 2, Bytes: capacity / 80}
	paused := Report{Duration: interval, Packets: 5, Bytes: 500}
	for _, r := range []Report{full, full, paused, paused, full, paused} {
		now = now.Add(r.Duration)
		c.OnReport(now, 100*ms, r)
	}
	if c.Estimate() != backoffFactor*capacity {
		t.Errorf("the estimate is %d on a path that carries %.0f", c.Estimate(), capacity)
	}
}
