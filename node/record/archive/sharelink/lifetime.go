package sharelink

import (
	"fmt"
	"time"
)

// Lifetimes say how long links last.
type Lifetimes struct{ Default, Max time.Duration }

// Choose returns the lifetime that somebody has asked for, or the default for nil.
func (l Lifetimes) Choose(seconds *int64) (time.Duration, error) {
	limit := int64(l.Max / time.Second)
	switch {
	case seconds == nil:
		return l.Default, nil
	case *seconds < 1, *seconds > limit:
		return 0, fmt.Errorf("want a lifetime of 1 to %d seconds (%.4g days)", limit, l.Max.Hours()/24)
	}
	return time.Duration(*seconds) * time.Second, nil
}
