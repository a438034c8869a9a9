package bwe

import "time"

const (
	// MinBitrate is the lowest estimate.
	MinBitrate Bitrate = 50_000
	maxBitrate Bitrate = 1_000_000_000
	// startBitrate is assumed to fit before anything is known. It is paced at 1.25 Mbit/s.
	startBitrate Bitrate = 500_000

	decreaseFactor = 0.9  // times the throughput
	increaseRate   = 0.15 // per second
	maxUnverified  = 1.25 // the estimate grows by itself up to this multiple of the throughput
	capacityShare  = 0.94 // and up to this share of the capacity
	appLimited     = 0.65 // share of the estimate below which the sender is application-limited

	peakDecayTime = time.Minute
	limitTimeout  = 30 * time.Second

	minHold = 2 * time.Second
	maxHold = 32 * time.Second
)

// rateController holds the estimate, and changes it by the signals of the detectors and the prober.
type rateController struct {
	estimate    Bitrate // 0 while the downlink has shown no limit
	capacity    Bitrate // measured when the downlink was last full; 0 if it has carried more since
	peak        Bitrate // decaying maximum of the throughput
	decreasedAt time.Duration
	plungedAt   time.Duration // when overuse last set the estimate, or lowered it by more than a third
	limitingAt  time.Duration // when the estimate was last lowered, or below the demand

	hold      time.Duration // length of the last hold
	holdUntil time.Duration // no increase before this time
}

// validated returns the bitrate that is known or assumed to fit.
func (c *rateController) validated() Bitrate {
	if c.estimate > 0 {
		return c.estimate
	}
	return max(c.peak, startBitrate)
}

func (c *rateController) observePeak(g *group) {
	decay := min(float64(g.arrivalSpan)/float64(peakDecayTime), 1)
	c.peak = max(c.peak.Times(1-decay), Rate(g.bytes, g.arrivalSpan))
}

// decrease lowers the estimate to the given bitrate.
func (c *rateController) decrease(to Bitrate, now time.Duration) {
	if c.estimate == 0 || to < c.estimate {
		c.estimate = max(to, MinBitrate)
	}
	c.decreasedAt, c.limitingAt = now, now
}

// onOveruse takes the bitrates that were sent and received while the queue grew. If nearly all got through, the received
// bitrate says little about the capacity when the sender was application-limited, or another flow shares the queue.
func (c *rateController) onOveruse(sent, acked Bitrate, shared bool, now time.Duration) {
	to := acked.Times(decreaseFactor)
	switch idle := sent < c.validated().Times(appLimited); {
	case acked < sent.Times(0.75):
	case idle && shared:
		return
	case idle:
		to = max(to, c.validated()/2)
	case shared:
		to = max(to, c.estimate.Times(decreaseFactor))
	}
	if c.estimate == 0 || to < c.estimate.Times(appLimited) {
		c.plungedAt = now
	}
	c.decrease(to, now)
	c.capacity = c.estimate.Times(1 / decreaseFactor)
}

// onDrain takes the throughput while the own queue drained, which is the capacity.
func (c *rateController) onDrain(capacity Bitrate) {
	c.capacity = capacity
	c.estimate = min(c.estimate, max(capacity.Times(capacityShare), MinBitrate))
}

func (c *rateController) onProbe(r probeResult, now time.Duration) {
	switch {
	case r.saturated:
		c.capacity = max(r.delivered, c.estimate)
		c.raise(r.delivered.Times(decreaseFactor), now)
	case r.delivered > 0:
		c.capacity = 0
		c.raise(r.delivered, now)
	}
}

// raise takes a bitrate that was seen to get through.
func (c *rateController) raise(to Bitrate, now time.Duration) {
	if c.estimate > 0 && now >= c.holdUntil {
		c.estimate = max(c.estimate, to)
	}
}

// increase lets the estimate grow while there is no queue.
func (c *rateController) increase(acked Bitrate, elapsed, now time.Duration) {
	to := min(c.estimate.Times(1+increaseRate*elapsed.Seconds()), acked.Times(maxUnverified))
	if c.capacity > 0 {
		to = min(to, max(c.capacity, acked).Times(capacityShare))
	}
	c.raise(to, now)
}

// holdAfterLoss suspends increases, for longer each time that one has soon ended in loss again. A policer gives no
// warning by delay, and lets probes pass.
func (c *rateController) holdAfterLoss(now time.Duration) {
	if !c.policed(now) {
		c.hold = 0
	}
	c.hold = min(max(4*c.hold, minHold), maxHold)
	c.holdUntil = now + c.hold
}

// policed reports whether the bitrate has recently caused loss without a queue.
func (c *rateController) policed(now time.Duration) bool {
	return c.hold > 0 && now < c.holdUntil+maxHold
}

// expire lifts a limit that has not mattered for a while.
func (c *rateController) expire(demand Bitrate, now time.Duration) {
	switch {
	case c.estimate < demand:
		c.limitingAt = now
	case now-c.limitingAt > limitTimeout:
		c.estimate = 0
	}
}
