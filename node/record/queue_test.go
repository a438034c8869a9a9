package record

import (
	"testing"

	"github.com/atoll-mesh/atoll/cascade/room"
)

func TestFullQueueDropsPacketsAndKeepsCalls(t *testing.T) {
	r := newRecorder()
	for range 2 * maxQueuedPackets {
		if err := r.SendRTP(r.Buffer()); err != nil {
			t.Fatal(err)
		}
	}
	r.SetStage(room.SourceName("a-v0"))
	if got := r.swap(nil); len(got) != maxQueuedPackets+1 || got[maxQueuedPackets].call == nil {
		t.Errorf("the queue has %d entries, want %d packets and a call", len(got), maxQueuedPackets)
	}
}

func TestQueueDoesNotAllocate(t *testing.T) {
	var q queue
	var batch []entry
	packets, report := make([][]byte, 1), make([]byte, 28)
	tick := func() {
		for range 100 {
			packets[0] = append(q.Buffer(), make([]byte, 1200)...)
			_ = q.SendRTP(packets...)
		}
		_ = q.SendRTCP(report)
		batch = q.swap(batch)
	}
	tick()
	tick() // both slices have grown
	if n := testing.AllocsPerRun(10, tick); n != 0 {
		t.Errorf("%v allocations per 100 packets", n)
	}
}
