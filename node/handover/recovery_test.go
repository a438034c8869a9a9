package handover

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestRecovery(t *testing.T) {
	for name, c := range map[string]struct {
		takeovers int
		last      time.Duration // how long the last one takes
		want      time.Duration
	}{
		"a few wait for nothing": {minBurst - 1, time.Minute, 0},
		"many wait for the last": {minBurst, 300 * time.Millisecond, 300*time.Millisecond + burstLull},
		"but not for ever":       {minBurst, time.Minute, maxBurstTime},
	} {
		synctest.Test(t, func(t *testing.T) {
			m := New(Config{})
			defer m.Close()
			for range 2 {
				for range c.takeovers - 1 {
					m.recovery.begin()()
				}
				time.AfterFunc(c.last, m.recovery.begin())
				began, waited := time.Now(), make(chan time.Duration, 1)
				m.afterRecovery(func() { waited <- time.Since(began) })
				if got := <-waited; got != c.want {
					t.Errorf("%s: %v, want %v", name, got, c.want)
				}
				time.Sleep(time.Hour)
			}
		})
	}
}
