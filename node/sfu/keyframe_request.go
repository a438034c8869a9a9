package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const (
	minPLIInterval      = 200 * time.Millisecond // between two PLIs for one encoding
	pliRetryInterval    = 500 * time.Millisecond // an unanswered PLI is repeated while a receiver waits
	receiverPLIInterval = time.Second            // a receiver's requests are honored this often per SSRC
)

// sendRepairRequests sends the NACKs and keyframe requests that are due.
func (u *uplink) sendRepairRequests(now time.Time) {
	rtt := u.p.rttOrDefault()
	for _, s := range u.sources {
		if s.kind == room.Audio {
			continue
		}
		s.updateLayerSet(now)
		hasReceivers := !s.table.Load().empty()
		for _, enc := range s.encodings {
			if !hasReceivers || !s.caches(enc) || enc.isShed() {
				enc.missing.Reset()
				enc.keyframePending = false
				continue
			}
			if enc.missing.HasMissing() {
				u.sendNACK(enc, rtt, now)
			}
			if enc.keyframePending {
				u.requestKeyframe(enc, now, now)
			}
		}
	}
}

// sendNACK requests the missing packets of enc. Giving up on one schedules a keyframe request.
func (u *uplink) sendNACK(enc *encodingState, rtt time.Duration, now time.Time) {
	due, gaveUp := enc.missing.Due(now, rtt, u.lost[:0])
	u.lost = due
	if gaveUp {
		enc.keyframePending = true
	}
	if len(due) == 0 {
		return
	}
	u.counters.NACKsSent += uint64(len(due))
	u.rtcp = packet.AppendRR(u.rtcp[:0], u.p.ssrc, nil)
	u.rtcp = packet.AppendNACK(u.rtcp, u.p.ssrc, enc.ssrc, due)
	u.sendFeedback(enc)
}

// requestKeyframe asks the sender for a keyframe of enc, which a receiver has needed since the given time. For a static
// screen, the sender's node asks the encodings that would answer instead, because only that node knows them.
func (u *uplink) requestKeyframe(enc *encodingState, since, now time.Time) {
	static := enc.source.staticEncodings(now)
	switch {
	case static != 0 && !u.p.isRemote():
		for _, sent := range enc.source.encodings {
			if static.has(sent.index) && u.sendPLI(sent, since, now) {
				enc.keyframePending = false
			}
		}
	case static != 0 || enc.active(now):
		u.sendPLI(enc, since, now)
	}
}

// sendPLI sends a picture loss indication and reports whether it did. It sends at once if there was no PLI after since,
// repeats one that stays unanswered, and never exceeds the rate limit.
func (u *uplink) sendPLI(enc *encodingState, since, now time.Time) bool {
	age := now.Sub(enc.lastPLI)
	minInterval, retryInterval := u.ingest.pliIntervals()
	if enc.isShed() || !enc.lastPLI.IsZero() && (age < minInterval || age < retryInterval && !enc.lastPLI.Before(since)) {
		return false
	}
	enc.lastPLI, enc.keyframePending = now, false
	u.counters.PLIsSent++
	u.rtcp = packet.AppendRR(u.rtcp[:0], u.p.ssrc, nil)
	u.rtcp = packet.AppendPLI(u.rtcp, u.p.ssrc, enc.ssrc)
	u.sendFeedback(enc)
	return true
}

// requestKeyframe requests a keyframe of enc for a receiver that has needed one since the given time. Set remember if
// the receiver will not ask again; the request then stays pending until the rate limit allows it.
func (enc *encodingState) requestKeyframe(since, now time.Time, remember bool) {
	u := &enc.source.owner.up
	u.mu.Lock()
	defer u.mu.Unlock()
	enc.keyframePending = enc.keyframePending || remember
	u.requestKeyframe(enc, since, now)
}
