package sfu

import (
	"encoding/binary"
	"fmt"
	"testing"
	"time"
	"unsafe"

	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// nullEgress is an Egress that discards packets and reuses one buffer.
type nullEgress struct{ buffer [1500]byte }

func (s *nullEgress) Buffer() []byte          { return s.buffer[:0] }
func (s *nullEgress) SendRTP(...[]byte) error { return nil }
func (s *nullEgress) SendRTCP([]byte) error   { return nil }
func (s *nullEgress) WakeAt(time.Time)        {}

func (s *nullEgress) Repeat(time.Time, []byte, []time.Duration, *[]byte) error { return nil }
func (s *nullEgress) Resend([]byte) error                                      { return nil }

// fanOut returns a function that forwards one packet of about 1100 bytes of the codec to n receivers.
func fanOut(t testing.TB, n int, codec Codec) (send func(), receivers []*Participant) {
	r := newRig(t)
	a := r.join(1, 1)
	a.codec = codec
	for i := range n {
		id := endpoint(byte(10 + i))
		p := r.room.Join(r.now, id, &nullEgress{})
		p.Connected(r.now)
		r.apply(r.room.SetConstraints(r.now, id, Constraints{LastN: -1, DefaultHeight: 720}))
		receivers = append(receivers, p)
	}
	a.sendFrames(true, 0)
	b := append(a.frame(0, false)[0], make([]byte, 1060)...)
	var h packet.Header
	if err := packet.Parse(b, r.room.settings.extensions, &h); err != nil {
		t.Fatal(err)
	}
	seq, ts, tcc := a.seq[0], a.ts[0], a.tcc
	work := make([]byte, len(b))
	return func() {
		seq++
		tcc++
		if seq%3 == 0 {
			ts += 3000
		}
		copy(work, b)
		binary.BigEndian.PutUint16(work[2:], seq)
		binary.BigEndian.PutUint32(work[4:], ts)
		binary.BigEndian.PutUint16(work[h.TransportSeq:], tcc)
		r.now = r.now.Add(4 * time.Millisecond)
		a.RTP(work, r.now)
	}, receivers
}

func TestForwardingDoesNotAllocate(t *testing.T) {
	for name, codec := range videoCodecs {
		send, receivers := fanOut(t, 5, codec)
		for range 2000 {
			send() // let the cache reach its full size
		}
		if n := testing.AllocsPerRun(2000, send); n != 0 {
			t.Errorf("%s: %v allocations per packet", name, n)
		}
		if n := receivers[0].Counters().ForwardedPackets; n < 4000 {
			t.Errorf("%s: %d packets were forwarded", name, n)
		}
	}
}

func TestTicksDoNotAllocate(t *testing.T) {
	r := newRig(t)
	a := r.join(1, 3)
	b := r.room.Join(r.now, endpoint(2), &nullEgress{})
	b.Connected(r.now)
	a.Participant.out = &nullEgress{}
	if n := testing.AllocsPerRun(200, func() {
		r.now = r.now.Add(20 * time.Millisecond)
		a.Participant.Tick(r.now)
		b.Tick(r.now)
	}); n != 0 {
		t.Errorf("%v allocations per tick", n)
	}
}

// A receiver that waits for fifty unmuted cameras which send nothing must not wake up every 20 ms.
func TestReceiverOfIdleCamerasStaysIdle(t *testing.T) {
	r := newRig(t)
	for n := range 50 {
		r.join(byte(n+1), 1)
	}
	p := r.room.Join(r.now, endpoint(99), &nullEgress{})
	p.Connected(r.now)
	r.apply(r.room.SetConstraints(r.now, p.id, Constraints{LastN: -1, DefaultHeight: 720}))
	open := 0
	for _, s := range p.down.slots {
		if s.open {
			open++
		}
	}
	if open < 99 {
		t.Fatalf("%d slots are open", open)
	}
	awake := 0
	if n := testing.AllocsPerRun(50, func() {
		r.now = r.now.Add(20 * time.Millisecond)
		p.Tick(r.now)
		if p.downlinkIdle.since.Load() == 0 || p.uplinkIdle.since.Load() == 0 {
			awake++
		}
	}); n != 0 || awake != 0 {
		t.Errorf("%v allocations per tick, awake after %d of 51", n, awake)
	}
}

// Packets from a client, which may arrive twenty times per tick, must not cause a tick of its downlink.
func TestUplinkTrafficDoesNotWakeDownlink(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 1), r.join(2, 1)
	ticked := 0
	for k := range 100 { // 2 s
		a.send(a.frame(0, k == 0)...)
		b.send(b.frame(0, k == 0)...)
		r.now = r.now.Add(20 * time.Millisecond)
		before := a.downlinkIdle.since.Load()
		a.Tick(r.now)
		if a.downlinkIdle.since.Load() != before {
			ticked++
		}
	}
	if ticked > 30 {
		t.Errorf("the downlink ticked %d times in 2 s", ticked)
	}
}

// In a large room every participant has a hundred slots, and every source as many receivers.
func TestPerReceiverStructSizes(t *testing.T) {
	for what, size := range map[string]struct{ got, limit uintptr }{
		"slot":         {unsafe.Sizeof(slot{}), 128},
		"target":       {unsafe.Sizeof(target{}), 48},
		"wantedSource": {unsafe.Sizeof(wantedSource{}), 16},
	} {
		if size.got > size.limit {
			t.Errorf("a %s has %d bytes, at most %d", what, size.got, size.limit)
		}
	}
}

// BenchmarkJoin measures the work in the conference's loop when a participant joins a room of n.
func BenchmarkJoin(b *testing.B) {
	for _, n := range []int{20, 100, 200} {
		b.Run(fmt.Sprintf("people=%d", n), func(b *testing.B) {
			r := newRig(b)
			for i := range n {
				r.join(byte(i), 3)
			}
			b.ReportAllocs()
			for b.Loop() {
				r.join(250, 3)
			}
		})
	}
}

func BenchmarkForward(b *testing.B) {
	for _, n := range []int{1, 10, 50} {
		b.Run(fmt.Sprintf("receivers=%d", n), func(b *testing.B) {
			send, _ := fanOut(b, n, VP8)
			for range 2000 {
				send()
			}
			b.ReportAllocs()
			for b.Loop() {
				send()
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/float64(n), "ns/forward")
		})
	}
}
