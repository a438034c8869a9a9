package bwe

import "time"

const (
	minDropoutTime    = 50 * time.Millisecond // from the first lost audio packet to the last
	minDropoutPackets = 3
	dropoutMemory     = time.Minute
)

// endAudioRun judges the audio that was lost before a received packet.
func (e *Estimator) endAudioRun(now time.Duration) {
	s := e.twcc
	run := s.audioRun
	s.audioRun = lossRun{}
	switch {
	case run.packets == 0 || run.isOutage() || e.Congested():
	case run.packets >= minDropoutPackets && run.last-run.first >= minDropoutTime:
		s.dropsOutUntil = now + dropoutMemory
		s.run = lossRun{}
	case now < s.dropsOutUntil: // copies hide most of a dropout
		s.dropsOutUntil = now + dropoutMemory
	}
}

// DropsOut reports whether the downlink has dropouts, which [Estimator.Loss] leaves out.
func (e *Estimator) DropsOut(t time.Time) bool {
	return e.twcc != nil && e.clock(t) < e.twcc.dropsOutUntil
}
