package bwe

import (
	"math"
	"time"
)

const (
	// rtcpTimeout is three reporting intervals of at least 5 s (RFC 8083 4.1).
	rtcpTimeout = 15 * time.Second
	// breakerInterval is the period over which the congestion circuit breaker averages receiver reports.
	breakerInterval  = 3 * time.Second
	minBreakerReport = 3
	breakerFactor    = 10
	heavyLoss        = 0.5
)

// circuitBreaker holds the state of the RTP circuit breakers (RFC 8083).
type circuitBreaker struct {
	reporting bool // the receiver has sent a report or TWCC feedback
	// unansweredSince is when the first packet since the last RTCP packet was sent, or 0.
	unansweredSince time.Duration

	start          time.Duration // of the interval
	bytes, packets int           // sent in it
	reports        int
	lossSum        float64
	streams        int
	trippedAt      time.Duration // or when the estimate last doubled since; 0 once it has recovered
}

func (b *circuitBreaker) onSent(size int, now time.Duration) {
	b.bytes, b.packets = b.bytes+size, b.packets+1
	if b.unansweredSince == 0 {
		b.unansweredSince = now
	}
}

func (b *circuitBreaker) timedOut(now time.Duration) bool {
	return b.reporting && b.unansweredSince != 0 && now-b.unansweredSince > rtcpTimeout
}

// onReport takes the mean loss that a receiver report shows for its streams. At the end of an interval it returns the
// bitrate sent in it, and whether that was excessive (RFC 8083 4.3).
func (b *circuitBreaker) onReport(loss float64, streams int, rtt, now time.Duration) (sent Bitrate, excessive bool) {
	b.reports, b.lossSum, b.streams = b.reports+1, b.lossSum+loss, max(b.streams, streams)
	if now-b.start < breakerInterval || b.reports < minBreakerReport {
		return 0, false
	}
	sent, loss = Rate(b.bytes, now-b.start), b.lossSum/float64(b.reports)
	// The simplified TCP throughput equation gives what one TCP flow would send with this loss and packet size.
	tcp := 8 * float64(b.bytes) / float64(max(b.packets, 1)) / (rtt.Seconds() * math.Sqrt(2*loss/3))
	excessive = loss > heavyLoss || float64(sent)/float64(b.streams) > breakerFactor*tcp
	b.start, b.bytes, b.packets, b.reports, b.lossSum, b.streams = now, 0, 0, 0, 0, 0
	return sent, excessive
}

// OnRTCP records that an RTCP packet of any type has arrived.
func (e *Estimator) OnRTCP() { e.breaker.unansweredSince = 0 }

// OnReceiverReport takes the mean fraction lost of the given number of streams in a receiver report.
func (e *Estimator) OnReceiverReport(loss float64, streams int, rtt time.Duration, t time.Time) {
	now, b := e.clock(t), &e.breaker
	b.reporting = true
	sent, excessive := b.onReport(loss, streams, rtt, now)
	if excessive && (e.twcc == nil || e.UsesREMB()) {
		e.rate.decrease(sent/breakerFactor, now)
		b.trippedAt = now
	}
}

// recoverFromBreaker doubles the estimate whenever an interval has passed without the breaker tripping, until it covers
// the demand.
func (e *Estimator) recoverFromBreaker(now time.Duration) {
	b := &e.breaker
	if b.trippedAt == 0 || now-b.trippedAt < breakerInterval+time.Second {
		return
	}
	e.rate.raise(2*e.rate.estimate, now)
	b.trippedAt = now
	if e.rate.estimate == 0 || e.rate.estimate > 2*e.demand {
		b.trippedAt, e.rate.estimate = 0, 0
	}
}
