package bwe

import "time"

const (
	// reorderWindow is how much later than a missing packet another one must have been sent, and then received, before
	// the missing one counts as lost. RACK (RFC 8985) does the same.
	reorderWindow = 60 * time.Millisecond

	// maxLossAge excludes the packets that have waited out an outage in a queue.
	maxLossAge = 2500 * time.Millisecond
	// maxAudioMissing is the number of audio packets after which a receiver that has reported none counts as ignoring them.
	maxAudioMissing = 25

	maxFeedbackInterval = 250 * time.Millisecond // of browsers
)

// twccState is the part of an Estimator that only a receiver with TWCC feedback needs.
type twccState struct {
	arrivals arrivalFilter
	detector overuseDetector
	queue    queueMeter
	prober   prober
	// reacting is set from a decrease until the packets sent after it arrive.
	reacting       bool
	groupsMeasured int           // since the last decrease
	collapsedAt    time.Duration // when overuse last showed a throughput far below the bitrate that was sent

	run           lossRun
	audioRun      lossRun // unlike run it includes duplicated packets
	dropsOutUntil time.Duration
	stats         lossStats
	delivery      delivery
	loss          lossController
	beforeTest    Bitrate       // the estimate that the running loss test replaced
	congestiveAt  time.Duration // when a test last found loss to be congestion without a queue
	outageEnded   bool

	streams       knownStreams
	audioReceived bool
	audioMissing  int // until then

	newestSent       time.Duration // of the received packets
	lastFeedback     time.Duration
	feedbackInterval time.Duration
	rtt              time.Duration // from sending the newest received packet to its feedback
}

// OnFeedback processes the feedback control information of a TWCC feedback packet and reports whether it is
// well-formed.
func (e *Estimator) OnFeedback(b []byte, t time.Time) bool {
	now, reported := e.clock(t), false
	if e.twcc != nil {
		e.twcc.outageEnded = false
	}
	ok := parseFeedback(b, func(a arrival) {
		p := e.history.pending(a.seq)
		if p == nil { // it was reported before, or sent by another node
			return
		}
		if e.twcc == nil {
			e.twcc = &twccState{lastFeedback: now - maxFeedbackInterval/2, feedbackInterval: maxFeedbackInterval / 2}
		}
		reported = true
		e.history.markReported(a.seq)
		e.onReport(p, a, now)
	})
	if !reported {
		return ok
	}
	s := e.twcc
	elapsed := min(now-s.lastFeedback, maxFeedbackInterval)
	s.feedbackInterval += (elapsed - s.feedbackInterval) / 8
	s.lastFeedback, s.rtt = now, now-s.newestSent
	e.remb, e.breaker.reporting = 0, true
	e.settleLosses(now)
	e.ignoresAudio = !s.audioReceived && s.audioMissing >= maxAudioMissing
	e.applyLossVerdict(now)
	e.increase(elapsed, now)
	return ok
}

func (e *Estimator) onReport(p *sentPacket, a arrival, now time.Duration) {
	s, sentAt, arrivedAt := e.twcc, p.sendTime(now), time.Duration(a.at)*time.Microsecond
	if p.status == inFlight && a.at == lost && !s.streams.has(p.stream()) {
		p.status = ignored
	}
	if p.status == inFlight && s.prober.bitrate > 0 && s.prober.covers(sentAt) {
		s.prober.add(sentAt, arrivedAt, int(p.size), a.at == lost)
	}
	switch {
	case p.status == ignored && a.at == lost:
	case p.status != inFlight && p.status != missing && p.status != ignored: // after a late packet, browsers report all that follow it again
	case a.at == lost:
		p.status = missing
	default:
		p.status, s.newestSent = received, max(s.newestSent, sentAt)
		s.streams.add(p.stream(), now)
		s.audioReceived = s.audioReceived || p.is(audio)
		size := int(p.size)
		if p.is(duplicated) { // the copies are assumed to be lost as often as other packets
			size = int(float64(size) * (1 - s.loss.inherent))
		}
		if g, complete := s.arrivals.add(sentAt, arrivedAt, size); complete {
			e.onGroup(g, now)
		}
	}
}

// withLoss converts a received bitrate to the bitrate that was sent for it.
func (e *Estimator) withLoss(b Bitrate) Bitrate { return b.Times(1 / (1 - e.twcc.loss.inherent)) }

// settleLosses passes packets to the loss statistics in the order in which they were sent, once their fate is known.
func (e *Estimator) settleLosses(now time.Duration) {
	s, h := e.twcc, &e.history
	for ; h.unsettled != h.unreported; h.unsettled++ {
		p := h.at(h.unsettled)
		sentAt := p.sendTime(now)
		switch {
		case p.status == missing && s.newestSent-sentAt < reorderWindow:
			return
		case p.status == received:
			e.endRun(p, sentAt, now)
		case p.status == ignored:
			if p.is(audio) && !s.audioReceived {
				s.audioMissing++
			}
		case p.status != inFlight && !p.is(duplicated):
			wasOutage := s.run.isOutage()
			s.run.add(sentAt)
			s.outageEnded = s.outageEnded || s.run.isOutage() && !wasOutage
		}
		if p.status != inFlight && p.status != ignored {
			s.delivery.add(p)
			if p.status != received && p.is(audio) {
				s.audioRun.add(sentAt)
			}
		}
	}
}

// endRun counts a received packet and the losses before it. An outage says nothing about the downlink afterwards, and
// a probe nothing about the bitrate without it.
func (e *Estimator) endRun(p *sentPacket, sentAt, now time.Duration) {
	s := e.twcc
	e.endAudioRun(now)
	run := s.run
	if p.is(duplicated) {
		run = lossRun{}
	} else {
		s.run = lossRun{}
	}
	if run.isOutage() || now-sentAt > maxLossAge || s.prober.mayHaveDropped(sentAt) || run.packets > 0 && s.prober.mayHaveDropped(run.first) {
		s.loss.restart(s.loss.since)
		return
	}
	s.loss.add(run, p, sentAt, e.Congested())
	if !p.is(duplicated) && sentAt >= s.loss.since && (run.packets == 0 || !s.queue.draining()) {
		s.stats.add(run)
	}
}
