package bwe

import "time"

const (
	trendWindow = 20 // groups

	minThreshold      = 30 * time.Millisecond
	maxThreshold      = 100 * time.Millisecond
	jitterFactor      = 1.5
	thresholdRiseTime = time.Second
	thresholdFallTime = 10 * time.Second

	// A gradient this many times the one before does not continue its rise.
	stepFactor    = 8
	stallFactor   = 3
	maxClockDrift = 0.001
)

// overuseDetector finds a growing queue in the one-way delays of groups.
type overuseDetector struct {
	groups  [trendWindow]group // a ring
	count   int                // groups so far
	fresh   int                // those since the last restart
	stepped bool               // the delay has not fallen since its last large step
	rising  int                // consecutive groups whose delay exceeded that of the group before

	jitter    time.Duration // smoothed change of the delay gradient
	threshold time.Duration
	trough    time.Duration // least delay since the last restart
}

// add takes a group and reports whether the path is overused.
func (d *overuseDetector) add(g group) (overuse bool) {
	d.groups[d.count%trendWindow] = g
	d.count++
	d.fresh++
	gradient, previous := g.delay-d.group(1).delay, d.group(1).delay-d.group(2).delay
	if d.count >= 3 {
		d.jitter += (min((gradient-previous).Abs(), 2*minThreshold) - d.jitter) / 16
	}
	d.trough = min(d.trough+time.Duration(maxClockDrift*float64(g.arrivalSpan)), g.delay)
	if d.fresh == 1 {
		d.trough = g.delay
	}
	trend := d.trend()
	threshold := max(d.threshold, minThreshold+time.Duration(jitterFactor*float64(d.jitter)))
	d.adaptThreshold(trend.Abs(), g.arrivalSpan)
	// A queue that grows too slowly for the trend shows in the end against the trough.
	return d.keepsGrowing(gradient, previous) && (trend > threshold || g.delay-d.trough > maxThreshold)
}

// keepsGrowing takes the last two delay gradients, and reports whether the delay has risen twice without falling in
// between. A single step is a stall or a new route.
func (d *overuseDetector) keepsGrowing(gradient, previous time.Duration) bool {
	switch {
	case gradient <= 0:
		d.rising = 0
	case gradient > stepFactor*previous:
		d.rising = 1
	default:
		d.rising++
	}
	isStep, afterStep := gradient > minThreshold, d.stepped
	d.stepped = isStep || d.stepped && gradient > -time.Millisecond
	return d.rising >= 2 || isStep && afterStep
}

// group returns the group so many before the newest, or the oldest one known.
func (d *overuseDetector) group(age int) *group {
	return &d.groups[max(d.count-1-age, 0)%trendWindow]
}

// trend returns the growth of the delay across the window, by linear regression. Groups from before the last restart
// count as the first one after it.
func (d *overuseDetector) trend() time.Duration {
	const middle, variance = (trendWindow - 1) / 2.0, trendWindow * (trendWindow*trendWindow - 1) / 12.0
	newest, covariance := d.group(0).delay, 0.0
	for age := range trendWindow {
		covariance += (middle - float64(age)) * float64(d.group(min(age, d.fresh-1)).delay-newest)
	}
	return time.Duration(covariance / variance * trendWindow)
}

// adaptThreshold moves the threshold towards the magnitude of the trend, upwards faster than downwards.
func (d *overuseDetector) adaptThreshold(magnitude, elapsed time.Duration) {
	timeConstant := thresholdFallTime
	if magnitude > d.threshold {
		timeConstant = thresholdRiseTime
	}
	weight := float64(min(elapsed, 2*groupSpan)) / float64(timeConstant)
	d.threshold += time.Duration(weight * float64(min(magnitude, maxThreshold)-d.threshold))
}

// restart forgets the growth so far, to which the rate controller has reacted.
func (d *overuseDetector) restart() { d.fresh = 0 }

// busyRate returns the throughput of the latest n groups, during which the bottleneck was busy. A group that was far
// slower than the newest one is left out, because it includes a stall.
func (d *overuseDetector) busyRate(n int) Bitrate {
	var t throughput
	newest := d.throughput(1).acked()
	for age := range min(n, d.count) {
		if g := d.group(age); Rate(g.bytes, g.arrivalSpan) >= newest/stallFactor {
			t.add(g)
		}
	}
	return t.acked()
}

// throughput sums the latest groups, at most n.
func (d *overuseDetector) throughput(n int) (t throughput) {
	for age := range min(n, d.count, trendWindow) {
		t.add(d.group(age))
	}
	return t
}
