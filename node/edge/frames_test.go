package edge

import (
	"encoding/binary"
	"testing"
	"time"
)

func TestFrameIsIncompleteUntilLastPacket(t *testing.T) {
	var f frameTracker
	a, b := &flushCounter{}, &flushCounter{}
	ta, tb := &Transport{receiver: a}, &Transport{receiver: b}
	ta.delivering.Store(true)
	tb.delivering.Store(true)
	step := func(what string, do func(), open bool, times ...int) {
		t.Helper()
		do()
		if f.pending() != open {
			t.Errorf("%s: pending %v", what, !open)
		}
		if a.times != times[0] || b.times != times[1] {
			t.Errorf("%s: flushed %d and %d times, want %v", what, a.times, b.times, times)
		}
	}
	note := func(tr *Transport, more bool) func() {
		return func() {
			t.Helper()
			if !f.record(tr, more) {
				t.Error("record returned false")
			}
		}
	}
	if (*frameTracker)(nil).record(ta, true) {
		t.Error("a frame is tracked outside a batch")
	}
	step("a single-packet frame", note(ta, false), false, 0, 0)
	step("the first of a frame", note(ta, true), true, 0, 0)
	step("the second", note(ta, true), true, 0, 0)
	step("another's first", note(tb, true), true, 0, 0)
	step("the last", note(ta, false), true, 0, 0)
	step("the other's last", note(tb, false), false, 0, 0)
	step("the first of a frame", note(ta, true), true, 0, 0)
	step("its last", note(ta, false), false, 0, 0)
	step("the first of a frame", note(ta, true), true, 0, 0)
	step("the end", f.flush, false, 1, 0)
	step("the last of the frame from before", note(ta, false), false, 1, 0)
	step("the first of another", note(tb, true), true, 1, 0)
	step("the end", f.flush, false, 1, 1)
	step("an empty batch", f.flush, false, 1, 1)
}

// flushCounter is a Receiver that always expects more packets, and counts its Flush calls.
type flushCounter struct {
	forwarder
	times   int
	onFlush func() // may be nil
}

func (*flushCounter) RTP([]byte, time.Time) bool { return true }

func (f *flushCounter) Flush() {
	f.times++
	if f.onFlush != nil {
		f.onFlush()
	}
}

// bufferingReceiver is a Receiver that always expects more packets, and forwards them on Flush.
type bufferingReceiver struct {
	forwarder
	to       *Transport
	buffered [][]byte
}

func (h *bufferingReceiver) RTP(b []byte, _ time.Time) bool {
	h.buffered = append(h.buffered, append(h.to.Buffer(), b...))
	return true
}

func (h *bufferingReceiver) Flush() {
	_ = h.to.SendRTP(h.buffered...)
	h.buffered = nil
}

// The packets of a frame are sent even if its last packet never arrives.
func TestIncompleteFrameIsFlushed(t *testing.T) {
	e := listen(t)
	to, out, _ := connectDirectly(t, e, forwarder{})
	from, in, up := connectDirectly(t, e, &bufferingReceiver{to: to})
	out.SetReadDeadline(time.Now().Add(testTimeout))
	b := make([]byte, 2000)
	for i := range 5 {
		protected, err := up.EncryptRTP(nil, packet(nil, 1, uint16(i)), nil)
		if err != nil {
			t.Fatal(err)
		}
		in.Write(protected)
		if _, err := out.Read(b); err != nil {
			t.Fatal(err)
		}
		if seq := binary.BigEndian.Uint16(b[2:]); seq != uint16(i) {
			t.Errorf("packet %d came as %d", i, seq)
		}
	}
	// The same holds for packets that did not arrive on the socket.
	for i := range 5 {
		protected, err := up.EncryptRTP(nil, packet(nil, 1, uint16(5+i)), nil)
		if err != nil {
			t.Fatal(err)
		}
		if !from.Deliver(protected) {
			t.Fatal("Deliver did not consume the packet")
		}
		if _, err := out.Read(b); err != nil {
			t.Fatal(err)
		}
	}
}

// beginFrame delivers the first packet of a frame as a reader does, which then waits for the rest.
func beginFrame(t *testing.T, e *Edge) (*Transport, *flushCounter, *frameTracker) {
	t.Helper()
	r, frames := &flushCounter{}, &frameTracker{}
	tr, _, up := connectDirectly(t, e, r)
	protected, err := up.EncryptRTP(nil, packet(nil, 1, 0), nil)
	if err != nil {
		t.Fatal(err)
	}
	tr.ICESession().dispatch(protected, time.Now(), frames)
	if !frames.pending() || r.times != 0 {
		t.Fatalf("pending %v after %d flushes, want an incomplete frame", frames.pending(), r.times)
	}
	return tr, r, frames
}

// The rest of the frame goes to the next node, and the reader's flush may come after the frame's subscribers have left too.
func TestHoldFlushesIncompleteFrame(t *testing.T) {
	tr, r, _ := beginFrame(t, listen(t))
	r.onFlush = func() {
		if tr.ICESession().sink != nil {
			t.Error("flushed while the next packet could still be delivered")
		}
	}
	tr.Hold()
	if r.times != 1 {
		t.Errorf("flushed %d times, want 1", r.times)
	}
}

func TestEndedTransportIsNotFlushed(t *testing.T) {
	for name, end := range map[string]func(*testing.T, *Transport){
		"closed": func(_ *testing.T, tr *Transport) { tr.Close() },
		"exported": func(t *testing.T, tr *Transport) {
			if _, err := tr.Export(); err != nil {
				t.Fatal(err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			tr, r, frames := beginFrame(t, listen(t))
			end(t, tr)
			frames.flush()
			if r.times != 0 {
				t.Errorf("flushed %d times, want 0", r.times)
			}
		})
	}
}
