package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const (
	redundancyOnLoss  = 0.03  // of the packets: sound goes three times
	redundancyOffLoss = 0.005 // once again

	audioPacketInterval = 20 * time.Millisecond
	maxLossBurst        = 100 * time.Millisecond

	minRedundantLevel  = 57 // -70 dBov: nobody misses what is less
	lossSampleInterval = 50 // every so many packets of sound one goes once, to see whether any still get lost
)

// redundancy is how often sound goes to a receiver who loses some of it, and how long after one another. The same packets go again: that mends
// sound of any codec, encrypted from end to end or not, in every client, and an SRTP receiver drops what it has.
type redundancy struct {
	copies   int8 // beside the first
	withheld int8 // so many fewer, for want of room
	count    uint8
	delays   [2]time.Duration
}

// update follows what the line loses, and for how long when it does: a packet that goes again meanwhile is lost too. Where single ones get lost
// one goes again at once, and the receiver need not wait for it.
func (r *redundancy) update(loss float64, burst time.Duration) {
	switch {
	case loss > redundancyOnLoss:
		r.copies = 2
	case loss < redundancyOffLoss:
		r.copies = 0
	}
	r.copies = min(r.copies, 2-r.withheld)
	if burst > 0 {
		burst = min(max(burst, audioPacketInterval), maxLossBurst) - audioPacketInterval/4 // sound doesn't come by the clock
	}
	r.delays = [2]time.Duration{burst, 2 * burst}
}

// fit leaves a sixth of what the line carries, 0 when it has no limit, to pictures. sound is what goes once.
func (r *redundancy) fit(audio, limit int) {
	r.withheld = 0
	for limit > 0 && r.withheld < 2 && audio*int(3-r.withheld) > 5*limit/6 {
		r.withheld++
	}
	r.copies = min(r.copies, 2-r.withheld)
}

// sendRedundantAudio sends b, a packet of sound that is stamped, when it is to go more than once or to be kept, and reports whether it did.
func (d *downlink) sendRedundantAudio(b []byte, h *packet.Header, now time.Time) bool {
	if d.redundancy.copies == 0 && d.audioCache == nil {
		return false
	}
	if level, known := h.Level(b); known && level < minRedundantLevel {
		return false
	}
	copies := int(d.redundancy.copies)
	if d.redundancy.count++; d.redundancy.count%lossSampleInterval == 0 && h.TransportSeq != 0 {
		copies = 0
	}
	d.sendWithCopies(b, h, copies, d.nextAudioCacheEntry(h, now), now)
	return true
}

// sendWithCopies sends b, a packet that is stamped, and the same so many times more.
func (d *downlink) sendWithCopies(b []byte, h *packet.Header, copies int, keep *[]byte, now time.Time) {
	if copies > 0 && h.TransportSeq != 0 {
		d.estimator.OnDuplicatesSent(d.nextTWCCSeq-1, copies)
	}
	for range copies {
		d.chargePacer(len(b))
	}
	d.counters.Retransmitted += uint64(copies)
	if err := d.p.out.Repeat(now, b, d.redundancy.delays[:copies], keep); err != nil {
		d.counters.SendErrors++
	}
}
