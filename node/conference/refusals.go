package conference

import (
	"log/slog"
	"net/netip"
	"time"
)

// shareOfOne: a tenth of all rooms may have been opened from one address. A large office has hundreds.
const roomShareDivisor = 10

// refusals are joins that would have opened one room too many.
type refusals struct {
	count    uint64
	loggedAt time.Time
}

// add counts one and says so once a minute.
func (r *refusals) add(log *slog.Logger, why error, from netip.Prefix) {
	r.count++
	if now := time.Now(); now.Sub(r.loggedAt) >= time.Minute {
		r.loggedAt = now
		log.Warn("somebody could not open a room", "error", why, "from", from.String(), "refused so far", r.count)
	}
}

// Refused returns how many rooms were not opened because there were too many.
func (r *Rooms) Refused() uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.refusals.count
}
