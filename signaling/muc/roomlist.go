package muc

import (
	"cmp"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/breakout"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// The list of a meeting's rooms grows with the meeting and so does the number of its recipients, so they take turns
// within a budget.
const (
	listRound          = 100 * time.Millisecond
	listBytesPerRound  = 128 << 10
	minListInterval    = 300 * time.Millisecond // per recipient
	moderatorHeadStart = 5 * time.Second
)

// roomList sends the local occupants the [breakout.RoomList] of each version of the roster.
type roomList struct {
	state   *state
	roster  *roster
	out     *outbox
	modules *modules

	served    uint64 // the version that all local occupants have
	nextRound time.Time
}

// listed is what one occupant was sent last.
type listed struct {
	version uint64
	sentAt  time.Time
}

func (l *roomList) next() time.Time {
	if l.served != l.roster.version && breakout.HadRooms(l.state.values) {
		return cmp.Or(l.nextRound, module.Immediately)
	}
	return time.Time{}
}

func (l *roomList) send(now time.Time) {
	if due := l.next(); due.IsZero() || now.Before(due) {
		return
	}
	l.nextRound = now.Add(listRound)
	// Whoever is in transit gets its list in the next room.
	waiting := slices.DeleteFunc(slices.Clone(l.roster.local), func(o *occupant) bool {
		return o.listed.version == l.roster.version || o.place == module.InTransit
	})
	if len(waiting) == 0 {
		l.served = l.roster.version
	}
	waiting = slices.DeleteFunc(waiting, func(o *occupant) bool { return now.Sub(o.listed.sentAt) < minListInterval })
	if len(waiting) == 0 {
		return
	}
	turn := func(o *occupant) time.Time {
		if o.announced.role == roleModerator {
			return o.listed.sentAt.Add(-moderatorHeadStart)
		}
		return o.listed.sentAt
	}
	slices.SortStableFunc(waiting, func(a, b *occupant) int { return turn(a).Compare(turn(b)) })
	from, rooms := breakout.RoomList(now, l.modules.room())
	message := stanza.Envelope{Name: "message", From: from}.Append(nil, rooms.Bytes())
	for _, o := range waiting[:min(len(waiting), 1+listBytesPerRound/len(message))] {
		o.listed = listed{l.roster.version, now}
		l.out.sendCopy(o, "message", message)
	}
}
