package muc

import "time"

// Tick runs the timers that are due.
func (r *Room) Tick(now time.Time) []Effect {
	next := r.Next()
	if next.IsZero() || now.Before(next) {
		return nil
	}
	var effects []Effect
	for _, o := range r.pendingMoves() {
		if !now.Before(o.moveDeadline) {
			effects = r.drop(effects, now, o, departure{cause: Gone})
		}
	}
	effects = r.replaceStreamKey(effects, now)
	effects = r.tickModules(r.updateOwner(now, r.reveal(now, effects)), now)
	return r.finish(r.sendSummaries(effects, now))
}

// Next returns when [Room.Tick] is due, or the zero time for never.
func (r *Room) Next() time.Time {
	next := earlier(r.nextModuleDeadline(), r.encoderKickedAt)
	for _, o := range r.pendingMoves() {
		next = earlier(next, o.moveDeadline)
	}
	return earlier(next, earlier(r.nextAssignment(), r.nextSummary()))
}

func earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

// pendingMoves returns the occupants who moved to another node and have not appeared there yet.
func (r *Room) pendingMoves() []*occupant {
	kept := r.movers[:0]
	for _, o := range r.movers {
		if r.roster.nicks[o.nick] == o && !o.moveDeadline.IsZero() {
			kept = append(kept, o)
		}
	}
	clear(r.movers[len(kept):])
	r.movers = kept
	return kept
}
