package bwe

import "time"

const (
	// maxOwnQueue is the queuing delay that the packets in flight may cause.
	maxOwnQueue = 120 * time.Millisecond
	// floodedQueue is the queuing delay beyond which video waits out a collapse.
	floodedQueue = 200 * time.Millisecond
	// feedbackTimeout is how long feedback must be overdue before the path counts as dead.
	feedbackTimeout = 700 * time.Millisecond
)

// State says what may be sent, given the feedback that is outstanding.
type State uint8

const (
	// Open lets everything be sent.
	Open State = iota
	// WindowFull lets only the most important packets be sent, because others would wait in the network.
	WindowFull
	// Flooded stops video for a moment after the capacity has collapsed. Video would wait behind the packets from before,
	// and at a bitrate that barely fits they would take many seconds to drain, with audio delayed all that time.
	Flooded
	// NoFeedback stops video.
	NoFeedback
	// NoRTCP stops audio too: the circuit breaker has tripped.
	NoRTCP
)

// State returns what may be sent now. In every state but Open the caller keeps sending a few packets, or the loss of the
// last ones would never be reported.
func (e *Estimator) State(t time.Time) State {
	s, oldest, now := e.twcc, e.history.oldestInFlight(), e.clock(t)
	if e.breaker.timedOut(now) {
		return NoRTCP
	}
	if s == nil || oldest == nil || e.UsesREMB() {
		return Open
	}
	switch overdue := now - oldest.sendTime(now) - s.rtt - s.feedbackInterval; {
	case overdue > feedbackTimeout:
		return NoFeedback
	case oldest.sendTime(now) <= s.collapsedAt && s.queue.own() > floodedQueue:
		return Flooded
	case overdue > maxOwnQueue, s.queue.draining() && e.history.bytesInFlight > e.congestionWindow():
		return WindowFull
	}
	return Open
}

// congestionWindow returns the bytes in flight that fill the path and the allowed queue, while the bottleneck is busy.
func (e *Estimator) congestionWindow() int {
	s := e.twcc
	return int(e.withLoss(s.detector.busyRate(busyGroups)).Bytes(max(s.rtt-s.queue.own(), 0) + s.feedbackInterval + maxOwnQueue))
}
