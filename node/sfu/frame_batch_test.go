package sfu

import (
	"slices"
	"testing"
)

// frameOf returns a frame of n packets, the last of which has the marker bit.
func frameOf(p *client, n int, key bool) (frame [][]byte) {
	p.ts[0] += 3000
	p.pictureID[0]++
	for i := range n {
		frame = append(frame, p.packet(0, i == 0, key, i == n-1))
	}
	return frame
}

// A frame is forwarded in order when its last packet arrives, partially on Flush, and in parts if it is too large for a
// batch. The sender's other sources do not wait for it.
func TestFrameIsForwardedAsOneBatch(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 1), r.join(2, 1)
	b.egress.takeRTP(t)
	var sent int
	send := func(packets ...[]byte) (more bool) {
		for _, p := range packets {
			kept := slices.Clone(p)
			more = a.Participant.RTP(kept, r.now)
			clear(kept) // the buffer is only valid during the call
			sent++
		}
		return more
	}
	var next uint16
	expect := func(what string, n int) {
		t.Helper()
		var got int
		for _, m := range b.egress.takeRTP(t) {
			if m.PayloadType == 111 {
				got++
				continue
			}
			if next != 0 && m.SequenceNumber != next {
				t.Errorf("%s: number %d, want %d", what, m.SequenceNumber, next)
			}
			next = m.SequenceNumber + 1
			got++
		}
		if got != n {
			t.Errorf("%s: %d packets, want %d", what, got, n)
		}
	}
	frame := frameOf(a, 4, true)
	if !send(frame[:3]...) {
		t.Error("nothing is queued")
	}
	expect("incomplete frame", 0)
	if more := send(a.audioPacket(100)); !more {
		t.Error("audio flushed the batch")
	}
	expect("audio", 1)
	if send(frame[3]) {
		t.Error("packets are still queued")
	}
	expect("complete frame", 4)
	send(frameOf(a, 4, false)[:2]...)
	a.Participant.Flush()
	expect("flush", 2)
	next += 2
	a.Participant.Flush()
	expect("nothing is queued", 0)
	large := frameOf(a, maxBatchPackets+10, false)
	send(large[:maxBatchPackets]...)
	expect("a large frame", maxBatchPackets)
	send(large[maxBatchPackets:]...)
	expect("the rest of the large frame", 10)
}

// An existing receiver gets a frame's packets in order when another participant joins between two of them.
func TestBatchKeepsOrderWhenReceiversChange(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 1), r.join(2, 1)
	b.egress.takeRTP(t)
	frame := frameOf(a, 4, true)
	for _, p := range frame[:2] {
		a.Participant.RTP(p, r.now)
	}
	r.join(3, 1)
	for _, p := range frame[2:] {
		a.Participant.RTP(p, r.now)
	}
	a.Participant.Flush()
	ssrc, _ := b.ssrc(a.camera())
	got := withSSRC(b.egress.takeRTP(t), ssrc)
	if len(got) != 4 {
		t.Fatalf("%d packets, want 4", len(got))
	}
	for i, p := range got {
		if want := got[0].SequenceNumber + uint16(i); p.SequenceNumber != want {
			t.Errorf("packet %d has number %d, want %d", i, p.SequenceNumber, want)
		}
	}
}
