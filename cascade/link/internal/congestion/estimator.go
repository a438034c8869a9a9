package congestion

import (
	"math"
	"time"
)

const (
	interval     = 100 * time.Millisecond
	minBitrate   = 300e3
	packetBits   = 8 * 1200
	limitTimeout = 10 * time.Second

	backoffFactor     = 0.85
	minOverflowLoss   = 3 // packets in an interval
	maxFutileBackoffs = 3
	slowGrowth        = 0.08 // per second
	fastGrowth        = 0.6

	minCompetingTime = 20 * time.Second
	maxCompetingTime = time.Minute
	peakTimeConstant = time.Minute
	minShare         = 0.6 // of the peak
	soleShare        = 0.8
	deepQueueDelay   = 250 * time.Millisecond
	deepQueueTimeout = 3 * time.Second
)

// estimator estimates the capacity of a path, in bits per second on the wire.
type estimator struct {
	estimate   float64 // 0: no limit
	delivered  float64 // smoothed
	peak       float64 // what the path has carried for this link alone
	packetRate float64 // of first transmissions, smoothed

	current Report
	delay   delayDetector
	loss    lossDetector

	lastBackoff    time.Time
	capacity       float64 // before the last back-off
	backoffs       int     // in a row
	firstBackoff   float64 // the estimate after the first of them
	competing      bool    // the queue counts as another flow's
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
	e.competing = e.competing && now.Sub(e.competingSince) < e.competingTimeout()
	if !e.competing {
		e.peak *= math.Exp(-r.Duration.Seconds() / peakTimeConstant.Seconds())
	}
	e.peak = max(e.peak, e.delivered)
	if now.Sub(e.lastBackoff) < rtt+interval {
		return // the report is about packets from before the back-off
	}
	probing := !e.competing && e.estimate > e.capacity && backoffFactor*e.delivered < e.capacity
	e.loss.add(r, probing)
	switch {
	case e.loss.overusing(probing):
		e.onHeavyLoss(now)
	case e.competing:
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
		e.backOff(now, e.loss.carried)
		e.peak = max(backoffFactor*e.peak, e.capacity)
		return
	}
	e.loss.tolerated = e.loss.heavy.loss()
	e.undoBackoffs()
}

func (e *estimator) onQueue(now time.Time, r Report) {
	overflow := r.Lost >= minOverflowLoss && r.loss() > maxRandomLoss
	switch {
	case e.delay.draining():
	case e.estimate == 0 && max(r.bitrate(), e.delivered) < minBitrate/2: // an idle link causes no queue
	case e.estimate == 0 && (e.delay.overused < 2 || e.delay.step() && !overflow):
	case e.backoffs >= maxFutileBackoffs:
		e.competing = true
		e.competingSince = now
		e.minDelay = r.MinDelay
		e.undoBackoffs()
	case e.delay.growing() || overflow:
		e.backOff(now, r.bitrate())
	case e.estimate == 0:
		e.backOff(now, max(r.bitrate(), e.delivered))
	default:
		e.backOff(now, e.estimate)
	}
}

func (e *estimator) competingTimeout() time.Duration {
	switch {
	case e.delay.queue > deepQueueDelay:
		return deepQueueTimeout
	case e.capacity > soleShare*e.peak: // the other flow may have ended
		return minCompetingTime
	}
	return maxCompetingTime
}

// compete is the AIMD of TCP Reno. Delay that does not vary is a longer route and no queue, so loss at the lowest delay is random.
func (e *estimator) compete(now time.Time, rtt time.Duration, r Report) {
	e.minDelay = min(e.minDelay, r.MinDelay)
	round := max(rtt, interval).Seconds()
	additive := packetBits / round / round
	switch {
	case r.MinDelay < e.minDelay+e.delay.threshold()/2:
		e.grow(r, max(additive, e.growth()))
	case r.Lost <= 0 || e.estimate < minShare*e.peak:
		e.grow(r, additive)
	case backoffFactor*e.estimate > minShare*e.peak:
		e.backOff(now, e.estimate)
		e.backoffs = 0
	}
}

func (e *estimator) backOff(now time.Time, from float64) {
	if e.estimate > 0 {
		from = min(from, e.estimate)
	}
	if e.backoffs == 0 || from < e.estimate {
		e.capacity = from
	}
	e.estimate = max(backoffFactor*from, minBitrate)
	e.lastBackoff = now
	if e.backoffs == 0 {
		e.firstBackoff = e.estimate
	}
	e.backoffs++
	e.loss.restart()
}

func (e *estimator) undoBackoffs() {
	e.estimate = e.firstBackoff
	e.backoffs = 0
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

// expire lifts a limit that has not been met for a while. Beside a competing flow the limit stays, so that back-offs start from above the demand.
func (e *estimator) expire(now time.Time) {
	if now.Sub(e.lastBackoff) > limitTimeout && now.Sub(e.competingSince) > maxCompetingTime+limitTimeout && e.delivered < backoffFactor*e.estimate {
		e.estimate = 0
		e.backoffs = 0
	}
}
