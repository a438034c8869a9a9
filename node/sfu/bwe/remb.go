package bwe

import "time"

const (
	unheard = 3 * time.Second // without transport-wide feedback, after which a REMB counts
	fallen  = 0.97            // of the REMB before: the receiver saw a queue
)

// OnREMB takes the receiver's own estimate in bits a second (draft-alvestrand-rmcat-remb-03), and the rate of the streams that it is not about.
// An estimate begins at what happens to arrive, so only one that falls shows a limit.
func (l *Estimator) OnREMB(bits, beside Bitrate, now time.Time) {
	if now.Sub(l.grown) < unheard {
		return
	}
	if l.limit > 0 || float64(bits) < fallen*float64(l.remb) {
		l.limit = max(float64(bits+beside), least)
	}
	l.remb = max(bits, 1)
}

// UsesREMB reports whether the limit is the receiver's own estimate. That stays near what arrives, and a [Estimator.ProbeBitrate] is too short to move it:
// it grows only while it is used up.
func (l *Estimator) UsesREMB() bool { return l.remb > 0 }
