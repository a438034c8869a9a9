package bwe

import "time"

// This file connects the detectors and the prober to the rate controller.

const (
	throughputGroups = 8 // over which the throughput is measured
	busyGroups       = 3 // the same while there is a queue
	// A queue is draining if drainGroups arrive at drainingFactor times the bitrate at which they were sent.
	drainGroups    = 4
	drainingFactor = 1.1
	// Until a decrease has taken effect, only a throughput below this share of the estimate causes another.
	furtherDecrease = 2.0 / 3
	// The capacity has collapsed if collapseFactor times the throughput was sent.
	collapseFactor = 4
	// reactionDelay is the time that the allocation and the pacer need to follow a lower estimate.
	reactionDelay = 100 * time.Millisecond
)

// onGroup runs the delay-based controller.
func (e *Estimator) onGroup(g group, now time.Duration) {
	s := e.twcc
	e.rate.observePeak(&g)
	s.groupsMeasured++
	if s.reacting && g.sentAt > e.rate.decreasedAt {
		s.reacting = false
		s.detector.restart()
	}
	overuse := s.detector.add(g)
	s.queue.add(min(g.delay, s.detector.group(1).delay), g.sentAt, now)
	if overuse {
		e.onOveruse(g.sentAt, now)
		return
	}
	if recent := s.detector.throughput(drainGroups); s.queue.busyGroups >= drainGroups && recent.acked() > recent.sent().Times(drainingFactor) {
		e.rate.onDrain(e.withLoss(s.detector.busyRate(drainGroups)))
	}
}

func (e *Estimator) onOveruse(sentAt, now time.Duration) {
	s := e.twcc
	rising := min(s.detector.rising, throughputGroups)
	sent, acked := e.withLoss(s.detector.throughput(rising).sent()), e.withLoss(s.detector.busyRate(rising))
	if sentAt > s.collapsedAt && sent > acked.Times(collapseFactor) {
		s.collapsedAt = now
	}
	if s.reacting && acked > e.rate.estimate.Times(furtherDecrease) {
		return
	}
	if s.prober.covers(sentAt) && acked > e.rate.estimate {
		return // the probe has found the capacity
	}
	e.rate.onOveruse(sent, acked, s.queue.shared(), now)
	s.reacting = true
	s.loss.cancelTest()
	s.onDecrease(now)
}

// onDecrease discards the measurements that belong to the previous bitrate.
func (s *twccState) onDecrease(now time.Duration) {
	s.groupsMeasured = 0
	s.prober.onDecrease(now)
	s.loss.restart(now + reactionDelay)
}

// applyLossVerdict runs the loss-based controller.
func (e *Estimator) applyLossVerdict(now time.Duration) {
	s := e.twcc
	s.loss.follow(s.stats.ratio)
	switch verdict, o := s.loss.verdict(); verdict {
	case lossSuspected:
		s.beforeTest = e.rate.estimate
		if !o.queued {
			s.stats.ratio = max(s.stats.ratio, o.loss())
		}
		e.rate.decrease(e.withLoss(Rate(o.ackedBytes, o.duration())).Times(decreaseFactor), now)
		s.onDecrease(now)
	case lossInherent:
		e.rate.estimate = s.beforeTest
	case lossCongestive:
		s.stats = lossStats{ratio: s.loss.inherent}
		if !o.queued && e.QueueDelay() < minThreshold {
			s.congestiveAt = now
			e.rate.holdAfterLoss(now)
		}
	case noVerdict:
	}
	if s.congestiveAt != 0 && now-s.congestiveAt < maxHold { // until a test says otherwise, further loss is the policer's too
		s.stats.ratio = min(s.stats.ratio, 1.5*s.loss.inherent)
	}
}

// increase raises the estimate by probe results, by the throughput, and with time.
func (e *Estimator) increase(elapsed, now time.Duration) {
	s := e.twcc
	if e.rate.estimate == 0 || s.loss.testing() {
		return
	}
	if s.prober.bitrate > 0 && s.newestSent >= s.prober.end {
		result := s.prober.finish(e.rate.estimate, s.loss.inherent, s.queue.shared(), now)
		e.rate.onProbe(result, now)
		if result.saturated {
			s.queue.foreign = 0
		}
		if result.lossy && e.QueueDelay() < minThreshold {
			e.rate.holdAfterLoss(now)
		}
		s.detector.restart()
	}
	overflowing := e.Congested() && s.stats.ratio > s.loss.inherent+toleratedLoss
	if s.groupsMeasured < throughputGroups/2 || overflowing {
		return
	}
	acked := e.withLoss(s.detector.throughput(min(s.groupsMeasured, throughputGroups)).acked())
	e.rate.raise(acked.Times(decreaseFactor), now)
	if !s.reacting && !s.queue.draining() {
		e.rate.increase(acked, elapsed, now)
	}
}
