package conference

import (
	"time"

	"github.com/atoll-mesh/atoll/node/part"
)

// loneSessionTimeout is how long the media session of a participant who is left alone continues.
const loneSessionTimeout = 20 * time.Second

// headcount starts and ends media sessions according to the number of participants: nobody needs media alone.
type headcount struct {
	hasAudience bool // a [part.Audience] counts as one participant
	aloneSince  time.Time
	loneEnded   bool // media has ended because nobody was left to talk to
}

func (h *headcount) hasCompany() bool { return h.aloneSince.IsZero() && !h.loneEnded }

func (h *headcount) participantJoined() { h.loneEnded = false }

func (j *jingle) count() int {
	if j.hasAudience {
		return j.roster.present() + 1
	}
	return j.roster.present()
}

func (j *jingle) StateChanged(now time.Time, _ []string) {
	has := false
	for audience := range part.All[part.Audience](&j.Room) {
		has = has || audience.HasAudience()
	}
	if has != j.hasAudience {
		j.hasAudience = has
		j.recount(now)
	}
}

// recount invites the participants that were waiting for company, and starts the timeout of a participant who is alone
// or has only lost connections for company. Participants whose connection is lost are still invited: they do have
// company, and no other way back.
func (j *jingle) recount(now time.Time) {
	all := j.count()
	if all < 2 || all-j.roster.lostCount() == 1 {
		if j.aloneSince.IsZero() {
			j.aloneSince = now
		}
	} else {
		j.aloneSince = time.Time{}
		j.loneEnded = false
	}
	for id, p := range j.roster.local {
		if all > 1 && (!j.loneEnded || j.roster.lost[id]) {
			j.invite(now, p)
		}
	}
}

func (j *jingle) loneDeadline() time.Time {
	if j.aloneSince.IsZero() {
		return time.Time{}
	}
	return j.aloneSince.Add(loneSessionTimeout)
}

func (j *jingle) endLoneSession(now time.Time) {
	if !part.IsDue(j.loneDeadline(), now) {
		return
	}
	j.aloneSince = time.Time{}
	j.loneEnded = true
	alone := j.count() < 2
	for id, p := range j.roster.local {
		if p.occupant() == nil && (alone || !j.roster.lost[id]) {
			j.terminate(now, p, "expired")
		}
	}
}
