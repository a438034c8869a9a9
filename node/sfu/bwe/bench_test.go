package bwe

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/twcc"
)

// BenchmarkPacket measures the cost of a packet from sending to feedback, alternating between 100 estimators.
func BenchmarkPacket(b *testing.B) {
	const downlinks, reported = 100, 20
	var all [downlinks]Estimator
	now := time.UnixMilli(1e12)
	recorder := twcc.New(1)
	reports := make([][]byte, 0, 1000)
	for seq := uint16(0); len(reports) < cap(reports); {
		for range reported {
			now = now.Add(2500 * time.Microsecond)
			recorder.Record(seq, now)
			seq++
		}
		for recorder.Due(now) {
			reports = append(reports, recorder.AppendFeedback(nil, 2, now)[12:])
		}
	}
	b.ReportAllocs()
	seq := uint16(0)
	for i := 0; b.Loop(); i++ {
		l := &all[i%downlinks]
		l.OnPacketSent(seq, 1100, now)
		if i%downlinks == downlinks-1 {
			seq++
			if seq%reported == 0 {
				now = now.Add(50 * time.Millisecond)
				for k := range all {
					all[k].OnFeedback(reports[int(seq)/reported%len(reports)], now)
				}
			}
		}
	}
}
