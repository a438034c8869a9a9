package bridge

import (
	"time"

	"golang.org/x/time/rate"
)

// A client's rates per second and its bursts. Remote control of a shared screen sends a message per mouse frame, at most
// 240 a second. A broadcast goes to all participants, whose queues hold two bursts of bytes.
const (
	bucketRate  = 250 // messages
	bucketBurst = 500
	byteRate    = 64 << 10
	byteBurst   = 4 * MaxMessage
	// broadcast is how many messages a broadcast counts as. A shared pointer is sent a hundred times a second.
	broadcast = 2
)

// bucket is a token bucket that may be overdrawn.
type bucket struct{ limiter *rate.Limiter }

func newBucket(perSecond rate.Limit, burst int) bucket {
	return bucket{rate.NewLimiter(perSecond, burst)}
}

// take takes n tokens, at most one burst, and returns how long reading must pause to keep the rate.
func (b bucket) take(now time.Time, n int) time.Duration {
	return b.limiter.ReserveN(now, n).DelayFrom(now)
}

// price returns how many messages m counts as.
func price(m Message) int {
	if e, ok := m.(EndpointMessage); ok && e.To == "" {
		return broadcast
	}
	return 1
}
