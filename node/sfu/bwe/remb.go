package bwe

import "time"

const (
	twccTimeout  = 3 * time.Second // REMB is used after this long without TWCC feedback
	rembDecrease = 0.97            // a REMB below this fraction of the previous one means that the receiver saw a queue
)

// OnREMB processes the receiver's own estimate (draft-alvestrand-rmcat-remb-03). uncovered is the bitrate of the
// streams that the REMB does not cover. A receiver's estimate starts at whatever happens to arrive, so only a decrease
// shows a limit.
func (e *Estimator) OnREMB(remb, uncovered Bitrate, now time.Time) {
	if now.Sub(e.lastUpdate) < twccTimeout {
		return
	}
	if e.estimate > 0 || float64(remb) < rembDecrease*float64(e.remb) {
		e.estimate = max(float64(remb+uncovered), minBitrate)
	}
	e.remb = max(remb, 1)
}

// UsesREMB reports whether the estimate comes from the receiver. Such an estimate stays near the received bitrate and
// grows only while it is fully used; a probe ([Estimator.ProbeBitrate]) is too short to move it.
func (e *Estimator) UsesREMB() bool { return e.remb > 0 }
