package repair

import (
	"math"
	"time"
)

const (
	lossTimeConstant = 10 * time.Second
	minLossSamples   = 100 // keeps one lost packet on an idle link from looking like heavy loss
)

// Loss is what feedback has reported about the data packets of one direction.
type Loss struct {
	Packets     uint64
	Lost        uint64 // by the path
	Unrecovered uint64 // also after repair
	// The same as fractions of the packets of about the last 10 s.
	BeforeRepair, AfterRepair float64
}

// lossMeter sums up feedback.
type lossMeter struct {
	total                      Loss
	overcounted                int // packets that were counted as lost and were only reordered
	packets, lost, unrecovered float64
	updated                    time.Time
}

func (m *lossMeter) add(now time.Time, packets, lost, unrecovered int) {
	lost, m.overcounted = max(lost-m.overcounted, 0), max(m.overcounted-lost, 0)
	m.total.Packets += uint64(packets)
	m.total.Lost += uint64(lost)
	m.total.Unrecovered += uint64(unrecovered)

	decay := math.Exp(-now.Sub(m.updated).Seconds() / lossTimeConstant.Seconds())
	m.updated = now
	m.packets = m.packets*decay + float64(packets)
	m.lost = m.lost*decay + float64(lost)
	m.unrecovered = m.unrecovered*decay + float64(unrecovered)
	m.total.BeforeRepair = min(m.lost/max(m.packets, minLossSamples), 1)
	m.total.AfterRepair = min(m.unrecovered/max(m.packets, minLossSamples), m.total.BeforeRepair)
}
