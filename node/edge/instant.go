package edge

import "time"

// instant packs a time into one word: nanoseconds since the edge started, with 0 meaning none. It uses the monotonic
// clock, so a step of the wall clock does not make clients look silent.
func (e *Edge) instant(t time.Time) int64 { return int64(t.Sub(e.started)) }

func (e *Edge) timeOf(instant int64) time.Time { return e.started.Add(time.Duration(instant)) }
