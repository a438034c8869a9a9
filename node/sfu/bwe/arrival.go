package bwe

import "time"

// A group ends when it has both of these.
const (
	groupSpan    = 40 * time.Millisecond
	groupPackets = 3
)

// clockWrap is the period of the receiver's clock in TWCC feedback: 12 days.
const clockWrap = 1 << 24 * 64 * time.Millisecond

// group is a run of packets that arrived one after another.
type group struct {
	// delay is the least one-way delay of its packets, plus the unknown offset between the two clocks. The minimum
	// ignores the serialization of a frame and the packets that a radio link delays at random.
	delay       time.Duration
	bytes       int
	sentAt      time.Duration // of the first packet
	sendSpan    time.Duration // from its first packet to that of the next group, at the sender
	arrivalSpan time.Duration // the same at the receiver
}

// arrivalFilter divides received packets into groups.
type arrivalFilter struct {
	current   group
	packets   int
	arrivedAt time.Duration // of the first packet, on the receiver's unwrapped clock
}

// add takes a received packet, and returns the previous group if this packet starts a new one.
func (f *arrivalFilter) add(sentAt, arrivedAt time.Duration, size int) (g group, complete bool) {
	if back := f.arrivedAt - arrivedAt; f.packets > 0 && back > clockWrap/2 {
		arrivedAt += clockWrap
	}
	span := arrivedAt - f.arrivedAt
	complete = f.packets >= groupPackets && span >= groupSpan
	if complete || f.packets == 0 || span < -time.Second { // the last is a step of the receiver's clock
		g = f.current
		g.sendSpan, g.arrivalSpan = sentAt-g.sentAt, span
		*f = arrivalFilter{current: group{delay: arrivedAt - sentAt, sentAt: sentAt}, arrivedAt: arrivedAt}
	}
	f.current.delay = min(f.current.delay, arrivedAt-sentAt)
	f.current.bytes += size
	f.packets++
	return g, complete
}

// throughput is the sum of consecutive groups.
type throughput struct {
	bytes                 int
	sendSpan, arrivalSpan time.Duration
}

func (t *throughput) add(g *group) {
	t.bytes, t.sendSpan, t.arrivalSpan = t.bytes+g.bytes, t.sendSpan+g.sendSpan, t.arrivalSpan+g.arrivalSpan
}

func (t throughput) sent() Bitrate  { return Rate(t.bytes, max(t.sendSpan, time.Millisecond)) }
func (t throughput) acked() Bitrate { return Rate(t.bytes, t.arrivalSpan) }

// minFilter is the minimum of the samples of the last one to two minFilterPeriods.
type minFilter struct {
	current, previous time.Duration
	periodEnd         time.Duration // 0 before the first sample
}

const minFilterPeriod = 30 * time.Second

func (m *minFilter) add(sample, now time.Duration) {
	switch {
	case m.periodEnd == 0:
		*m = minFilter{sample, sample, now + minFilterPeriod}
	case now >= m.periodEnd:
		*m = minFilter{sample, m.current, now + minFilterPeriod}
	}
	m.current = min(m.current, sample)
}

func (m *minFilter) value() time.Duration { return min(m.current, m.previous) }
