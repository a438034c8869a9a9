package sfu

import (
	"math"
	"time"
)

// instant is a time in nanoseconds since 1970, or 0 for unset. It takes a third of the memory of a time.Time, which
// matters because there are several for each pair of receiver and source.
type instant int64

func instantOf(t time.Time) instant { return instant(t.UnixNano()) }

func (s instant) time() time.Time { return time.Unix(0, int64(s)) }

// age returns the time since s. It is maximal if s is unset, or lies far in the future because the clock was set back.
// It is 0 if s is slightly ahead, because another goroutine read the clock later.
func (s instant) age(now time.Time) time.Duration {
	age := now.UnixNano() - int64(s)
	if s == 0 || age < -int64(time.Second) {
		return math.MaxInt64
	}
	return time.Duration(max(age, 0))
}
