package conference

import (
	"log/slog"
	"net/netip"
	"time"
)

// roomShareDivisor limits one address to opening a tenth of all rooms. A large office opens hundreds.
const roomShareDivisor = 10

// refusals counts the joins that were refused because they would have exceeded a room limit.
type refusals struct {
	count    uint64
	loggedAt time.Time
}

// add counts a refusal, and logs at most one per minute.
func (r *refusals) add(log *slog.Logger, reason error, from netip.Prefix) {
	r.count++
	if now := time.Now(); now.Sub(r.loggedAt) >= time.Minute {
		r.loggedAt = now
		log.Warn("refused to open a room", "error", reason, "from", from.String(), "refused so far", r.count)
	}
}

// Refused returns how many rooms were not opened because of a room limit.
func (r *Rooms) Refused() uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.refusals.count
}
