package bwe

import (
	"math"
	"time"
)

const (
	// A downlink without a limit is paced well above what it has carried, which is slow start. One with a limit is paced
	// just enough above it to absorb keyframes.
	openPacingFactor    = 2.5
	limitedPacingFactor = 1.15

	// Until the first feedback arrives, the pacing rate doubles every startDoubling after startDelay. A receiver that has
	// sent none after startTimeout is not paced.
	startDelay    = 300 * time.Millisecond
	startDoubling = 100 * time.Millisecond
	startTimeout  = time.Second

	// resumedPeak is assumed to fit after a hand-over from a node that had found no limit.
	resumedPeak Bitrate = 10_000_000

	provisionalTime = 1500 * time.Millisecond
	shortQueue      = 150 * time.Millisecond

	twccTimeout = 3 * time.Second
)

// Estimator estimates the available bandwidth of one downlink. The zero value is ready to use, has no estimate, and
// sets no pacing rate before the first feedback.
type Estimator struct {
	// The fields that every packet needs come first.
	epoch        time.Time // of the clock that the parts use
	history      history
	breaker      circuitBreaker
	twcc         *twccState // nil before the first feedback
	firstSentAt  time.Duration
	ignoresAudio bool

	rate      rateController
	demand    Bitrate
	remb      Bitrate // the last REMB; 0 while TWCC feedback arrives
	slowStart bool
}

// clock converts t to a positive offset on the monotonic clock, so that 0 can stand for never.
func (e *Estimator) clock(t time.Time) time.Duration {
	if e.epoch.IsZero() {
		e.epoch = t.Add(-time.Minute)
	}
	return t.Sub(e.epoch)
}

// SlowStart paces the first packets at the start rate, unless the estimator was resumed.
func (e *Estimator) SlowStart() { e.slowStart = e.rate.peak == 0 }

// Resume continues from the estimate of another node, which is 0 if that node had found no limit.
func (e *Estimator) Resume(estimate Bitrate, t time.Time) {
	*e = Estimator{rate: rateController{peak: resumedPeak}}
	if estimate > 0 {
		e.rate.decrease(min(estimate, maxBitrate), e.clock(t))
	}
}

// OnPacketSent records a packet of size bytes with the transport-wide sequence number seq.
func (e *Estimator) OnPacketSent(seq uint16, size int, t time.Time) {
	now := e.clock(t)
	if e.firstSentAt == 0 {
		e.firstSentAt = now
	}
	e.history.add(seq, size, now, e.twcc != nil || now-e.firstSentAt < startTimeout)
	e.breaker.onSent(size, now)
}

// OnUnnumberedSent records a packet without a transport-wide sequence number.
func (e *Estimator) OnUnnumberedSent(size int, t time.Time) { e.breaker.onSent(size, e.clock(t)) }

// SetStream records the stream of packet seq, which was just sent.
func (e *Estimator) SetStream(seq uint16, ssrc uint32, isAudio bool) {
	flags := packetFlags(ssrc << ssrcShift)
	if isAudio {
		flags |= audio
	}
	e.history.at(seq).flags = flags
}

// IgnoresAudio reports whether the receiver leaves audio out of its feedback, because it has negotiated TWCC for video
// only.
func (e *Estimator) IgnoresAudio() bool { return e.ignoresAudio }

// OnDuplicatesSent records that the given number of extra copies of packet seq were sent.
func (e *Estimator) OnDuplicatesSent(seq uint16, copies int) {
	if p := e.history.pending(seq); p != nil && p.status == inFlight {
		e.history.bytesInFlight += int(p.size) * copies
		p.size, p.flags = uint16(int(p.size)*(1+copies)), p.flags|duplicated
	}
}

// OnRetransmit records that packet seq was lost and is retransmitted unchanged. Its arrival time then says nothing
// about the downlink.
func (e *Estimator) OnRetransmit(seq uint16) {
	if p := e.history.pending(seq); p != nil && p.status != received {
		p.status = resent
	}
}

// SetDemand sets the bitrate that would be sent if there were no limit.
func (e *Estimator) SetDemand(demand Bitrate, t time.Time) {
	now := e.clock(t)
	e.demand = demand
	if e.twcc == nil && !e.UsesREMB() && e.breaker.trippedAt == 0 && now-e.firstSentAt > twccTimeout && e.firstSentAt != 0 {
		e.rate.estimate = 0 // it came from another node, and nothing here would ever correct it
	}
	e.recoverFromBreaker(now)
	if e.rate.estimate > 0 {
		e.rate.expire(demand, now)
	}
}

// Idle reports whether the estimate is below the demand while nothing is sent that could correct it. The caller then
// sends a packet.
func (e *Estimator) Idle(t time.Time) bool {
	if e.rate.estimate == 0 || e.rate.estimate >= e.demand {
		return false
	}
	now := e.clock(t)
	return e.firstSentAt == 0 || now-e.history.at(e.history.next-1).sendTime(now) >= maxFeedbackInterval
}

// Estimate returns the estimated bandwidth, or 0 if the downlink has shown no limit.
func (e *Estimator) Estimate() Bitrate { return e.rate.estimate }

// tentative reports whether the estimate is only lowered to find out whether loss then ends.
func (e *Estimator) tentative() bool { return e.twcc != nil && e.twcc.loss.testing() }

// SettledEstimate is Estimate without the effect of a running loss test, for which no speaker is to be left out.
func (e *Estimator) SettledEstimate() Bitrate {
	if e.tentative() {
		return e.twcc.beforeTest
	}
	return e.rate.estimate
}

// Provisional reports whether the estimate is tentative, or has just fallen far although the queue is short. A TCP
// download causes such a fall when it starts, and the estimate soon recovers.
func (e *Estimator) Provisional(t time.Time) bool {
	return e.tentative() || e.rate.plungedAt != 0 && e.clock(t)-e.rate.plungedAt < provisionalTime && e.QueueDelay() < shortQueue
}

// QueueDelay returns the time that packets wait at the bottleneck.
func (e *Estimator) QueueDelay() time.Duration {
	if e.twcc == nil {
		return 0
	}
	return e.twcc.queue.total
}

// QueuedRTT returns the round-trip time of the latest feedback while there is a queue, and otherwise 0.
func (e *Estimator) QueuedRTT() time.Duration {
	if e.QueueDelay() < minThreshold {
		return 0
	}
	return e.twcc.rtt
}

// Congested reports whether there is a long queue, of this sender or of another flow.
func (e *Estimator) Congested() bool {
	return e.twcc != nil && (e.twcc.queue.shared() || e.twcc.queue.draining())
}

// TargetBitrate returns the bitrate to send now, or 0 if there is no limit. It lies below the estimate while a queue
// has to drain.
func (e *Estimator) TargetBitrate() Bitrate {
	estimate, s := e.rate.estimate, e.twcc
	if s == nil || !s.queue.draining() {
		return estimate
	}
	acked := e.withLoss(s.detector.busyRate(busyGroups))
	return max(min(estimate, acked).Times(s.queue.drainFactor()), estimate.Times(minDrainFactor))
}

// Floor returns the bitrate that the caller may send regardless of the pacing rate, given what it would like to keep and
// what it needs. While a queue has to drain, the floor lies below the throughput, or the queue would stay and be taken
// for another flow's.
func (e *Estimator) Floor(wanted, needed Bitrate) Bitrate {
	estimate, s := e.rate.estimate, e.twcc
	if s == nil || !s.queue.draining() {
		return min(wanted, estimate)
	}
	acked := e.withLoss(s.detector.busyRate(throughputGroups))
	draining := max(min(estimate, acked).Times(maxDrainFactor), estimate.Times(minDrainFactor))
	return max(min(wanted, draining), min(needed, estimate, acked.Times(slowDrainFactor)))
}

// PacingRate returns the bitrate at which packets may leave, or 0 if they need no pacing.
func (e *Estimator) PacingRate(t time.Time) Bitrate {
	rate := e.rate.validated().Times(openPacingFactor)
	switch {
	case e.rate.estimate > 0 && (e.tentative() || e.twcc != nil && e.twcc.queue.draining()):
		return e.TargetBitrate()
	case e.rate.estimate > 0:
		return e.rate.estimate.Times(limitedPacingFactor)
	case e.twcc != nil:
		return rate
	case !e.slowStart:
		return 0
	case e.firstSentAt == 0:
		return rate
	}
	waited := e.clock(t) - e.firstSentAt
	if waited >= startTimeout {
		return 0
	}
	return rate.Times(math.Exp2(float64(max(waited-startDelay, 0)) / float64(startDoubling)))
}

// ProbeBitrate returns the bitrate up to which the caller should pad its packets now, or 0. It starts probes, so the
// caller calls it only while it can send padding.
func (e *Estimator) ProbeBitrate(t time.Time) Bitrate {
	now, s, estimate := e.clock(t), e.twcc, e.rate.estimate
	switch {
	case estimate == 0:
		return 0
	case e.UsesREMB():
		if estimate >= e.demand {
			return 0
		}
		return min(estimate, maxProbeBitrate)
	case !e.usesTWCC(now):
		return 0
	}
	if now >= e.rate.holdUntil && !s.loss.testing() && !s.queue.draining() {
		s.prober.begin(estimate, e.demand, s.detector.throughput(throughputGroups).acked(), s.queue.shared(), e.rate.policed(now), now)
	}
	return s.prober.sending(now)
}

// usesTWCC reports whether the receiver sends TWCC feedback.
func (e *Estimator) usesTWCC(now time.Duration) bool {
	return e.twcc != nil && (now-e.twcc.lastFeedback < twccTimeout || e.history.oldestInFlight() == nil)
}

// Loss returns the ratio of lost packets, excluding congestion loss, and the duration of a typical loss burst. The
// duration is 0 if losses are isolated.
func (e *Estimator) Loss() (ratio float64, burst time.Duration) {
	if e.twcc == nil {
		return 0, 0
	}
	return e.twcc.stats.ratio, e.twcc.stats.burstDuration()
}

// InherentLoss returns the share of packets that the downlink has been found to lose at any bitrate.
func (e *Estimator) InherentLoss() float64 {
	if e.twcc == nil {
		return 0
	}
	return e.twcc.loss.inherent
}

// OutageEnded reports whether the last feedback was the first after an outage, in which all packets were lost.
func (e *Estimator) OutageEnded() bool { return e.twcc != nil && e.twcc.outageEnded }
