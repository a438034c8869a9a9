package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const (
	someLoss = 0.03  // of the packets: sound goes three times
	noLoss   = 0.005 // once again

	soundEvery   = 20 * time.Millisecond
	longestBurst = 100 * time.Millisecond

	quietest = 57 // -70 dBov: nobody misses what is less
	sample   = 50 // every so many packets of sound one goes once, to see whether any still get lost
)

// repeats is how often sound goes to a receiver who loses some of it, and how long after one another. The same packets go again: that mends
// sound of any codec, encrypted from end to end or not, in every client, and an SRTP receiver drops what it has.
type repeats struct {
	times int8 // beside the first
	less  int8 // so many fewer, for want of room
	count uint8
	after [2]time.Duration
}

// set follows what the line loses, and for how long when it does: a packet that goes again meanwhile is lost too. Where single ones get lost
// one goes again at once, and the receiver need not wait for it.
func (r *repeats) set(loss float64, burst time.Duration) {
	switch {
	case loss > someLoss:
		r.times = 2
	case loss < noLoss:
		r.times = 0
	}
	r.times = min(r.times, 2-r.less)
	if burst > 0 {
		burst = min(max(burst, soundEvery), longestBurst) - soundEvery/4 // sound doesn't come by the clock
	}
	r.after = [2]time.Duration{burst, 2 * burst}
}

// fit leaves a sixth of what the line carries, 0 when it has no limit, to pictures. sound is what goes once.
func (r *repeats) fit(sound, limit int) {
	r.less = 0
	for limit > 0 && r.less < 2 && sound*int(3-r.less) > 5*limit/6 {
		r.less++
	}
	r.times = min(r.times, 2-r.less)
}

// repeat sends b, a packet of sound that is stamped, when it is to go more than once or to be kept, and reports whether it did.
func (d *downlink) repeat(b []byte, h *packet.Header, now time.Time) bool {
	if d.repeats.times == 0 && d.sounds == nil {
		return false
	}
	if level, known := h.Level(b); known && level < quietest {
		return false
	}
	times := int(d.repeats.times)
	if d.repeats.count++; d.repeats.count%sample == 0 && h.TransportSeq != 0 {
		times = 0
	}
	d.sendAgain(b, h, times, d.keep(h, now), now)
	return true
}

// sendAgain sends b, a packet that is stamped, and the same so many times more.
func (d *downlink) sendAgain(b []byte, h *packet.Header, times int, keep *[]byte, now time.Time) {
	if times > 0 && h.TransportSeq != 0 {
		d.line.OnDuplicatesSent(d.transport-1, times)
	}
	for range times {
		d.spend(len(b))
	}
	d.counters.Retransmitted += uint64(times)
	if err := d.p.out.Repeat(now, b, d.repeats.after[:times], keep); err != nil {
		d.counters.SendErrors++
	}
}
