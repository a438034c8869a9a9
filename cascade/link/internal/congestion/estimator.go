package congestion

import "time"

const (
	interval     = 100 * time.Millisecond
	minBitrate   = 300e3
	packetBits   = 8 * 1200
	limitTimeout = 10 * time.Second

	backoffFactor     = 0.85
	maxFutileBackoffs = 3
	slowGrowth        = 0.08 // per second
	fastGrowth        = 0.6

	competingTimeout = 20 * time.Second
	deepQueueDelay   = 250 * time.Millisecond
	deepQueueTimeout = 3 * time.Second
)

// estimator estimates the capacity of a path, in bits per second on the wire.
type estimator struct {
	estimate   float64 // 0: no limit
	delivered  float64 // smoothed
	packetRate float64 // of first transmissions, smoothed

	current Report
	delay   delayDetector
	loss    lossDetector

	lastBackoff    time.Time
	capacity       float64 // before the last back-off
	backoffs       int     // in a row
	firstBackoff   float64 // the estimate after the first of them
	competingSince time.Time
	minDelay       time.Duration // since then
}

func (e *estimator) update(now time.Time, rtt time.Duration, report Report) {
	e.current.add(report)
	if e.current.Duration < interval || e.current.Packets == 0 {
		return
	}
	r := e.current
	e.current = Report{}
	e.delivered += (r.bitrate() - e.delivered) / 4
	e.packetRate += (float64(r.Packets)/r.Duration.Seconds() - e.packetRate) / 4
	e.delay.add(now, r.MinDelay)
	if now.Sub(e.lastBackoff) < rtt+interval {
		return // the report is about packets from before the back-off
	}
	e.loss.add(r, e.estimate > e.capacity)
	switch {
	case e.loss.overusing():
		e.onHeavyLoss(now)
	case e.competing(now):
		e.compete(now, rtt, r)
	case e.delay.overused > 0:
		e.onQueue(now, r)
	case e.loss.samples == 0:
		if !e.loss.suspect {
			e.backoffs = 0
		}
		e.grow(r, e.growth())
	}
}

func (e *estimator) onHeavyLoss(now time.Time) {
	if e.backoffs < maxFutileBackoffs {
		e.backOff(now, e.loss.heavy.bitrate())
		return
	}
	e.loss.tolerated = e.loss.heavy.loss()
	e.undoBackoffs()
}

func (e *estimator) onQueue(now time.Time, r Report) {
	switch {
	case e.delay.draining(), e.estimate == 0 && e.delay.overused < 2:
	case e.backoffs >= maxFutileBackoffs:
		e.competingSince, e.minDelay = now, r.MinDelay
		e.undoBackoffs()
	case e.delay.growing() || r.loss() > maxRandomLoss:
		e.backOff(now, r.bitrate())
	case e.estimate == 0:
		e.backOff(now, max(r.bitrate(), e.delivered))
	default:
		e.backOff(now, e.estimate)
	}
}

func (e *estimator) competing(now time.Time) bool {
	if e.delay.queue > deepQueueDelay {
		return now.Sub(e.competingSince) < deepQueueTimeout
	}
	return now.Sub(e.competingSince) < competingTimeout
}

// compete is the AIMD of TCP Reno. Delay that does not vary is a longer route and no queue, so loss at the lowest delay is random.
func (e *estimator) compete(now time.Time, rtt time.Duration, r Report) {
	e.minDelay = min(e.minDelay, r.MinDelay)
	round := max(rtt, interval).Seconds()
	additive := packetBits / round / round
	switch {
	case r.MinDelay < e.minDelay+e.delay.threshold()/2:
		e.grow(r, max(additive, e.growth()))
	case r.Lost > 0:
		e.backOff(now, max(e.estimate, e.delivered))
		e.backoffs = 0
	default:
		e.grow(r, additive)
	}
}

func (e *estimator) backOff(now time.Time, from float64) {
	if e.estimate > 0 {
		from = min(from, e.estimate)
	}
	if e.backoffs == 0 || from < e.estimate {
		e.capacity = from
	}
	e.estimate, e.lastBackoff = max(backoffFactor*from, minBitrate), now
	if e.backoffs == 0 {
		e.firstBackoff = e.estimate
	}
	e.backoffs++
	e.loss.restart()
}

func (e *estimator) undoBackoffs() {
	e.estimate, e.backoffs = e.firstBackoff, 0
	e.loss.restart()
}

// growth returns by how much the estimate grows in a second.
func (e *estimator) growth() float64 {
	if backoffFactor*min(e.estimate, e.delivered) > e.capacity && e.delay.empty() {
		return fastGrowth * e.estimate
	}
	return slowGrowth * e.estimate
}

// grow raises an estimate that is in use.
func (e *estimator) grow(r Report, perSecond float64) {
	if e.estimate > 0 && e.estimate < 2*e.delivered {
		e.estimate += perSecond * min(r.Duration, 2*interval).Seconds()
	}
}

// expire lifts a limit that has not been met for a while.
func (e *estimator) expire(now time.Time) {
	if now.Sub(e.lastBackoff) > limitTimeout && e.delivered < backoffFactor*e.estimate {
		e.estimate, e.backoffs = 0, 0
	}
}
