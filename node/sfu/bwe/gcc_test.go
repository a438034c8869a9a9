package bwe

import (
	"encoding/binary"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pion/interceptor"
	"github.com/pion/interceptor/pkg/gcc"
	"github.com/pion/rtcp"
	"github.com/pion/rtp"
)

// congestion is pion's Google Congestion Control.
type congestion struct {
	t   testing.TB
	bwe *gcc.SendSideBWE
	out interceptor.RTPWriter
}

const transportID = 5

func newCongestion(t testing.TB) *congestion {
	bwe, err := gcc.NewSendSideBWE(gcc.SendSideBWEInitialBitrate(2_000_000), gcc.SendSideBWEMinBitrate(50_000), gcc.SendSideBWEPacer(gcc.NewNoOpPacer()))
	if err != nil {
		t.Fatal(err)
	}
	info := &interceptor.StreamInfo{SSRC: 2, RTPHeaderExtensions: []interceptor.RTPHeaderExtension{
		{URI: "http://www.ietf.org/id/draft-holmer-rmcat-transport-wide-cc-extensions-01", ID: transportID},
	}}
	out := bwe.AddStream(info, interceptor.RTPWriterFunc(func(_ *rtp.Header, b []byte, _ interceptor.Attributes) (int, error) { return len(b), nil }))
	return &congestion{t, bwe, out}
}

func (c *congestion) OnPacketSent(seq uint16, size int, _ uint32) {
	h := &rtp.Header{Version: 2, SSRC: 2, SequenceNumber: seq}
	if err := h.SetExtension(transportID, binary.BigEndian.AppendUint16(nil, seq)); err != nil {
		c.t.Fatal(err)
	}
	if _, err := c.out.Write(h, make([]byte, max(0, size-20)), nil); err != nil {
		c.t.Fatal(err)
	}
}

func (c *congestion) OnFeedback(b []byte, _ time.Duration, _ time.Time) bool {
	head := []byte{0x80 | 15, 205, 0, 0, 0, 0, 0, 1, 0, 0, 0, 2}
	packet := append(head, b...)
	binary.BigEndian.PutUint16(packet[2:], uint16(len(packet)/4-1))
	all, err := rtcp.Unmarshal(packet)
	if err != nil {
		c.t.Fatal(err)
	}
	return c.bwe.WriteRTCP(all, nil) == nil
}

func (c *congestion) TargetBitrate() (Bitrate, bool) { return Bitrate(c.bwe.GetTargetBitrate()), true }
func (c *congestion) ProbeBitrate(time.Time) Bitrate { return 0 }
func (c *congestion) SetDemand(Bitrate, time.Time)   {}

// TestBesideGCC: on no line is ours much worse than pion's: by a tenth of the rate, 3 points of what is dropped, or 30 ms.
func TestBesideGCC(t *testing.T) {
	for _, c := range []struct {
		name string
		set  func(*wire)
		then func(*wire) // after 20 s
	}{
		{"5 Mbit/s", func(*wire) {}, nil},
		{"1 Mbit/s", func(w *wire) { w.rate = 1e6 }, nil},
		{"300 kbit/s", func(w *wire) { w.rate = 300_000 }, nil},
		{"falls to 300 kbit/s", func(*wire) {}, func(w *wire) { w.rate = 300_000 }},
		{"rises from 300 kbit/s", func(w *wire) { w.rate = 300_000 }, func(w *wire) { w.rate = 5e6 }},
		{"somebody comes beside", func(w *wire) { w.rate = 2e6 }, func(w *wire) { w.other = 1.2e6 }},
		{"2 % lost", func(w *wire) { w.loss = 0.02 }, nil},
		{"5 % lost", func(w *wire) { w.loss = 0.05 }, nil},
		{"100 ms of queue", func(w *wire) { w.rate, w.queue = 1e6, 12_500 }, nil},
		{"100 ms away", func(w *wire) { w.rate, w.delay = 1e6, 50*time.Millisecond }, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			play := func(w *wire) look {
				c.set(w)
				w.run(20 * time.Second)
				if c.then != nil {
					c.then(w)
				}
				w.look()
				w.run(20 * time.Second)
				return w.look()
			}
			ours := play(newWire())
			var theirs look
			synctest.Test(t, func(t *testing.T) {
				other := newCongestion(t)
				w := newWire()
				w.estimator, w.clock, w.now = other, time.Sleep, time.Now()
				theirs = play(w)
				if err := other.bwe.Close(); err != nil {
					t.Error(err)
				}
			})
			t.Logf("ours   %v", ours)
			t.Logf("pion's %v", theirs)
			if float64(ours.rate) < 0.9*float64(theirs.rate) || ours.dropped > theirs.dropped+0.03 || ours.mean > theirs.mean+30*time.Millisecond {
				t.Error("pion's is better")
			}
		})
	}
}
