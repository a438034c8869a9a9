package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const (
	apart  = 200 * time.Millisecond // between requests for key frames of an encoding
	again  = 500 * time.Millisecond // after which a request is sent again while somebody waits
	within = time.Second            // in which one request of a receiver for an SSRC counts
)

// ask does what is due about missing packets and key frames.
func (u *uplink) ask(now time.Time) {
	rtt := u.p.roundTrip()
	for _, s := range u.sources {
		if s.kind == room.Audio {
			continue
		}
		s.climb(now)
		received := !s.table.Load().empty()
		for _, l := range s.layers {
			if !received || !s.caches(l) || l.isShed() {
				l.missing.Reset()
				l.pending = false
				continue
			}
			if l.missing.HasMissing() {
				u.nack(l, rtt, now)
			}
			if l.pending {
				u.request(l, now, now)
			}
		}
	}
}

// nack asks for what is missing of l.
func (u *uplink) nack(l *layer, rtt time.Duration, now time.Time) {
	due, gaveUp := l.missing.Due(now, rtt, u.lost[:0])
	u.lost = due
	if gaveUp {
		l.pending = true
	}
	if len(due) == 0 {
		return
	}
	u.counters.NACKsSent += uint64(len(due))
	u.rtcp = packet.AppendRR(u.rtcp[:0], u.p.ssrc, nil)
	u.rtcp = packet.AppendNACK(u.rtcp, u.p.ssrc, l.ssrc, due)
	u.send(l)
}

// request asks the sender for a key frame of l, which somebody needs since the time given. Only the sender's node knows which encodings
// of a still screen would answer: it asks those in place of l.
func (u *uplink) request(l *layer, since, now time.Time) {
	still := l.source.still(now)
	switch {
	case still != 0 && !u.p.away():
		for _, sent := range l.source.layers {
			if still.has(sent.index) && u.sendPLI(sent, since, now) {
				l.pending = false
			}
		}
	case still != 0 || l.active(now):
		u.sendPLI(l, since, now)
	}
}

// sendPLI sends a request at once when nobody asked since, again when no keyframe comes, and never more often than the limit. It
// reports whether it did.
func (u *uplink) sendPLI(l *layer, since, now time.Time) bool {
	age := now.Sub(l.asked)
	apart, again := u.from.spacing()
	if l.isShed() || !l.asked.IsZero() && (age < apart || age < again && !l.asked.Before(since)) {
		return false
	}
	l.asked, l.pending = now, false
	u.counters.PLIsSent++
	u.rtcp = packet.AppendRR(u.rtcp[:0], u.p.ssrc, nil)
	u.rtcp = packet.AppendPLI(u.rtcp, u.p.ssrc, l.ssrc)
	u.send(l)
	return true
}

// requestKeyframe asks for a key frame of l for a receiver who needs one since the time given. remember says that the receiver does
// not ask again by itself: it is asked for as soon as the limit allows.
func (l *layer) requestKeyframe(since, now time.Time, remember bool) {
	u := &l.source.owner.up
	u.mu.Lock()
	defer u.mu.Unlock()
	l.pending = l.pending || remember
	u.request(l, since, now)
}
