package bwe

import "time"

const (
	lossWindow     = 128 // packets over which the loss ratio is smoothed
	minBurstLength = 1.6 // mean run of lost packets from which losses count as bursts

	minOutageTime    = 500 * time.Millisecond // an outage loses every packet for this long,
	minOutagePackets = 8                      // and at least this many
)

// lossRun is a run of consecutive lost packets.
type lossRun struct {
	packets     int
	first, last time.Duration // send times
}

func (r *lossRun) add(sentAt time.Duration) {
	if r.packets == 0 {
		r.first = sentAt
	}
	r.packets, r.last = r.packets+1, sentAt
}

func (r *lossRun) isOutage() bool {
	return r.packets >= minOutagePackets && r.last-r.first >= minOutageTime
}

// lossStats holds the smoothed loss ratio and burst length, for the code that repairs loss.
type lossStats struct {
	ratio       float64
	burstLength float64       // consecutive lost packets
	burstTime   time.Duration // duration of such a run
}

// add counts a received packet and the run of losses before it, which may be empty.
func (s *lossStats) add(run lossRun) {
	if run.packets > 0 {
		for range run.packets {
			s.ratio += (1 - s.ratio) / lossWindow
		}
		s.burstTime += (run.last - run.first - s.burstTime) / 8
		s.burstLength += (float64(run.packets) - s.burstLength) / 16
	}
	s.ratio -= s.ratio / lossWindow
}

// burstDuration returns the typical duration of a loss burst, or 0 if losses are isolated.
func (s *lossStats) burstDuration() time.Duration {
	if s.burstLength < minBurstLength {
		return 0
	}
	return max(s.burstTime, time.Millisecond)
}
