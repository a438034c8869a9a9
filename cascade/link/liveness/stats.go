package liveness

import (
	"math"
	"time"
)

// intervalStats tracks the arrival intervals of fast heartbeats. The zero value assumes no jitter.
type intervalStats struct {
	mean, deviation time.Duration
}

const (
	minFastTimeout = 80 * time.Millisecond
	maxFastTimeout = 250 * time.Millisecond
)

func (g *intervalStats) add(d time.Duration) {
	if g.mean == 0 {
		g.mean = fastInterval
	}
	diff := min(d, maxFastTimeout) - g.mean
	g.mean += diff / 8
	g.deviation += (diff.Abs() - g.deviation) / 4
}

func (g *intervalStats) timeout() time.Duration {
	return min(max(g.mean+6*g.deviation, minFastTimeout), maxFastTimeout)
}

type rttStats struct {
	smoothed time.Duration
	minima   [6]time.Duration // one per slotLength
	slot     int64            // the newest
}

const slotLength = 2 * time.Second

func (r *rttStats) add(now time.Time, d time.Duration) {
	if d < 0 || d > maxRTT {
		return
	}
	d = max(d, time.Microsecond) // 0 means unknown
	if r.smoothed == 0 {
		r.smoothed = d
	}
	r.smoothed += (d - r.smoothed) / 8
	r.rotate(now)
	if low := &r.minima[r.slot%int64(len(r.minima))]; *low == 0 || d < *low {
		*low = d
	}
}

// rotate clears the expired slots.
func (r *rttStats) rotate(now time.Time) {
	slot := now.UnixNano() / int64(slotLength)
	// A reader may have taken its time just before the last sample. More than that is a clock that was set back.
	if slot-r.slot >= int64(len(r.minima)) || slot < r.slot-1 {
		r.minima = [6]time.Duration{}
		r.slot = slot
	}
	for r.slot < slot {
		r.slot++
		r.minima[r.slot%int64(len(r.minima))] = 0
	}
}

func (r *rttStats) min(now time.Time) time.Duration {
	r.rotate(now)
	var lowest time.Duration
	for _, low := range r.minima {
		if low != 0 && (lowest == 0 || low < lowest) {
			lowest = low
		}
	}
	return lowest
}

// lossStats tracks the loss rate of outgoing heartbeats.
type lossStats struct {
	rate              float64
	highest, received uint32
	hasBase           bool
}

// report adds the peer's highest received sequence number and its count of received heartbeats.
func (l *lossStats) report(highest, received uint32, alive, fastRate bool) {
	sent, heard := highest-l.highest, received-l.received
	if !l.hasBase || !alive || sent > 1<<16 {
		l.highest = highest
		l.received = received
		l.hasBase = true
		return
	}
	if sent == 0 {
		return
	}
	l.highest = highest
	l.received = received
	window := 64.0
	if fastRate {
		window = 256
	}
	decay := math.Pow(1-1/window, float64(sent))
	l.rate = l.rate*decay + (1-decay)*(1-min(float64(heard)/float64(sent), 1))
}

func (l *lossStats) rebase() { l.hasBase = false }
