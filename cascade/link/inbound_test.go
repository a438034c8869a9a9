package link

import (
	"testing"
	"time"
)

func TestEveryDeliveryEndsItsBatch(t *testing.T) {
	simulate(t, 2, func(t *testing.T, r *rig) {
		a, b := r.nodes[0], r.nodes[1]
		r.mesh(true)
		time.Sleep(3 * time.Second)
		for _, count := range []int64{1, 5, 100} {
			for range count {
				a.e.SendMedia(b.name(), Audio, []byte("x"))
			}
			time.Sleep(41 * time.Millisecond)
			if got := b.batched.Swap(0); got != count {
				t.Errorf("%d of %d datagrams were followed by EndBatch", got, count)
			}
		}
	})
}

func TestEndlessDeliveryHasBoundedBatches(t *testing.T) {
	var batch deliveryBatch
	var taker node
	for range 150 {
		batch.add(&taker)
	}
	if got := taker.batched.Load(); got != 128 {
		t.Errorf("%d of 150 datagrams were followed by EndBatch, want 128", got)
	}
}
