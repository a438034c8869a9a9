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

// pionGCC adapts pion's Google Congestion Control.
type pionGCC struct {
	t   testing.TB
	bwe *gcc.SendSideBWE
	out interceptor.RTPWriter
}

const transportID = 5

func newPionGCC(t testing.TB) *pionGCC {
	bwe, err := gcc.NewSendSideBWE(gcc.SendSideBWEInitialBitrate(2_000_000), gcc.SendSideBWEMinBitrate(50_000), gcc.SendSideBWEPacer(gcc.NewNoOpPacer()))
	if err != nil {
		t.Fatal(err)
	}
	info := &interceptor.StreamInfo{SSRC: 2, RTPHeaderExtensions: []interceptor.RTPHeaderExtension{
		{URI: "http://www.ietf.org/id/draft-holmer-rmcat-transport-wide-cc-extensions-01", ID: transportID},
	}}
	out := bwe.AddStream(info, interceptor.RTPWriterFunc(func(_ *rtp.Header, b []byte, _ interceptor.Attributes) (int, error) { return len(b), nil }))
	return &pionGCC{t, bwe, out}
}

func (c *pionGCC) OnPacketSent(seq uint16, size int, _ time.Time) {
	h := &rtp.Header{Version: 2, SSRC: 2, SequenceNumber: seq}
	if err := h.SetExtension(transportID, binary.BigEndian.AppendUint16(nil, seq)); err != nil {
		c.t.Fatal(err)
	}
	if _, err := c.out.Write(h, make([]byte, max(0, size-20)), nil); err != nil {
		c.t.Fatal(err)
	}
}

func (c *pionGCC) OnFeedback(b []byte, _ time.Time) bool {
	head := []byte{0x80 | 15, 205, 0, 0, 0, 0, 0, 1, 0, 0, 0, 2}
	packet := append(head, b...)
	binary.BigEndian.PutUint16(packet[2:], uint16(len(packet)/4-1))
	all, err := rtcp.Unmarshal(packet)
	if err != nil {
		c.t.Fatal(err)
	}
	return c.bwe.WriteRTCP(all, nil) == nil
}

func (c *pionGCC) TargetBitrate() Bitrate         { return Bitrate(c.bwe.GetTargetBitrate()) }
func (c *pionGCC) ProbeBitrate(time.Time) Bitrate { return 0 }
func (c *pionGCC) SetDemand(Bitrate, time.Time)   {}

// On no link may the estimator be worse than pion's by more than 10 % of the bitrate, 3 points of loss, or 30 ms.
func TestComparedWithPionGCC(t *testing.T) {
	for _, c := range []struct {
		name string
		set  func(*simulation)
		then func(*simulation) // after 20 s
	}{
		{"5 Mbit/s", func(*simulation) {}, nil},
		{"1 Mbit/s", func(w *simulation) { w.rate = 1e6 }, nil},
		{"300 kbit/s", func(w *simulation) { w.rate = 300_000 }, nil},
		{"falls to 300 kbit/s", func(*simulation) {}, func(w *simulation) { w.rate = 300_000 }},
		{"rises from 300 kbit/s", func(w *simulation) { w.rate = 300_000 }, func(w *simulation) { w.rate = 5e6 }},
		{"cross traffic starts", func(w *simulation) { w.rate = 2e6 }, func(w *simulation) { w.crossTraffic = 1.2e6 }},
		{"2 % lost", func(w *simulation) { w.loss = 0.02 }, nil},
		{"5 % lost", func(w *simulation) { w.loss = 0.05 }, nil},
		{"100 ms of queue", func(w *simulation) { w.rate, w.queue = 1e6, 12_500 }, nil},
		{"100 ms RTT", func(w *simulation) { w.rate, w.delay = 1e6, 50*time.Millisecond }, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			play := func(w *simulation) measurement {
				c.set(w)
				w.run(20 * time.Second)
				if c.then != nil {
					c.then(w)
				}
				w.measure()
				w.run(20 * time.Second)
				return w.measure()
			}
			ours := play(newSimulation())
			var theirs measurement
			synctest.Test(t, func(t *testing.T) {
				other := newPionGCC(t)
				w := newSimulation()
				w.estimator, w.clock, w.now = other, time.Sleep, time.Now()
				theirs = play(w)
				if err := other.bwe.Close(); err != nil {
					t.Error(err)
				}
			})
			t.Logf("ours   %v", ours)
			t.Logf("pion's %v", theirs)
			if float64(ours.rate) < 0.9*float64(theirs.rate) || ours.dropped > theirs.dropped+0.03 || ours.meanDelay > theirs.meanDelay+30*time.Millisecond {
				t.Error("pion's is better")
			}
		})
	}
}
