package edge

import (
	"bytes"
	"slices"
	"testing"
	"time"
)

// A redundant copy is identical to the original, is sent with a later packet, and is dropped when stale.
func TestRedundantCopies(t *testing.T) {
	e := listen(t)
	tr, _, _ := connectDirectly(t, e, forwarder{})
	got := &recordingPipe{}
	tr.SetPipe(got)
	now := time.Now()
	var last []byte
	send := func(wait time.Duration, seq uint16, after ...time.Duration) {
		t.Helper()
		now, last = now.Add(wait), nil
		if err := tr.Repeat(now, packet(tr.Buffer(), 1, seq), after, &last); err != nil {
			t.Fatal(err)
		}
	}
	numbers := func() (all []byte) {
		for _, b := range got.packets {
			all = append(all, b[3])
		}
		return all
	}
	send(0, 1, 15*time.Millisecond, 30*time.Millisecond)
	send(20*time.Millisecond, 2, 15*time.Millisecond)
	send(20*time.Millisecond, 3, 0, 15*time.Millisecond)
	send(time.Second, 4)
	if want := []byte{1, 1, 2, 1, 2, 3, 3, 4}; !bytes.Equal(numbers(), want) {
		t.Fatalf("sent %v, want %v", numbers(), want)
	}
	if !bytes.Equal(got.packets[0], got.packets[1]) || !bytes.Equal(got.packets[0], got.packets[3]) {
		t.Error("the copies differ from the original")
	}
	if err := tr.Resend(last); err != nil || !bytes.Equal(got.packets[7], got.packets[8]) {
		t.Errorf("the retransmission differs from the original: %v", err)
	}
	for range 100 {
		send(0, uint16(5+len(got.packets)), time.Second, time.Second)
	}
	if n := len(tr.out.copies); n > maxRedundantCopies {
		t.Errorf("%d copies are queued", n)
	}
}

// The last packet of a sentence has no successor, so its copies leave with the ticks at 20 and 40 ms.
func TestLastCopiesLeaveWithTicks(t *testing.T) {
	simulate(t, func(t *testing.T, e *simulatedEdge) {
		tr, conn := e.connect(forwarder{})
		delays := []time.Duration{15 * time.Millisecond, 30 * time.Millisecond}
		if err := tr.Repeat(time.Now(), packet(tr.Buffer(), 1, 1), delays, nil); err != nil {
			t.Fatal(err)
		}
		if got, want := e.arrivals(conn), []int{0, 20, 40}; !slices.Equal(got, want) {
			t.Errorf("packets arrived at %v ms, want %v", got, want)
		}
	})
}
