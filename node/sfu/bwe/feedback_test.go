package bwe

import (
	"encoding/binary"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/twcc"
)

// buildFeedback returns feedback control information for count packets from base on, all with the same symbol. The
// reference time is in units of 64 ms.
func buildFeedback(base, count uint16, reference uint32, symbol uint16) []byte {
	b := binary.BigEndian.AppendUint16(nil, base)
	b = binary.BigEndian.AppendUint16(b, count)
	b = binary.BigEndian.AppendUint32(b, reference<<8)
	b = binary.BigEndian.AppendUint16(b, symbol<<13|count)
	if symbol == 1 {
		for range count {
			b = append(b, 4) // 1 ms
		}
	}
	return b
}

// A receiver that reports almost only losses gets a low estimate, but never a negative one.
func TestTotalLoss(t *testing.T) {
	var l Estimator
	now := time.UnixMilli(1e12)
	for i := range uint16(3000) {
		now = now.Add(64 * time.Millisecond)
		for k := range uint16(20) {
			l.OnPacketSent(20*i+k, 1000, now)
		}
		symbol := uint16(0)
		if i < 10 || i%100 == 0 {
			symbol = 1
		}
		if !l.OnFeedback(buildFeedback(20*i, 20, uint32(i), symbol), now) {
			t.Fatal("feedback rejected")
		}
		if limit := l.TargetBitrate(); limit < 0 || limit > 100e6 || l.Estimate() < 0 || l.ProbeBitrate(now) < 0 {
			t.Fatalf("after %d: target %d, estimate %d", i, limit, l.Estimate())
		}
	}
	if loss, _ := l.Loss(); loss < 0 || loss > 1 {
		t.Errorf("loss %v", loss)
	}
}

// The receiver's clock wraps after 2^24 times 64 ms.
func TestReceiverClockWrapIsNotDelay(t *testing.T) {
	var l Estimator
	now := time.UnixMilli(1e12)
	for i := range uint16(400) {
		now = now.Add(64 * time.Millisecond)
		for k := range uint16(20) {
			l.OnPacketSent(20*i+k, 1000, now.Add(time.Duration(k)*time.Millisecond))
		}
		l.OnFeedback(buildFeedback(20*i, 20, (1<<23-200+uint32(i))&(1<<24-1), 1), now)
		if l.QueueDelay() > 5*time.Millisecond {
			t.Fatalf("after %d: %v", i, l.QueueDelay())
		}
		if l.Estimate() > 0 {
			t.Fatalf("after %d: an estimate", i)
		}
	}
	if rate := l.twcc.detector.throughput(throughputGroups).acked(); rate < 2e6 || rate > 3e6 {
		t.Errorf("received %v bit/s", rate)
	}
}

func FuzzFeedback(f *testing.F) {
	f.Add(buildFeedback(0, 20, 5, 1), uint16(7))
	f.Add(buildFeedback(3, 14, 1<<23, 0), uint16(0))
	f.Fuzz(func(t *testing.T, b []byte, seed uint16) {
		var l Estimator
		now := time.UnixMilli(1e12)
		for i := range uint16(200) {
			now = now.Add(20 * time.Millisecond)
			l.OnPacketSent(i, 100+int(seed)%1300, now)
			if len(b) > 0 {
				l.OnFeedback(b[int(i*seed)%len(b):], now)
			}
			l.OnFeedback(b, now)
			limit := l.TargetBitrate()
			loss, burst := l.Loss()
			if limit < 0 || limit > 1e9 || l.Estimate() < 0 || l.ProbeBitrate(now) < 0 || loss < 0 || loss > 1 || burst < 0 {
				t.Fatalf("target %d, estimate %d, loss %v for %v", limit, l.Estimate(), loss, burst)
			}
		}
	})
}

// A retransmitted packet counts as one loss, however often it is reported.
func TestRetransmittedPacketIsLostOnce(t *testing.T) {
	var l Estimator
	now := time.UnixMilli(1e12)
	for seq := range uint16(4) {
		l.OnPacketSent(seq, 100, now)
	}
	l.OnRetransmit(1)
	for _, received := range [][]uint16{{0, 1, 2}, {1, 2, 3}} {
		recorder := twcc.New(1)
		for _, seq := range received {
			recorder.Record(seq, now)
		}
		l.OnFeedback(recorder.AppendFeedback(nil, 2, now)[12:], now)
		if ratio, _ := l.Loss(); ratio < 0.9/lossWindow || ratio > 1.0/lossWindow {
			t.Errorf("after %v: %.1f packets lost", received, ratio*lossWindow)
		}
	}
}

// An audio-only receiver sends feedback rarely. One late report is not a queue, two in a row are.
func TestOneLateReportIsNotCongestion(t *testing.T) {
	for _, c := range []struct {
		late    []time.Duration // extra delay of the packets of each report, in ms
		limited bool
	}{{[]time.Duration{0, 0, 0, 60, 0, 0, 90, 0}, false}, {[]time.Duration{0, 0, 0, 60, 120}, true}} {
		var l Estimator
		now, seq, recorder := time.UnixMilli(1e12), uint16(0), twcc.New(1)
		for _, late := range c.late {
			for range 20 {
				now, seq = now.Add(10*time.Millisecond), seq+1
				l.OnPacketSent(seq, 150, now)
				recorder.Record(seq, now.Add(late*time.Millisecond))
			}
			l.OnFeedback(recorder.AppendFeedback(nil, 2, now)[12:], now)
		}
		if limit := l.TargetBitrate(); limit > 0 != c.limited {
			t.Errorf("%d: limit %d", c.late, limit)
		}
	}
}
