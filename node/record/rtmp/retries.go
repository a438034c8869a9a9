package rtmp

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/wire"
)

const (
	firstDelay = time.Second
	maxDelay   = 8 * time.Second
	// settleTime is longer than a server that accepts every stream takes to drop one with a wrong key.
	settleTime = 5 * time.Second
)

// progress is how far an attempt got before it failed.
type progress int

const (
	unreached progress = iota // no RTMP server has answered
	refused                   // it has not accepted the stream
	dropped                   // it has accepted the stream, and ended it within settleTime
	settled
)

// retries decides when to try again, and when to give up.
type retries struct {
	giveUpAt         time.Time
	proven, accepted bool
	delay            time.Duration
}

func newRetries(now time.Time, proven bool, startTimeout time.Duration) *retries {
	return &retries{giveUpAt: now.Add(startTimeout), proven: proven}
}

// failed returns the time until the next attempt with [wire.StreamInterrupted], or else why there is none.
func (r *retries) failed(now time.Time, reached progress) (time.Duration, wire.StreamState) {
	switch reached {
	case settled:
		r.proven = true
		r.delay = 0
	case dropped:
		r.accepted = true
	case unreached, refused:
	}
	switch {
	case r.proven || now.Before(r.giveUpAt):
	case reached != unreached:
		return 0, wire.StreamRefused
	case !r.accepted:
		return 0, wire.StreamUnreachable
	}
	r.delay = min(max(firstDelay, 2*r.delay), maxDelay)
	return r.delay, wire.StreamInterrupted
}
