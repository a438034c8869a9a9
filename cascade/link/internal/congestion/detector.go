package congestion

import (
	"slices"
	"time"
)

const (
	maxQueueDelay   = 35 * time.Millisecond
	minQueueTrend   = 8 * time.Millisecond // per interval
	baseDelayPeriod = 5 * time.Second

	maxRandomLoss  = 0.12
	maxProbingLoss = 0.03
	minLossPackets = 80
	minLossSamples = 3
)

// delayDetector measures queuing delay against a base delay, which is kept as in LEDBAT (RFC 6817).
type delayDetector struct {
	minima    []time.Duration // one for each of the last periods
	periodEnd time.Time
	previous  time.Duration
	jitter    time.Duration // by how much the trend usually changes

	queue    time.Duration
	trend    time.Duration
	overused int           // intervals in a row
	lowest   time.Duration // queue of those intervals
}

func (d *delayDetector) add(now time.Time, delay time.Duration) {
	if d.minima == nil {
		d.previous = delay
	}
	if now.After(d.periodEnd) {
		const periods = 6
		d.minima = append(slices.Delete(d.minima, 0, len(d.minima)/periods), delay)
		d.periodEnd = now.Add(baseDelayPeriod)
	}
	newest := &d.minima[len(d.minima)-1]
	*newest = min(*newest, delay)
	trend := delay - d.previous
	d.jitter += (min((trend-d.trend).Abs(), maxQueueDelay) - d.jitter) / 16
	d.queue = delay - slices.Min(d.minima)
	d.trend = trend
	d.previous = delay
	if d.overused == 0 || d.queue < d.lowest {
		d.lowest = d.queue
	}
	d.overused++
	if d.queue <= d.threshold() {
		d.overused = 0
	}
}

func (d *delayDetector) threshold() time.Duration {
	return max(maxQueueDelay, maxQueueDelay/2+3*d.jitter)
}

// step reports whether the delay has stayed where it jumped to, as after a route change.
func (d *delayDetector) step() bool { return d.queue < d.lowest+maxQueueDelay/2 }

func (d *delayDetector) empty() bool    { return d.queue < d.threshold()/2 }
func (d *delayDetector) growing() bool  { return d.trend > minQueueTrend }
func (d *delayDetector) draining() bool { return d.trend < -minQueueTrend }

// lossDetector finds loss that is too heavy to be random.
type lossDetector struct {
	sample    Report
	heavy     Report // the samples in a row with heavy loss
	samples   int
	highest   float64 // bitrate of an interval in the current sample
	carried   float64 // highest bitrate of an interval in the heavy samples
	usual     float64 // smoothed loss below the capacity
	tolerated float64 // loss that sending less did not lower
	suspect   bool    // the last sample had heavy loss
}

// add records a report. Probing is set just above the bitrate of the last congestion, where less loss is significant.
func (d *lossDetector) add(r Report, probing bool) {
	d.sample.add(r)
	d.highest = max(d.highest, r.bitrate())
	if d.sample.Packets < minLossPackets {
		return
	}
	loss := d.sample.loss()
	limit := maxRandomLoss
	if probing {
		limit = min(limit, maxProbingLoss+2*d.usual)
	} else if loss <= limit {
		d.usual += (loss - d.usual) / 16
	}
	d.suspect = loss > limit+d.tolerated
	if !d.suspect {
		d.heavy = Report{}
		d.samples = 0
	} else {
		d.heavy.add(d.sample)
		d.samples++
	}
	if d.samples <= 2 { // the first sample may have begun before the path narrowed
		d.carried = 0
	}
	d.carried = max(d.carried, d.highest)
	if loss < d.tolerated/2 {
		d.tolerated *= 0.9
	}
	d.sample = Report{}
	d.highest = 0
}

func (d *lossDetector) overusing(probing bool) bool {
	if probing {
		return d.heavy.Duration >= minLossSamples*interval
	}
	// Random loss just below the limit exceeds it now and then, but neither by much nor for long.
	return d.samples >= 2*minLossSamples || d.samples >= minLossSamples && d.heavy.loss() > 1.5*maxRandomLoss+d.tolerated
}

// restart forgets the packets that were sent before a back-off.
func (d *lossDetector) restart() {
	d.sample = Report{}
	d.heavy = Report{}
	d.samples = 0
	d.highest = 0
}
