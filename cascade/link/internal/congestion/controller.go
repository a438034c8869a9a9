package congestion

import "time"

const (
	maxBurst           = 10 * time.Millisecond
	maxAudioDebt       = 100 * time.Millisecond
	maxRetransmitBurst = 200 * time.Millisecond
	minRetransmitRate  = 1e6 // of a link without a limit
	efficiencyBytes    = 200e3
)

// Controller decides when and how much a link may send. The zero value is a link without a limit.
type Controller struct {
	estimator   estimator
	pacer       bucket
	retransmits bucket
	demand      int

	payloadBytes, wireBytes float64 // of the most recent traffic
}

// OnReport handles the receiver's feedback.
func (c *Controller) OnReport(now time.Time, rtt time.Duration, r Report) {
	c.estimator.update(now, rtt, r)
	if !c.Probing() {
		c.estimator.expire(now)
	}
}

// OnPayload counts a datagram that was handed to QUIC.
func (c *Controller) OnPayload(bytes int) { c.payloadBytes += float64(bytes) }

// OnSent charges a packet that went on the wire.
func (c *Controller) OnSent(now time.Time, bytes int) {
	c.wireBytes += float64(bytes)
	if c.wireBytes > max(efficiencyBytes, c.estimator.delivered/8) {
		c.payloadBytes *= 0.75
		c.wireBytes *= 0.75
	}
	if c.estimator.estimate > 0 {
		c.pacer.refill(now, c.estimator.estimate, maxBurst)
		c.pacer.bits -= 8 * float64(bytes)
	}
}

// Estimate returns the bits per second that the path carries, or 0 when it has shown no limit.
func (c *Controller) Estimate() int { return int(c.estimator.estimate) }

// Budget returns the part of the estimate that headers and repair leave for payload.
func (c *Controller) Budget() int {
	return int(c.estimator.estimate * min(max(c.payloadBytes/max(c.wireBytes, 1), 0.5), 1))
}

// SetDemand sets the payload bitrate that the link would send without a limit.
func (c *Controller) SetDemand(bitrate int) { c.demand = bitrate }

// Probing reports whether padding should fill the estimate.
func (c *Controller) Probing() bool { return c.estimator.estimate > 0 && c.demand > c.Budget() }

// Congested reports whether the link has no capacity to spare.
func (c *Controller) Congested() bool {
	e := &c.estimator
	return c.Probing() || e.estimate > 0 && e.delivered > 0.7*e.estimate
}

// PacingDelay returns how long audio and other payload must wait. Pending is how many bytes QUIC has taken and not yet sent.
func (c *Controller) PacingDelay(now time.Time, pending int) (audio, other time.Duration) {
	rate := c.estimator.estimate
	if rate == 0 {
		return 0, 0
	}
	c.pacer.refill(now, rate, maxBurst)
	debt := time.Duration((8*float64(pending) - c.pacer.bits) / rate * float64(time.Second))
	return max(debt-maxAudioDebt, 0), max(debt, 0)
}

// AllowRetransmit reports whether so many bytes may be retransmitted now, and charges them if so.
func (c *Controller) AllowRetransmit(now time.Time, bytes int) bool {
	rate := c.estimator.estimate / 3
	if rate == 0 {
		rate = max(c.estimator.packetRate*packetBits, minRetransmitRate)
	}
	c.retransmits.refill(now, rate, maxRetransmitBurst)
	if c.retransmits.bits < 8*float64(bytes) {
		return false
	}
	c.retransmits.bits -= 8 * float64(bytes)
	return true
}

// bucket is a token bucket that may go into debt.
type bucket struct {
	bits     float64
	refilled time.Time
}

func (b *bucket) refill(now time.Time, bitrate float64, burst time.Duration) {
	b.bits = min(b.bits+bitrate*now.Sub(b.refilled).Seconds(), bitrate*burst.Seconds())
	b.refilled = now
}
