package seglog

import "time"

const (
	maxDrift = time.Minute
	// jumpProbation gives whoever has set the clock wrongly the time to correct it.
	jumpProbation = time.Hour
)

// clock is the time by which records expire: the wall clock, unless that has just jumped ahead.
type clock struct {
	believed time.Time // without a monotonic reading
	at       time.Time // when it was believed; only the monotonic reading counts
}

func (c *clock) read(wall time.Time) time.Time {
	wall = wall.Round(0)
	elapsed := time.Since(c.at)
	if expected := c.believed.Add(elapsed); elapsed < jumpProbation && wall.Sub(expected) > maxDrift {
		return expected
	}
	c.believed = wall
	c.at = time.Now()
	return wall
}

// horizon returns the time in microseconds before which records have expired. It is called with mu held.
func (l *Log) horizon() int64 {
	return l.clock.read(l.cfg.now()).Add(-l.stats.Retention).UnixMicro()
}
