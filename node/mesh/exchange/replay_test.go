package exchange

import (
	"testing"
	"time"
)

// TestReplayBuffer raises the packet rate twice, the second time beyond the limit.
func TestReplayBuffer(t *testing.T) {
	var b replayBuffer
	now, data := time.Unix(0, 0), []byte{0}
	for _, interval := range []time.Duration{20 * time.Millisecond, time.Millisecond, time.Microsecond} {
		add := func() {
			now = now.Add(interval)
			data[0]++
			b.Add(sentPacket{Sent: now, Data: data})
		}
		for range 2000 {
			add()
		}
		if n := testing.AllocsPerRun(100, add); n > 0 {
			t.Errorf("every %v: %v allocations per packet", interval, n)
		}
		left := min(int(replayHorizon/2/interval)+1, maxReplayPackets)
		for p := range b.Since(now.Add(-replayHorizon / 2)) {
			left--
			if want := data[0] - byte(left); p.Data[0] != want {
				t.Fatalf("every %v: packet %d, want %d", interval, p.Data[0], want)
			}
		}
		if left != 0 {
			t.Errorf("every %v: %d packets are missing", interval, left)
		}
	}
}
