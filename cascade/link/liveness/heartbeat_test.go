package liveness

import (
	"bytes"
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"
)

var example = Heartbeat{
	Flags: Receiving | WantsLink, From: Label(nameA), To: Label(nameB), Started: 1 << 40, Sequence: 3,
	Sent: 1 << 50, Echo: 1<<50 - 5, Hold: 77, Received: 9, Highest: 10,
}

func TestHeartbeatRoundTrip(t *testing.T) {
	s := NewCodec([]byte("key"))
	b := s.Append([]byte("x"), &example)[1:]
	if len(b) != Size || b[0] >= 0x40 {
		t.Errorf("%d bytes, first %#x", len(b), b[0])
	}
	var got Heartbeat
	if err := s.Parse(b, Label(nameB), &got); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(example, got); diff != "" {
		t.Error(diff)
	}
}

func TestLongerHeartbeatOfNewerVersion(t *testing.T) {
	s := NewCodec([]byte("key"))
	b := append(s.Append(nil, &example)[:fieldSize], "more"...)
	b = append(b, s.tag(b)...)
	var got Heartbeat
	if err := s.Parse(b, Label(nameB), &got); err != nil || got != example {
		t.Errorf("%v, %+v", err, got)
	}
}

func TestParseRejects(t *testing.T) {
	s := NewCodec([]byte("key"))
	good := s.Append(nil, &example)
	other := NewCodec([]byte("other")).Append(nil, &example)
	var kept Heartbeat
	for i := range good {
		bad := bytes.Clone(good)
		bad[i] ^= 1
		if err := s.Parse(bad, Label(nameB), &kept); err == nil {
			t.Errorf("byte %d changed is accepted", i)
		}
	}
	for name, c := range map[string]struct {
		in   []byte
		want error
	}{
		"nothing":         {nil, ErrMalformed},
		"short":           {good[:Size-1], ErrMalformed},
		"long":            {append(bytes.Clone(good), make([]byte, MaxSize)...), ErrMalformed},
		"longer":          {append(bytes.Clone(good), 0), ErrMAC},
		"another cluster": {other, ErrMAC},
	} {
		if err := s.Parse(c.in, Label(nameB), &kept); !errors.Is(err, c.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if err := s.Parse(good, Label(nameA), &kept); !errors.Is(err, ErrWrongReceiver) {
		t.Errorf("for another node: %v", err)
	}
	if kept != (Heartbeat{}) {
		t.Error("a rejected heartbeat changed the output")
	}
}

func TestNothingIsAllocated(t *testing.T) {
	s := NewCodec([]byte("key"))
	good := s.Append(nil, &example)
	bad := bytes.Clone(good)
	bad[70] ^= 1
	self := Label(nameB)
	var got Heartbeat
	buf := make([]byte, 0, Size)
	for name, f := range map[string]func(){
		"refuse": func() { _ = s.Parse(bad, self, &got) },
		"short":  func() { _ = s.Parse(bad[:20], self, &got) },
		"read":   func() { _ = s.Parse(good, self, &got) },
		"write":  func() { buf = s.Append(buf[:0], &example) },
	} {
		if n := testing.AllocsPerRun(100, f); n != 0 {
			t.Errorf("%s: %v allocations", name, n)
		}
	}
}

func FuzzParse(f *testing.F) {
	s := NewCodec([]byte("key"))
	f.Add(s.Append(nil, &example), true)
	f.Add([]byte{1}, false)
	f.Fuzz(func(t *testing.T, b []byte, seal bool) {
		if seal && len(b) >= Size { // as a member could send it
			b = append(bytes.Clone(b[:len(b)-macSize]), s.tag(b[:len(b)-macSize])...)
		}
		var got Heartbeat
		err := s.Parse(b, Label(nameB), &got)
		if err == nil && len(b) == Size && !bytes.Equal(s.Append(nil, &got), b) {
			t.Errorf("%x is read as %+v", b, got)
		}
		if err != nil {
			return
		}
		w := NewDetector(start, NewClock(start), nameB, nameA, 1)
		for i := range 5 {
			now := start.Add(slowInterval * 2)
			got.Sent += uint64(i)
			w.Receive(now, addrA, &got)
			w.Tick(now, 0)
			w.State()
			w.Send(now)
			if rtt, _ := w.RTT(now); rtt < 0 || rtt > maxRTT || !(w.Loss() >= 0 && w.Loss() <= 1) {
				t.Fatalf("round trip %v, loss %v of %+v", rtt, w.Loss(), got)
			}
		}
	})
}
