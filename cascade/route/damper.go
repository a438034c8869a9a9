package route

import "time"

const (
	degradeDelay = 3 * time.Second // how long a link must be bad before it is avoided

	minOutageHold  = 2 * time.Second // how long a link must be good before it is used again
	maxOutageHold  = 30 * time.Second
	minQualityHold = 10 * time.Second
	maxQualityHold = 5 * time.Minute
	flapWindow     = 30 * time.Second // another failure within it doubles the hold time
)

// holdTimer measures how long a condition has held without a break.
type holdTimer struct{ since time.Time }

func (d *holdTimer) lasted(now time.Time, condition bool, limit time.Duration) bool {
	if !condition {
		d.since = time.Time{}
		return false
	}
	if d.since.IsZero() {
		d.since = now
	}
	return now.Sub(d.since) >= limit
}

// damper is route flap damping for one link.
type damper struct {
	avoided  bool
	pending  holdTimer // toward the other state
	hold     time.Duration
	restored time.Time
}

// fail records that the link is down.
func (d *damper) fail(now time.Time) {
	d.pending = holdTimer{}
	if !d.avoided {
		d.avoid(now, minOutageHold, maxOutageHold)
	}
}

// update records the state of a link that is up. A link that is neither bad nor good is in the dead band.
func (d *damper) update(now time.Time, bad, good bool) {
	switch {
	case d.avoided && d.pending.lasted(now, good, d.hold):
		d.restore(now)
	case !d.avoided && d.pending.lasted(now, bad, degradeDelay):
		d.avoid(now, minQualityHold, maxQualityHold)
	}
}

func (d *damper) avoid(now time.Time, minHold, maxHold time.Duration) {
	if now.Sub(d.restored) > flapWindow {
		d.hold = 0
	}
	d.avoided = true
	d.pending = holdTimer{}
	d.hold = min(max(2*d.hold, minHold), maxHold)
}

func (d *damper) restore(now time.Time) {
	if d.avoided {
		d.restored = now
	}
	d.avoided = false
	d.pending = holdTimer{}
}
