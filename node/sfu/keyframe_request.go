package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const (
	minPLIInterval      = 200 * time.Millisecond // between requests for key frames of an encoding
	pliRetryInterval    = 500 * time.Millisecond // after which a request is sent again while somebody waits
	receiverPLIInterval = time.Second            // in which one request of a receiver for an SSRC counts
)

// sendRepairRequests does what is due about missing packets and key frames.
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

// sendNACK asks for what is missing of l.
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

// requestKeyframe asks the sender for a key frame of l, which somebody needs since the time given. Only the sender's node knows which encodings
// of a still screen would answer: it asks those in place of l.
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

// sendPLI sends a request at once when nobody asked since, again when no keyframe comes, and never more often than the limit. It
// reports whether it did.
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

// requestKeyframe asks for a key frame of l for a receiver who needs one since the time given. remember says that the receiver does
// not ask again by itself: it is asked for as soon as the limit allows.
func (enc *encodingState) requestKeyframe(since, now time.Time, remember bool) {
	u := &enc.source.owner.up
	u.mu.Lock()
	defer u.mu.Unlock()
	enc.keyframePending = enc.keyframePending || remember
	u.requestKeyframe(enc, since, now)
}
