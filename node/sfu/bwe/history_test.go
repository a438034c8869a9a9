package bwe

import (
	"testing"
	"time"
)

// With 8 Mbit/s of small packets and an RTT of 1.5 s, 7,500 packets are in flight.
func TestManyPacketsInFlight(t *testing.T) {
	w := newSimulation()
	w.demand, w.rate, w.queue, w.packetSize = 8e6, 20e6, 150_000, 200
	w.run(time.Second)
	w.delay = 750 * time.Millisecond
	w.run(5 * time.Second)
	w.rate = 4e6
	w.run(4 * time.Second)
	if estimate := w.estimator.(*Estimator).Estimate(); estimate < 3e6 || estimate > 4.2e6 {
		t.Errorf("estimate %d of %d bit/s", estimate, w.rate)
	}
}

func TestHistoryIsBounded(t *testing.T) {
	for mayGrow, want := range map[bool]int{false: minHistory, true: maxHistory} {
		var h history
		for seq := range 100_000 {
			h.add(uint16(seq), 100, 0, mayGrow)
		}
		if len(h.ring) != want || h.bytesInFlight != 100*want || h.pending(h.next) != nil || h.pending(h.next-uint16(want)) == nil {
			t.Errorf("may grow %v: %d packets, %d bytes in flight", mayGrow, len(h.ring), h.bytesInFlight)
		}
	}
}
