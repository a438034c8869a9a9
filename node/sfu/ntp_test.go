package sfu

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/clocktest"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// A step of the system clock must not show in sender reports, or every participant would lose lip sync.
func TestSenderReportsIgnoreClockSteps(t *testing.T) {
	for _, seconds := range []int64{1, -1, 3600, -3600} {
		var d downlink
		now := time.Now()
		first := d.ntp(now)
		if first != packet.NTP(now) {
			t.Errorf("the first report says %x, the clock %x", first, packet.NTP(now))
		}
		if passed := d.ntp(clocktest.Step(t, now.Add(time.Second), seconds)) - first; passed != 1<<32 {
			t.Errorf("a step of %d s: %x/2^32 s between two reports", seconds, passed)
		}
	}
}
