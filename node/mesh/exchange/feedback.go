package exchange

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu"
)

// repairInterval is how often a remote participant is ticked while it has packets or a keyframe to ask for.
const repairInterval = 20 * time.Millisecond

// Feedback returns the destination of the SFU's RTCP feedback about the sources of one remote participant.
func (x *Exchange) Feedback() sfu.Upstream { return &feedback{x: x} }

// feedback sends RTCP feedback to the upstream nodes of a source. Any goroutine may call it.
type feedback struct {
	x     *Exchange
	timer *time.Timer // guarded by the lock of the sfu.Remote
}

func (f *feedback) Feedback(source room.SourceName, encoding int, compound []byte) {
	for _, h := range f.x.upstreams(source) {
		h.sendFeedback(encoding, compound)
	}
}

// Wake implements [sfu.Waker]. The tick bypasses the conference's loop, where it would run the timers of the whole room. Participants
// share the multiples of the interval, and so the wake-ups.
func (f *feedback) Wake(m *sfu.Remote) {
	wait := repairInterval - time.Duration(time.Now().UnixNano())%repairInterval
	if f.timer != nil {
		f.timer.Reset(wait)
		return
	}
	f.timer = time.AfterFunc(wait, func() {
		defer f.x.room.Contain()
		m.Tick(time.Now())
	})
}
