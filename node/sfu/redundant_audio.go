package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/bwe"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const (
	redundancyOnLoss  = 0.03  // above this loss rate, audio is sent three times
	redundancyOffLoss = 0.005 // below this loss rate, it is sent once

	audioPacketInterval = 20 * time.Millisecond
	maxLossBurst        = 100 * time.Millisecond
	// dropoutBurst is assumed of a downlink with dropouts, whose length the copies hide. It spaces them by 80 ms.
	dropoutBurst = 85 * time.Millisecond

	minRedundantLevel = 57 // -70 dBov; the loss of quieter packets is inaudible
	// After so many duplicated packets in a row one is sent once, to measure loss. A prime lets speakers take turns.
	lossSampleInterval = 53
)

// redundancy controls how many duplicates of each audio packet a lossy receiver is sent, and how far apart. Exact
// duplicates work for any codec and client, with or without end-to-end encryption, because an SRTP receiver discards
// replays.
type redundancy struct {
	copies   int8   // in addition to the original
	withheld int8   // copies omitted for lack of bandwidth
	run      uint8  // duplicated packets with consecutive TWCC sequence numbers
	lastSeq  uint16 // the number of the last
	delays   [2]time.Duration
}

// update adapts to the loss rate and the duration of loss bursts. A copy sent within a burst would be lost too. If
// losses are isolated, copies are sent at once, so that the receiver need not wait for them.
func (r *redundancy) update(loss float64, burst time.Duration) {
	switch {
	case loss > redundancyOnLoss:
		r.copies = 2
	case loss < redundancyOffLoss:
		r.copies = 0
	}
	r.copies = min(r.copies, 2-r.withheld)
	if burst > 0 {
		burst = min(max(burst, audioPacketInterval), maxLossBurst) - audioPacketInterval/4 // allow for jitter in audio arrival
	}
	r.delays = [2]time.Duration{burst, 2 * burst}
}

func (d *downlink) updateRedundancy(now time.Time) {
	loss, burst := d.estimator.Loss()
	if d.estimator.DropsOut(now) {
		loss = 1
		burst = max(burst, dropoutBurst)
	}
	d.redundancy.update(loss, burst)
}

// fit limits the copies so that a sixth of the limit remains for video. audio is the bitrate without redundancy, and a
// limit of 0 means none.
func (r *redundancy) fit(audio, limit bwe.Bitrate) {
	r.withheld = 0
	for limit > 0 && r.withheld < 2 && audio*bwe.Bitrate(3-r.withheld) > 5*limit/6 {
		r.withheld++
	}
	r.copies = min(r.copies, 2-r.withheld)
}

// needsSample reports whether the packet with the TWCC sequence number seq has to be sent without copies. Copies hide
// loss, so some packets must go without, but any packet in between will do.
func (r *redundancy) needsSample(seq uint16) bool {
	if seq != r.lastSeq+1 || r.run == lossSampleInterval {
		r.run = 0
	}
	r.run, r.lastSeq = r.run+1, seq
	return r.run == lossSampleInterval
}

// sendRedundantAudio sends the stamped audio packet b if it needs to be duplicated or cached, and reports whether it
// did.
func (d *downlink) sendRedundantAudio(b []byte, in *inbound, now time.Time) bool {
	h := &in.header
	if d.redundancy.copies == 0 && d.audioCache == nil {
		return false
	}
	if level, known := h.Level(b); known && level < minRedundantLevel {
		return false
	}
	copies := int(d.redundancy.copies)
	if d.isNumbered(h) && d.redundancy.needsSample(d.nextTWCCSeq-1) {
		copies = 0
	}
	d.sendWithCopies(b, h, copies, d.nextAudioCacheEntry(in, now), now)
	return true
}

// isNumbered reports whether the audio packet with the header h has been given a TWCC sequence number.
func (d *downlink) isNumbered(h *packet.Header) bool {
	return h.TransportSeq != 0 && !d.estimator.IgnoresAudio()
}

// sendWithCopies sends the stamped packet b and the given number of duplicates.
func (d *downlink) sendWithCopies(b []byte, h *packet.Header, copies int, keep *[]byte, now time.Time) {
	if copies > 0 && d.isNumbered(h) {
		d.estimator.OnDuplicatesSent(d.nextTWCCSeq-1, copies)
	}
	for range copies {
		d.pacer.charge(len(b))
	}
	d.counters.Retransmitted += uint64(copies)
	if err := d.p.out.Repeat(now, b, d.redundancy.delays[:copies], keep); err != nil {
		d.handleSendError(err)
	}
}
