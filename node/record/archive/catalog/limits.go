package catalog

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// Limits are what the operator allows one store to keep. Zero means no limit.
type Limits struct {
	MaxAge   time.Duration // since the end of a recording
	MaxBytes int64
}

// Clock judges the times of recordings: node/data/expiry.
type Clock interface {
	Date(stamp time.Time) time.Time
	IsOlder(stamp time.Time, limit time.Duration) bool
}

// Exceeded returns the IDs of the recordings to delete, oldest first. The newest recording is never deleted for its size, or one that is larger
// than the limit would vanish as soon as it ends.
func (l Limits) Exceeded(clock Clock, stored []Record) []string {
	// A copy stays beside a larger one only if each has heard something else. Others are about to be replaced, and do not count.
	sizes, ends, largest := make(map[string]int64), make(map[string]time.Time), make(map[string]Record)
	for _, r := range slices.SortedFunc(slices.Values(stored), func(a, b Record) int { return cmp.Compare(b.Bytes, a.Bytes) }) {
		first, isFurther := largest[r.ID]
		if !isFurther {
			largest[r.ID] = r
		}
		if !isFurther || first.Contents().Lacks(r.Contents()) && r.Contents().Lacks(first.Contents()) {
			sizes[r.ID] += r.Bytes + r.TracksBytes + r.TimelineBytes
		}
		if r.End().After(ends[r.ID]) {
			ends[r.ID] = r.End()
		}
	}
	var total int64
	dates := make(map[string]time.Time)
	for id, size := range sizes {
		dates[id] = clock.Date(ends[id])
		total += size
	}
	ids := slices.SortedFunc(maps.Keys(sizes), func(a, b string) int {
		return cmp.Or(dates[a].Compare(dates[b]), ends[a].Compare(ends[b]), cmp.Compare(a, b))
	})
	var exceeded []string
	for i, id := range ids {
		old := l.MaxAge > 0 && clock.IsOlder(ends[id], l.MaxAge)
		large := l.MaxBytes > 0 && total > l.MaxBytes && i < len(ids)-1
		if old || large {
			exceeded = append(exceeded, id)
			total -= sizes[id]
		}
	}
	return exceeded
}
