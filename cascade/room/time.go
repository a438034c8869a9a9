package room

import (
	"fmt"
	"time"
)

// Time is a hybrid logical clock value: milliseconds since 1970 in the upper 48 bits, a counter in the lower 16. An
// event that is stamped after another was seen has the greater time, even when the clocks of the two nodes disagree.
type Time uint64

// Drift is how far ahead of the local clock a time from another node may be. A later time is rejected.
const Drift = 60 * time.Second

// At converts a wall-clock time, with the counter 0.
func At(t time.Time) Time { return Time(uint64(max(t.UnixMilli(), 0)) << 16) }

// Clock returns the wall-clock part of t, to the millisecond.
func (t Time) Clock() time.Time { return time.UnixMilli(int64(t >> 16)) }

// Counter returns the logical part of t.
func (t Time) Counter() uint16 { return uint16(t) }

// String formats the wall-clock part and the counter.
func (t Time) String() string {
	return fmt.Sprintf("%s+%d", t.Clock().UTC().Format("15:04:05.000"), t.Counter())
}
