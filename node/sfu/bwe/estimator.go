package bwe

import (
	"math"
	"time"
)

const (
	historySize = 1024 // sent packets that are remembered

	minOveruseTime = 100 * time.Millisecond // how long a queue must last to signal congestion

	backoffFactor     = 0.85            // times the received bitrate
	increaseRate      = 0.08            // per second
	drainFactor       = 0.45            // times the estimate is sent while the queue is too long
	maxHeadroomFactor = 1.5             // an estimate above this multiple of the sent bitrate is unverified
	estimateExpiry    = 5 * time.Second // an estimate far above the demand expires after this time
	minBitrate        = 50_000          // bits per second

	highLoss          = 0.25            // loss ratio that signals congestion without an estimate
	moderateLoss      = 0.05            // loss ratio that signals congestion with an estimate
	lowLoss           = 0.02            // signals congestion together with a queue, and stops the increase
	maxRandomLoss     = 0.5             // upper bound of the loss ratio that is taken to be random
	minLossSamples    = 40              // packets after a back-off that are needed to judge its effect
	backoffSettleTime = 3 * time.Second // for this long after a back-off, only packets sent after it count as samples

	probeFactor      = 1.5 // times the estimate is sent during a probe
	probeDuration    = 300 * time.Millisecond
	minProbeInterval = 700 * time.Millisecond // between probes that find headroom
	maxProbeInterval = 4 * time.Second        // between probes that find none
)

// sentPacket is the record of a sent packet.
type sentPacket struct {
	sendTime uint16 // in ticks; wraps after 16 s
	size     uint16 // bytes, plus flagDuplicated and flagNACKed; 0 once the packet is acknowledged
}

const ticksPerSecond = 4096

// history is the state that is allocated with the first packet.
type history struct {
	ring [historySize]sentPacket
	rateMeter
	lossTracker
}

const (
	flagDuplicated = 1 << 15 // the packet was sent more than once, or its loss is already counted
	flagNACKed     = 1 << 14 // the receiver requested a retransmission
)

// Estimator estimates the available bandwidth of one downlink. The zero value is ready to use and has no estimate.
type Estimator struct {
	*history
	lastSeq uint16 // of the last sent packet

	estimate     float64 // bits per second; 0 if there is none
	receivedRate float64 // bits per second, corrected for random loss
	remb         Bitrate // the last REMB; 0 while TWCC feedback arrives

	delayDetector
	outageEnded               bool      // the last feedback was the first after an outage
	lastUncongested           time.Time // when there was last no queue
	lostSamples, totalSamples float64   // decaying counts of lost and of all packets
	randomLoss                float64   // ratio of packets that are lost at any bitrate
	lastBackoff               time.Time
	backoffSeq                uint16   // the last packet sent before the back-off
	afterBackoff              [2]int32 // lost and all packets among the first after the back-off
	residualLoss              float32  // their loss ratio, once it is known and too high
	previousLoss              float32  // residualLoss before the last back-off
	lastUpdate                time.Time
	underusedSince            time.Time // since when the estimate has been far above the demand

	probeStart    time.Time // of the last probe
	probing       bool
	probeBase     float64       // the estimate when the probe began
	probeRate     float64       // bits per second that the probe adds
	probeDelay    time.Duration // the queuing delay when the probe began
	probeInterval time.Duration // until the next probe
}

// OnPacketSent records a packet of size bytes with the transport-wide sequence number seq and the abs-send-time
// sendTime.
func (e *Estimator) OnPacketSent(seq uint16, size int, sendTime uint32) {
	if e.history == nil {
		e.history = new(history)
	}
	e.lastSeq = seq
	e.ring[seq%historySize] = sentPacket{uint16(sendTime >> 6), uint16(size)}
}

// OnDuplicatesSent records that the given number of extra copies of packet seq were sent. Feedback can then no longer
// show whether it was lost; the copies are assumed to arrive at the same rate as other packets.
func (e *Estimator) OnDuplicatesSent(seq uint16, copies int) {
	s := &e.ring[seq%historySize]
	s.size = uint16(min(float64(int(s.size)*(1+copies))*(1-e.randomLoss), flagNACKed-1)) | flagDuplicated
}

// OnRetransmit records that packet seq was lost and is retransmitted unchanged. Its arrival time then says nothing
// about the downlink.
func (e *Estimator) OnRetransmit(seq uint16) {
	if s := &e.ring[seq%historySize]; e.lastSeq-seq < historySize && s.size != 0 {
		s.size |= flagNACKed
	}
}

// Loss returns the ratio of lost packets, excluding congestion loss, and the duration of a typical loss burst. The
// duration is 0 if losses are isolated.
func (e *Estimator) Loss() (ratio float64, burst time.Duration) {
	switch {
	case e.history == nil:
		return 0, 0
	case e.estimate > 0 && e.queued:
		return max(e.randomLoss, e.beforeQueue.lossRatio), e.beforeQueue.burstDuration()
	}
	return e.lossRatio, e.burstDuration()
}

// Estimate returns the estimated bandwidth, or 0 if the downlink has shown no congestion.
func (e *Estimator) Estimate() Bitrate { return Bitrate(e.estimate) }

// TargetBitrate returns the bitrate that may be sent now, and whether there is an estimate. During overuse the target
// is below the estimate, so that the queue drains.
func (e *Estimator) TargetBitrate() (target Bitrate, known bool) {
	if e.delay > overuseDelay {
		return Bitrate(e.estimate * drainFactor), e.estimate > 0
	}
	return Bitrate(e.estimate), e.estimate > 0
}

// Overusing reports whether the queuing delay exceeds 75 ms.
func (e *Estimator) Overusing() bool { return e.delay > overuseDelay }

// OutageEnded reports whether the last feedback was the first after an outage. The packets sent before it have not
// arrived, and the route may have changed.
func (e *Estimator) OutageEnded() bool { return e.outageEnded }

// SetDemand sets the bitrate that would be sent if there were no limit. An estimate far above it expires after a while.
func (e *Estimator) SetDemand(demand Bitrate, now time.Time) {
	switch {
	case e.estimate < maxHeadroomFactor*float64(demand) || e.delay > risingDelay/2:
		e.underusedSince = time.Time{}
	case e.underusedSince.IsZero():
		e.underusedSince = now
	case now.Sub(e.underusedSince) > estimateExpiry:
		e.estimate, e.underusedSince = 0, time.Time{}
	}
}

// ProbeBitrate returns the extra bitrate to send now in order to find out whether there is more bandwidth. The caller
// calls it only while it has more to send than the estimate allows.
func (e *Estimator) ProbeBitrate(now time.Time) Bitrate {
	if e.probing {
		if now.Sub(e.probeStart) < probeDuration && e.delay < e.probeDelay+risingDelay/2 {
			return Bitrate(e.probeRate)
		}
		e.probing = false
	}
	if e.estimate > 1.15*e.probeBase { // the last probe found headroom
		e.probeInterval = minProbeInterval
	}
	if e.estimate == 0 || e.delay > risingDelay || now.Sub(e.lastBackoff) < time.Second || now.Sub(e.probeStart) < e.probeInterval {
		return 0
	}
	e.probeInterval = min(2*e.probeInterval, maxProbeInterval)
	e.probeStart, e.probing, e.probeBase, e.probeDelay = now, true, e.estimate, e.delay
	e.probeRate = max(probeFactor*e.estimate-e.receivedRate, 0)
	return Bitrate(e.probeRate)
}

// OnFeedback processes the feedback control information of a TWCC feedback packet and reports whether it is
// well-formed. rtt is the round-trip time to the receiver.
func (e *Estimator) OnFeedback(b []byte, rtt time.Duration, now time.Time) bool {
	if e.history == nil {
		return true // the feedback is about packets that another node sent
	}
	e.outageEnded = false
	// delivered and lostCount are the loss samples: packets that were sent once, since the last back-off.
	acked, delivered, lostCount := 0, 0, 0
	settled := now.Sub(e.lastBackoff) > backoffSettleTime
	ok := parseFeedback(b, func(a arrival) {
		s := &e.ring[a.seq%historySize]
		if e.lastSeq-a.seq >= historySize || s.size == 0 {
			return
		}
		sentOnce := s.size&flagDuplicated == 0
		isSample := sentOnce && (settled || int16(a.seq-e.backoffSeq) > 0)
		if a.at == lost || s.size&flagNACKed != 0 {
			if sentOnce {
				e.onLost(s.sendTime, isSample)
			}
			s.size |= flagDuplicated // after a late packet, browsers report all that follow it again
			return
		}
		if isSample {
			delivered++
		}
		acked++
		prevArrival, prevTransit := e.lastArrival, e.transitTicks
		at := e.unwrapClock(a.at)
		transit := e.transit(s.sendTime, at)
		gap := at - prevArrival
		if gap > stallThreshold && prevArrival != 0 && (e.inLossRun || 2*(e.transitTicks-prevTransit)*1e6/ticksPerSecond > gap) {
			e.stalled += gap
			gap = 0
		}
		e.addTransit(transit, at)
		e.addToBusyRun(e.hasQueue(), gap, int(s.size&^flagDuplicated))
		e.addBytes(at, int(s.size&^flagDuplicated))
		if sentOnce {
			n, outage := e.onReceived(e.hasQueue())
			lostCount += n
			if outage {
				e.outageEnded, e.delayDetector = true, delayDetector{rawTransit: e.rawTransit, transitTicks: e.transitTicks}
			}
		}
		s.size = 0
	})
	if !ok || acked+lostCount == 0 {
		return ok
	}
	e.lostSamples, e.totalSamples = 0.9*e.lostSamples+float64(lostCount), 0.9*e.totalSamples+float64(delivered+lostCount)
	if now.Sub(e.probeStart) > probeDuration+rtt {
		e.learnRandomLoss(lostCount, delivered+lostCount)
	}
	if acked > 0 {
		e.receivedRate = e.rate() / (1 - e.randomLoss)
		if routeChanged := e.updateDelay(e.receivedRate, now); routeChanged {
			e.keepStats()
		}
	}
	e.updateEstimate(rtt, now)
	return true
}

// learnRandomLoss samples the packets sent after a back-off while the queue is short. Loss that persists after two
// back-offs is random loss.
func (e *Estimator) learnRandomLoss(lostCount, total int) {
	if e.estimate == 0 || e.afterBackoff[1] >= minLossSamples || e.delay > risingDelay {
		return
	}
	e.afterBackoff[0], e.afterBackoff[1] = e.afterBackoff[0]+int32(lostCount), e.afterBackoff[1]+int32(total)
	if e.afterBackoff[1] < minLossSamples {
		return
	}
	switch ratio := float32(e.afterBackoff[0]) / float32(e.afterBackoff[1]); {
	case e.previousLoss > 0 && ratio > 0.7*e.previousLoss:
		e.randomLoss = min(float64(ratio), maxRandomLoss)
	case ratio > float32(e.randomLoss)+2*moderateLoss:
		e.residualLoss = ratio
	}
}

// updateEstimate decreases or increases the estimate after feedback.
func (e *Estimator) updateEstimate(rtt time.Duration, now time.Time) {
	prevUpdate := e.lastUpdate
	elapsed := min(now.Sub(prevUpdate), time.Second).Seconds()
	e.lastUpdate, e.remb = now, 0
	loss := e.lostSamples / max(e.totalSamples, 1)
	queued := e.delay > overuseDelay || e.delay > risingDelay && now.Sub(e.plateauStart) < minOveruseTime
	if !queued {
		e.lastUncongested = now
	}
	// A busy receiver briefly looks like a congested downlink, so one feedback is never enough, however long ago the
	// previous one was.
	queued = queued && now.Sub(e.lastUncongested) >= minOveruseTime && e.lastUncongested.Before(prevUpdate)
	margin := 2 * math.Sqrt(max(loss*(1-loss), e.randomLoss*(1-e.randomLoss))/max(e.totalSamples, 1))
	excessLoss := loss - e.randomLoss - margin
	enoughSamples := e.totalSamples > 10 && (e.estimate == 0 || e.afterBackoff[1] >= minLossSamples)
	lossy := enoughSamples && (excessLoss > highLoss || e.estimate > 0 && excessLoss > moderateLoss || e.delay > risingDelay/3 && excessLoss > lowLoss)
	probed := now.Sub(e.probeStart) < probeDuration+rtt+rateWindow
	if probed && queued { // the received bitrate is the capacity
		e.estimate = max(e.estimate, backoffFactor*min(e.receivedRate, e.recentRate()/(1-e.randomLoss)))
	}
	if queued || lossy || e.residualLoss > 0 {
		if now.Sub(e.lastBackoff) < rtt+rateWindow || probed && e.delay < overuseDelay || queued && e.draining {
			return // the last back-off has not taken effect yet, a probe caused this, or the queue is shrinking
		}
		e.previousLoss = e.residualLoss
		if lossy && now.Sub(e.lastBackoff) < backoffSettleTime {
			e.previousLoss = max(float32(loss), e.residualLoss)
		}
		e.lastBackoff, e.backoffSeq = now, e.lastSeq
		e.lostSamples, e.totalSamples, e.afterBackoff, e.residualLoss = 0, 0, [2]int32{}, 0
		e.backOff(queued, probed)
		if !probed {
			e.probeInterval = minProbeInterval
		}
		return
	}
	if loss+margin < e.randomLoss {
		e.randomLoss = loss + margin/2
	}
	if e.estimate == 0 {
		return
	}
	if e.delay < risingDelay/2 && excessLoss < lowLoss {
		if probed {
			e.estimate = max(e.estimate, e.receivedRate) // this bitrate has been seen to get through
		}
		if e.estimate < maxHeadroomFactor*e.receivedRate {
			e.estimate *= 1 + increaseRate*elapsed
		}
	}
}

// backOff lowers the estimate to a fraction of the received bitrate. If there is a queue, the capacity may have dropped
// only recently. After a probe, nearly all of the previous estimate is known to fit.
func (e *Estimator) backOff(queued, probed bool) {
	received := e.receivedRate
	if recent := e.recentRate() / (1 - e.randomLoss); queued && recent < received {
		received = recent
	} else if queued { // little was sent earlier in the window
		received = (received + recent) / 2
	}
	if queued { // the queue may have existed for only a part of the window
		received = max(received, e.busyRate()/(1-e.randomLoss))
	}
	reduced := backoffFactor * received
	if probed && reduced > 0.6*e.probeBase {
		reduced = max(reduced, 0.95*e.probeBase)
	}
	if e.estimate == 0 || reduced < e.estimate {
		e.estimate = max(reduced, minBitrate)
	}
}
