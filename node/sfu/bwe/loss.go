package bwe

import "time"

const (
	lossWindow     = 128 // packets over which the loss ratio is smoothed
	minBurstLength = 1.6 // mean run of lost packets from which losses count as bursts

	minOutageTime    = 500 * time.Millisecond // an outage loses every packet for this long,
	minOutagePackets = 8                      // and at least this many
)

// lossTracker measures the loss of packets that are sent once. It ignores outages, which say nothing about the downlink
// afterwards.
type lossTracker struct {
	lossStats
	beforeQueue     lossStats // as they were before the queue built up
	queued          bool      // there is a queue now
	inLossRun       bool      // the last packet was lost
	runStart        uint16    // send time of the first packet of the run, in ticks
	runSpan         uint16    // ticks from the first to the last packet of the run
	runLength       int32     // packets in the run
	runSinceBackoff int32     // those of them that were sent since the last back-off
}

// lossStats holds the smoothed loss ratio and burst length.
type lossStats struct {
	lossRatio   float64
	burstLength float32       // consecutive lost packets
	burstTime   time.Duration // duration of such a run
}

// onLost records the loss of a packet with the given send time. The loss is counted when the next packet arrives.
func (l *lossTracker) onLost(sendTime uint16, sinceBackoff bool) {
	if !l.inLossRun {
		l.inLossRun, l.runStart = true, sendTime
	}
	l.runSpan = sendTime - l.runStart
	l.runLength++
	if sinceBackoff {
		l.runSinceBackoff++
	}
}

// onReceived counts a received packet and the run of losses before it. It returns how many of those were sent since the
// last back-off, or that the run was an outage. Loss while there is a queue is congestion loss, and is discarded when
// the queue is gone.
func (l *lossTracker) onReceived(queued bool) (lost int, outage bool) {
	switch {
	case queued && !l.queued:
		l.beforeQueue = l.lossStats
	case !queued && l.queued:
		l.lossStats = l.beforeQueue
	}
	l.queued = queued
	if l.inLossRun {
		duration := time.Duration(l.runSpan) * time.Second / ticksPerSecond
		outage = duration >= minOutageTime && l.runLength >= minOutagePackets
		if !outage {
			lost = int(l.runSinceBackoff)
			for range l.runLength {
				l.lossRatio += (1 - l.lossRatio) / lossWindow
			}
			l.burstTime += (duration - l.burstTime) / 8
			l.burstLength += (float32(l.runLength) - l.burstLength) / 16
		}
		l.inLossRun, l.runLength, l.runSinceBackoff = false, 0, 0
	}
	l.lossRatio -= l.lossRatio / lossWindow
	return lost, outage
}

// keepStats keeps the losses that were taken for congestion loss: the delay came from a longer route, not from a queue.
func (l *lossTracker) keepStats() { l.queued = false }

// burstDuration returns the typical duration of a loss burst, or 0 if losses are isolated.
func (s *lossStats) burstDuration() time.Duration {
	if s.burstLength < minBurstLength {
		return 0
	}
	return max(s.burstTime, time.Millisecond)
}
