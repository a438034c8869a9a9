package conference

import (
	"log/slog"
	"net/netip"
	"time"

	"golang.org/x/time/rate"
)

// roomShareDivisor limits one address to opening a tenth of all rooms. A large office opens hundreds.
const roomShareDivisor = 10

// refusals counts the joins that were refused because they would have exceeded a room limit.
type refusals struct {
	count   uint64
	warning rate.Sometimes
}

func newRefusals() *refusals { return &refusals{warning: rate.Sometimes{Interval: time.Minute}} }

func (r *refusals) add(log *slog.Logger, reason error, from netip.Prefix) {
	r.count++
	r.warning.Do(func() {
		log.Warn("refused to open a room", "error", reason, "from", from.String(), "refused so far", r.count)
	})
}

// Refused returns how many rooms were not opened because of a room limit.
func (r *Rooms) Refused() uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.refusals.count
}
