package bwe

import "time"

// rembDecrease is the fraction of the previous REMB below which a REMB means that the receiver saw a queue.
const rembDecrease = 0.97

// OnREMB processes the receiver's own estimate (draft-alvestrand-rmcat-remb-03). uncovered is the bitrate of the
// streams that the REMB does not cover. A receiver's estimate starts at whatever happens to arrive, so only a decrease
// shows a limit.
func (e *Estimator) OnREMB(remb, uncovered Bitrate, t time.Time) {
	now := e.clock(t)
	if e.usesTWCC(now) {
		return
	}
	if e.breaker.trippedAt != 0 {
		e.rate.decrease(remb+uncovered, now)
	} else if e.rate.estimate > 0 || remb < e.remb.Times(rembDecrease) {
		if e.rate.estimate == 0 {
			e.rate.limitingAt = now
		}
		e.rate.estimate = min(max(remb+uncovered, MinBitrate), maxBitrate)
	}
	e.remb = max(remb, 1)
}

// UsesREMB reports whether the estimate comes from the receiver. Such an estimate stays near the received bitrate and
// grows only while it is fully used; a probe is too short to move it.
func (e *Estimator) UsesREMB() bool { return e.remb > 0 }
