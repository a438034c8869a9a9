package bwe

import "time"

const (
	probeDuration              = 130 * time.Millisecond
	probeTimeout               = 2 * time.Second // for the feedback about a probe
	maxProbeBitrate    Bitrate = 20_000_000      // regardless of what the receiver reports
	firstProbeFactor           = 1.5             // times the estimate
	nextProbeFactor            = 2               // after a probe that got through
	policedProbeFactor         = 1.2
	minProbeStep       Bitrate = 150_000
	maxSharedStep      Bitrate = 350_000
	probeHeadroom              = 1.3  // probes go on until the estimate is this multiple of the demand
	minSharedGain              = 1.15 // times the throughput before the probe
	minProbePackets            = 5
	minProbeInterval           = 600 * time.Millisecond
	maxProbeInterval           = 4 * time.Second
	saturation                 = 0.9 // a probe has filled the downlink if it arrives at less than this share of its bitrate
)

// prober finds out whether the downlink carries more than the estimate, by having a higher bitrate sent for a moment.
type prober struct {
	bitrate     Bitrate       // of the probe that is being sent or awaits feedback; 0 if there is none
	before      Bitrate       // the throughput when it began
	seriesStart time.Duration // of the probes that have followed each other at once
	start, end  time.Duration
	nextAt      time.Duration
	notBefore   time.Duration // after a probe that caused loss
	interval    time.Duration
	succeeded   bool

	packets, lost             int
	bytes                     int // sent, without the first packet
	firstSent, lastSent       time.Duration
	firstArrival, lastArrival time.Duration
}

// begin starts a probe if one is due. A policer's bucket lets a short probe pass, so behind one the steps stay small.
func (p *prober) begin(estimate, demand, acked Bitrate, sharedQueue, policed bool, now time.Duration) {
	if p.bitrate > 0 && now < p.end+probeTimeout || now < max(p.nextAt, p.notBefore) || estimate >= demand.Times(probeHeadroom) {
		return
	}
	bitrate := max(estimate.Times(firstProbeFactor), estimate+minProbeStep)
	switch {
	case policed:
		bitrate = max(estimate.Times(policedProbeFactor), estimate+minProbeStep/2)
	case p.succeeded:
		bitrate = max(bitrate, estimate.Times(nextProbeFactor))
	}
	bitrate = min(bitrate, demand.Times(probeHeadroom/saturation), maxProbeBitrate)
	if sharedQueue { // it is nearly full
		bitrate = min(bitrate, estimate+maxSharedStep)
	}
	if bitrate > estimate {
		seriesStart := now
		if p.succeeded && now < p.end+probeTimeout {
			seriesStart = p.seriesStart
		}
		*p = prober{bitrate: bitrate, before: acked, seriesStart: seriesStart, start: now, end: now + probeDuration, interval: p.interval}
	}
}

// sending returns the bitrate to send now, or 0.
func (p *prober) sending(now time.Duration) Bitrate {
	if now >= p.end {
		return 0
	}
	return p.bitrate
}

// covers reports whether a packet was sent during the last probe.
func (p *prober) covers(sentAt time.Duration) bool { return p.start <= sentAt && sentAt < p.end }

// mayHaveDropped reports whether the loss of a packet may be due to the last probes.
func (p *prober) mayHaveDropped(sentAt time.Duration) bool {
	return p.end != 0 && p.seriesStart <= sentAt && sentAt < p.end+reactionDelay
}

// add takes the first report about a packet that the probe covers.
func (p *prober) add(sentAt, arrivedAt time.Duration, size int, isLost bool) {
	if p.packets == 0 {
		if isLost {
			return
		}
		p.firstSent, p.firstArrival, p.lastArrival, size = sentAt, arrivedAt, arrivedAt, 0
	}
	p.packets, p.bytes, p.lastSent = p.packets+1, p.bytes+size, sentAt
	if isLost {
		p.lost++
	} else {
		p.lastArrival = max(p.lastArrival, arrivedAt)
	}
}

// probeResult is what a probe has shown.
type probeResult struct {
	delivered Bitrate // 0 if too little of the probe was sent or reported
	saturated bool    // the downlink carries no more
	lossy     bool    // the probe itself caused loss
}

// finish ends the probe and schedules the next one.
func (p *prober) finish(estimate Bitrate, inherentLoss float64, sharedQueue bool, now time.Duration) (r probeResult) {
	if sendSpan := p.lastSent - p.firstSent; p.packets >= minProbePackets && sendSpan >= probeDuration/2 {
		share := min((1-float64(p.lost)/float64(p.packets))/(1-inherentLoss), 1)
		span := max(p.lastArrival-p.firstArrival, sendSpan)
		r.delivered = Rate(p.bytes, span).Times(share)
		sent := Rate(p.bytes, sendSpan)
		// In a queue that another flow keeps filled, more traffic gets a larger share. If it does not, there is no such flow.
		sharedQueue = sharedQueue && (sent < p.before.Times(probeHeadroom) || Rate(p.bytes, span) > p.before.Times(minSharedGain))
		r.saturated = !sharedQueue && r.delivered < sent.Times(saturation)
		r.lossy = !sharedQueue && share < saturation
	}
	p.bitrate, p.succeeded = 0, r.delivered > estimate && !r.saturated
	p.interval = min(2*max(p.interval, minProbeInterval), maxProbeInterval)
	if sharedQueue || r.delivered > estimate.Times(1.2) {
		p.interval = minProbeInterval
	}
	switch {
	case r.lossy:
		p.notBefore = now + maxProbeInterval
	case !p.succeeded:
		p.nextAt = now + p.interval
	}
	return r
}

// onDecrease abandons the running probe. The capacity is changing, so the next one follows soon.
func (p *prober) onDecrease(now time.Duration) {
	p.bitrate, p.succeeded, p.end = 0, false, min(p.end, now)
	p.interval, p.nextAt = minProbeInterval, now+minProbeInterval
}
