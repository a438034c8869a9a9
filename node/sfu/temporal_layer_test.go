package sfu

import (
	"slices"
	"testing"
	"time"
)

// A receiver that wants a lower frame rate gets fewer temporal layers, and gets more again from the next base-layer
// frame. Sequence numbers and picture IDs have no gaps.
func TestFrameRate(t *testing.T) {
	r := newRig(t)
	a, b, c := r.join(1, 3), r.join(2, 1), r.join(3, 1)
	layers := []byte{0, 2, 1, 2}
	sendVideo := func(frames int) {
		for i := range frames {
			for _, p := range a.frame(2, len(a.egress.takePLIs(t)) > 0) {
				p[headerSize+5] = layers[i%4] << 6
				a.send(p)
			}
			r.wait(33 * time.Millisecond)
		}
	}
	want := func(rate int) {
		r.apply(r.room.SetConstraints(r.now, b.id, Constraints{LastN: -1, DefaultHeight: 720, DefaultFrameRate: rate}))
	}
	sendVideo(20)
	var all []receivedPacket
	for _, step := range []struct{ rate, want int }{{0, 20}, {30, 20}, {15, 10}, {10, 5}, {5, 5}, {24, 10}, {0, 20}} {
		want(step.rate)
		sendVideo(4)
		all = append(all, b.egress.takeRTP(t)...)
		sendVideo(20)
		got := b.egress.takeRTP(t)
		if len(got) != 3*step.want {
			t.Errorf("%d packets for %d frames a second, want %d", len(got), step.rate, 3*step.want)
		}
		all = append(all, got...)
	}
	if n := len(c.egress.takeRTP(t)); n < 3*(19+7*24) {
		t.Errorf("a receiver without a limit got %d packets", n)
	}
	slices.SortStableFunc(all, func(x, y receivedPacket) int { return int(int16(x.SequenceNumber - y.SequenceNumber)) })
	for i := 1; i < len(all); i++ {
		x, y := all[i-1], all[i]
		if y.SequenceNumber != x.SequenceNumber+1 || y.vp8.PictureID != (x.vp8.PictureID+uint16(y.vp8.S))&0x7fff {
			t.Fatalf("sequence number %d, picture ID %d after %d, %d", y.SequenceNumber, y.vp8.PictureID, x.SequenceNumber, x.vp8.PictureID)
		}
	}
}
