package conference

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// loneSessionTimeout is how long the media session of a participant who is left alone continues.
const loneSessionTimeout = 20 * time.Second

// headcount starts and ends media sessions according to the number of participants: nobody needs media alone.
type headcount struct {
	roster       *roster
	connectivity interface {
		isLost(room.EndpointID) bool
		lostCount() int
	}
	jingle interface {
		invite(time.Time, *participant)
		terminate(now time.Time, p *participant, reason string)
	}
	recordings interface{ isActive() bool }
	viewers    interface{ isBroadcasting() bool }

	aloneSince time.Time
	loneEnded  bool // media has ended because nobody was left to talk to
}

func (h *headcount) hasCompany() bool { return h.aloneSince.IsZero() && !h.loneEnded }

func (h *headcount) participantJoined() { h.loneEnded = false }

// count returns the number of those who are in this room. A recording or a broadcast counts as one of them.
func (h *headcount) count() int {
	if h.recordings.isActive() || h.viewers.isBroadcasting() {
		return h.roster.present() + 1
	}
	return h.roster.present()
}

// update invites the participants that were waiting for company, and starts the timeout of a participant who is alone
// or has only lost connections for company. Participants whose connection is lost are still invited: they do have
// company, and no other way back.
func (h *headcount) update(now time.Time) {
	all := h.count()
	if all < 2 || all-h.connectivity.lostCount() == 1 {
		if h.aloneSince.IsZero() {
			h.aloneSince = now
		}
	} else {
		h.aloneSince, h.loneEnded = time.Time{}, false
	}
	for id, p := range h.roster.local {
		if all > 1 && (!h.loneEnded || h.connectivity.isLost(id)) {
			h.jingle.invite(now, p)
		}
	}
}

func (h *headcount) Next(time.Time) time.Time {
	if h.aloneSince.IsZero() {
		return time.Time{}
	}
	return h.aloneSince.Add(loneSessionTimeout)
}

func (h *headcount) Tick(now time.Time) {
	if isDue(h.Next(now), now) {
		h.endLoneSession(now)
	}
}

func (h *headcount) endLoneSession(now time.Time) {
	h.aloneSince, h.loneEnded = time.Time{}, true
	alone := h.count() < 2
	for id, p := range h.roster.local {
		if p.encoder() == nil && (alone || !h.connectivity.isLost(id)) { // an encoder cannot be invited again
			h.jingle.terminate(now, p, "expired")
		}
	}
}
