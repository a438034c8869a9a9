package sfu

import (
	"errors"
	"time"

	"github.com/atoll-mesh/atoll/cascade/session"
)

// Blocker is an [Egress] that refuses the packets of an SSRC with [session.ErrCeiling] while its SRTP indices are reserved for a standby.
type Blocker interface{ IsBlocked(ssrc uint32) bool }

func (d *downlink) isBlocked(ssrc uint32) bool {
	out, ok := d.p.out.(Blocker)
	return ok && out.IsBlocked(ssrc)
}

// handleSendError stops the streams that have reached their ceiling. If their numbering ran on, the receiver would lose track of the
// rollover counter, and report the refused packets as congestion.
func (d *downlink) handleSendError(err error) {
	d.counters.SendErrors++
	if !errors.Is(err, session.ErrCeiling) {
		return
	}
	for _, s := range d.slots {
		s.rtxBlocked = d.isBlocked(s.rtx)
		if d.isBlocked(s.ssrc) {
			s.blocked = true
			s.resync()
			d.pacer.drop(s)
		}
	}
}

// unblock continues the streams of s whose ceiling has risen.
func (d *downlink) unblock(s *slot, now time.Time) {
	if s.rtxBlocked {
		s.rtxBlocked = d.isBlocked(s.rtx)
	}
	if s.blocked && !d.isBlocked(s.ssrc) {
		s.blocked = false
		d.restartAtKeyframe(s, now)
	}
}
