package bwe

import "time"

const (
	risingDelay  = 35 * time.Millisecond // queuing delay that signals congestion if it keeps rising
	overuseDelay = 75 * time.Millisecond // queuing delay that always signals congestion
	baseWindow   = 5 * time.Second       // minimum time for which the lowest transit time is remembered
	groupSize    = 4                     // packets of a group, of which only the fastest counts
	groupSpan    = 40 * time.Millisecond // longest span of their arrivals
)

// delayDetector derives the queuing delay from the transit times of packets.
type delayDetector struct {
	rawTransit   uint16 // receiver's clock minus sender's clock for the last packet, in ticks
	transitTicks int64  // the same, unwrapped beyond 16 s

	groupMin   [2]time.Duration // minimum transit time of the current and the previous group
	groupCount int32
	groupStart int64            // arrival of the first packet of the current group
	baseMin    [2]time.Duration // minimum transit time of the current and the previous base window
	baseStart  time.Time
	delay      time.Duration // queuing delay at the last feedback
	draining   bool          // the delay fell since the previous feedback

	plateau      time.Duration // the level at which the delay has stayed
	plateauStart time.Time
	plateauRate  float64 // received bitrate in the first window of the plateau
}

// transit returns the transit time of a packet that was sent at the time sent and arrived at the time at, in
// microseconds on the receiver's clock. The two clocks differ, so only differences between packets are meaningful.
func (q *delayDetector) transit(sent uint16, at int64) time.Duration {
	raw := uint16(at*ticksPerSecond/1e6) - sent
	q.transitTicks += int64(int16(raw - q.rawTransit))
	q.rawTransit = raw
	return time.Duration(q.transitTicks) * time.Second / ticksPerSecond
}

// addTransit records the transit time of a packet that arrived at the time at, in microseconds. Only the minimum of a
// group counts, because radio links delay single packets at random.
func (q *delayDetector) addTransit(transit time.Duration, at int64) {
	q.groupCount++
	switch {
	case q.baseStart.IsZero() && q.groupCount == 1:
		q.groupMin, q.groupStart = [2]time.Duration{transit, transit}, at
	case q.groupCount > groupSize || q.groupCount > 2 && at-q.groupStart > groupSpan.Microseconds():
		q.groupMin[1], q.groupMin[0], q.groupCount, q.groupStart = q.groupMin[0], transit, 1, at
	}
	q.groupMin[0] = min(q.groupMin[0], transit)
}

// updateDelay computes the queuing delay, given the received bitrate in bits per second. The clocks of the two ends
// differ and drift, so the baseline is the minimum of the last few seconds. It reports whether the delay turned out to
// come from a longer route.
func (q *delayDetector) updateDelay(rate float64, now time.Time) (routeChanged bool) {
	transit := min(q.groupMin[0], q.groupMin[1])
	switch {
	case q.baseStart.IsZero():
		q.baseMin, q.baseStart = [2]time.Duration{transit, transit}, now
	case now.Sub(q.baseStart) > baseWindow:
		q.baseMin[1], q.baseMin[0], q.baseStart = q.baseMin[0], transit, now
	}
	q.baseMin[0] = min(q.baseMin[0], transit)
	delay := transit - min(q.baseMin[0], q.baseMin[1])
	q.delay, q.draining = delay, delay < q.delay-risingDelay/3
	switch {
	case q.delay < risingDelay || (q.delay-q.plateau).Abs() > max(risingDelay, q.plateau)/4:
		q.plateau, q.plateauStart, q.plateauRate = q.delay, now, rate
	case now.Sub(q.plateauStart) <= rateWindow: // the window still includes earlier arrivals
		q.plateauRate = rate
	case rate < 0.7*q.plateauRate: // a lower bitrate with the same delay: the route became longer
		q.baseMin, q.baseStart, q.delay = [2]time.Duration{transit, transit}, now, 0
		return true
	}
	return false
}

// hasQueue reports whether the last packets were queued at the bottleneck.
func (q *delayDetector) hasQueue() bool {
	return !q.baseStart.IsZero() && min(q.groupMin[0], q.groupMin[1])-min(q.baseMin[0], q.baseMin[1]) > risingDelay
}
