package bwe

import (
	"encoding/binary"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/packet"

	"github.com/atoll-mesh/atoll/node/sfu/twcc"
)

// control returns feedback control information: count packets from base on, each with the symbol given, by the receiver's clock at the
// reference time given in 64 ms.
func control(base, count uint16, reference uint32, symbol uint16) []byte {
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

// TestEverythingIsLost: a receiver that reports nothing but losses gets little, never less than nothing.
func TestEverythingIsLost(t *testing.T) {
	var l Estimator
	now := time.UnixMilli(1e12)
	for i := range uint16(3000) {
		now = now.Add(64 * time.Millisecond)
		for k := range uint16(20) {
			l.OnPacketSent(20*i+k, 1000, packet.SendTime(now))
		}
		symbol := uint16(0)
		if i < 10 || i%100 == 0 {
			symbol = 1
		}
		if !l.OnFeedback(control(20*i, 20, uint32(i), symbol), 50*time.Millisecond, now) {
			t.Fatal("not read")
		}
		if limit, _ := l.TargetBitrate(); limit < 0 || limit > 100e6 || l.Estimate() < 0 || l.ProbeBitrate(now) < 0 {
			t.Fatalf("after %d: limit %d, carries %d", i, limit, l.Estimate())
		}
	}
	if loss, _ := l.Loss(); loss < 0 || loss > 1 {
		t.Errorf("loss %v", loss)
	}
}

// TestTheReceiversClockBeginsAnew after 2^24 times 64 ms: that is no delay.
func TestTheReceiversClockBeginsAnew(t *testing.T) {
	var l Estimator
	now := time.UnixMilli(1e12)
	for i := range uint16(400) {
		now = now.Add(64 * time.Millisecond)
		for k := range uint16(20) {
			l.OnPacketSent(20*i+k, 1000, packet.SendTime(now.Add(time.Duration(k)*time.Millisecond)))
		}
		l.OnFeedback(control(20*i, 20, (1<<23-200+uint32(i))&(1<<24-1), 1), 50*time.Millisecond, now)
		if l.delay > 5*time.Millisecond {
			t.Fatalf("after %d: %v", i, l.delay)
		}
		if _, known := l.TargetBitrate(); known {
			t.Fatalf("after %d: a limit", i)
		}
	}
	if l.received < 2e6 || l.received > 3e6 {
		t.Errorf("%v bits a second", l.received)
	}
}

func FuzzFeedback(f *testing.F) {
	f.Add(control(0, 20, 5, 1), uint16(7))
	f.Add(control(3, 14, 1<<23, 0), uint16(0))
	f.Fuzz(func(t *testing.T, b []byte, seed uint16) {
		var l Estimator
		now := time.UnixMilli(1e12)
		for i := range uint16(200) {
			now = now.Add(20 * time.Millisecond)
			l.OnPacketSent(i, 100+int(seed)%1300, packet.SendTime(now))
			if len(b) > 0 {
				l.OnFeedback(b[int(i*seed)%len(b):], 50*time.Millisecond, now)
			}
			l.OnFeedback(b, 50*time.Millisecond, now)
			limit, _ := l.TargetBitrate()
			loss, burst := l.Loss()
			if limit < 0 || limit > 1e9 || l.Estimate() < 0 || l.ProbeBitrate(now) < 0 || loss < 0 || loss > 1 || burst < 0 {
				t.Fatalf("limit %d, carries %d, loss %v for %v", limit, l.Estimate(), loss, burst)
			}
		}
	})
}

// TestAPacketThatComesTheSecondTime was lost, once, however often it is reported.
func TestAPacketThatComesTheSecondTime(t *testing.T) {
	var l Estimator
	now := time.UnixMilli(1e12)
	for seq := range uint16(4) {
		l.OnPacketSent(seq, 100, 0)
	}
	l.OnRetransmit(1)
	for _, came := range [][]uint16{{0, 1, 2}, {1, 2, 3}} {
		recorder := twcc.New(1)
		for _, seq := range came {
			recorder.Record(seq, now)
		}
		l.OnFeedback(recorder.AppendFeedback(nil, 2, now)[12:], 0, now)
		if part, _ := l.Loss(); part < 0.9/remembered || part > 1.0/remembered {
			t.Errorf("after %v: %.1f packets lost", came, part*remembered)
		}
	}
}

// TestABusyMoment of a receiver that gets sound alone, and so reports seldom: one late report is no queue, the second is.
func TestABusyMoment(t *testing.T) {
	for _, c := range []struct {
		late    []time.Duration // ms, of the packets of each report
		limited bool
	}{{[]time.Duration{0, 0, 0, 60, 0, 0, 90, 0}, false}, {[]time.Duration{0, 0, 0, 60, 120}, true}} {
		var l Estimator
		now, seq, recorder := time.UnixMilli(1e12), uint16(0), twcc.New(1)
		for _, late := range c.late {
			for range 20 {
				now, seq = now.Add(10*time.Millisecond), seq+1
				l.OnPacketSent(seq, 150, packet.SendTime(now))
				recorder.Record(seq, now.Add(late*time.Millisecond))
			}
			l.OnFeedback(recorder.AppendFeedback(nil, 2, now)[12:], 0, now)
		}
		if limit, known := l.TargetBitrate(); known != c.limited {
			t.Errorf("%d: limit %d", c.late, limit)
		}
	}
}
