package summary

import (
	"math"
	"slices"
	"time"
)

const (
	// A loss ratio needs minPackets, so an interval with fewer passes them on to the next.
	minPackets = 50
	minLost    = 3
	// minRateInterval keeps the short last interval of a media session out of the lowest bitrate.
	minRateInterval = time.Second

	million = 1_000_000
)

// Interval is what was measured of a connected media session since the last one.
type Interval struct {
	Length           time.Duration
	Relayed          bool          // by a TURN server
	RTT              time.Duration // 0 if unknown
	Uplink, Downlink Traffic
	Estimate         int // of the downlink, in bit/s; 0 if it has shown no limit
	Paused, Reduced  Limits
	Link             Hop     // the worst that brought it media; zero if none did
	SenderLoss       float64 // see [Senders]
	Overloaded       bool    // its node
	Shedding         bool
}

// Traffic counts one direction of an interval.
type Traffic struct{ Packets, Lost, Bytes uint64 }

// Loss returns the share of packets that were lost.
func (t Traffic) Loss() float64 { return min(float64(t.Lost)/float64(max(t.Packets, 1)), 1) }

// IsLossy reports whether enough was lost to be noticed.
func (t Traffic) IsLossy() bool { return t.Lost >= minLost && t.Loss() >= Lossy }

// Limits says what holds video back.
type Limits struct{ Downlink, Link, Overload bool }

// Hop is a link between two nodes, with its loss.
type Hop struct {
	From, To string
	Loss     float64
}

// Meter sums up one session. It keeps whole numbers only: milliseconds, shares in millionths, and kbit/s.
type Meter struct {
	// ID and Meeting are those of the [Summary].
	ID, Meeting string
	// Draining says that the node which encoded the meter was being drained.
	Draining bool

	partial   bool
	stays     []stay
	handOvers int64

	media, silent, relayed int64
	isRelayed              bool
	connections, failures  int64

	rtt, estimate    gauge
	uplink, downlink direction
	paused, reduced  causes
	link, senders    upstream
	linkFrom, linkTo string

	overloaded, shedding int64
	overloadedNode       string

	client client
	series series
}

type stay struct {
	node, cause string
	from        int64
}

// NewMeter returns the meter of a session that joins at a node.
func NewMeter(start time.Time, node string) *Meter {
	return &Meter{stays: []stay{{node, string(Joined), start.UnixMilli()}}}
}

// NewPartialMeter returns the meter of a session that began at a node which did not measure it.
func NewPartialMeter(start time.Time, node string) *Meter {
	m := NewMeter(start, node)
	m.partial = true
	return m
}

func (m *Meter) node() string { return m.stays[len(m.stays)-1].node }

// Arrive notes a hand-over. One that returns to the same node has failed, and does not count.
func (m *Meter) Arrive(now time.Time, node string, cause Arrival) {
	m.Draining = false
	if node == m.node() {
		return
	}
	if len(m.stays) == MaxStays {
		m.stays = slices.Delete(m.stays, 1, 2)
	}
	m.stays = append(m.stays, stay{node, string(cause), now.UnixMilli()})
	m.handOvers++
}

// AddConnection counts a media session that has connected.
func (m *Meter) AddConnection() { m.connections++ }

// AddFailure counts a media session that has failed.
func (m *Meter) AddFailure() { m.failures++ }

// AddSilence counts a time in which the session should have had media, and nothing arrived.
func (m *Meter) AddSilence(d time.Duration) { m.silent += d.Milliseconds() }

// Add counts an interval that ends now.
func (m *Meter) Add(now time.Time, in *Interval) {
	at, length := now.UnixMilli(), in.Length.Milliseconds()
	m.media += length
	m.relayed += during(in.Relayed, length)
	m.isRelayed = in.Relayed
	if in.RTT > 0 {
		m.rtt.addHigh(at, in.RTT.Microseconds(), length)
	}
	estimate := int64(in.Estimate+999) / 1000
	if estimate > 0 {
		m.estimate.addLow(at, estimate, 0)
	}
	m.paused.add(in.Paused, length)
	m.reduced.add(in.Reduced, length)
	if in.Link.From != "" && m.link.add(at, in.Link.Loss, length) {
		m.linkFrom = in.Link.From
		m.linkTo = in.Link.To
	}
	m.senders.add(at, in.SenderLoss, length)
	if in.Overloaded {
		m.overloadedNode = m.node()
		m.overloaded += length
		m.shedding += during(in.Shedding, length)
	}
	m.series.add(at, point{
		length: saturate[uint32](length), paused: saturate[uint32](during(in.Paused != Limits{}, length)),
		uplink: saturate[uint32](int64(in.Uplink.Bytes+62) / 125), downlink: saturate[uint32](int64(in.Downlink.Bytes+62) / 125),
		rtt: saturate[uint16](in.RTT.Milliseconds()), estimate: saturate[uint16](estimate),
		uplinkLoss: packLoss(m.uplink.add(at, in.Uplink, length)), downlinkLoss: packLoss(m.downlink.add(at, in.Downlink, length)),
		linkLoss: packLoss(in.Link.Loss),
	})
}

// Summary returns what was measured. The caller adds who the session was, and why it ended.
func (m *Meter) Summary(end time.Time) Summary {
	s := Summary{
		Version: Version, ID: m.ID, Meeting: m.Meeting, Partial: m.partial, HandOvers: int(m.handOvers),
		Start: timeOf(m.stays[0].from), End: timeOf(max(end.UnixMilli(), m.stays[0].from)),
		Transport:    Transport{TURNSeconds: seconds(m.relayed), Connections: int(m.connections), Failures: int(m.failures)},
		MediaSeconds: seconds(m.media), SilentSeconds: seconds(m.silent),
		RTT: m.rtt.measure(1000), LowestEstimate: m.estimate.measure(1).Worst,
		Uplink: m.uplink.summary(m.media), Downlink: m.downlink.summary(m.media),
		Paused: m.paused.summary(), Reduced: m.reduced.summary(),
		Link: Link{
			From: m.linkFrom, To: m.linkTo, Seconds: seconds(m.link.loss.weight), Loss: m.link.loss.measure(million), LossySeconds: seconds(m.link.lossy),
		},
		Senders:  Senders{Loss: m.senders.loss.measure(million), LossySeconds: seconds(m.senders.lossy)},
		Overload: Overload{Node: m.overloadedNode, Seconds: seconds(m.overloaded), SheddingSeconds: seconds(m.shedding)},
		Client:   m.client.summary(), Series: m.series.summary(),
	}
	for _, at := range m.stays {
		s.Nodes = append(s.Nodes, Stay{at.node, timeOf(at.from), Arrival(at.cause)})
	}
	switch {
	case m.isRelayed:
		s.Transport.Protocol = "turn"
	case m.media > 0:
		s.Transport.Protocol = "udp"
	}
	return s
}

// gauge keeps the weighted mean of a value, and its worst with the time of that.
type gauge struct{ sum, weight, worst, worstAt int64 }

// addHigh is for values that are best at 0. It reports whether the value is the worst so far.
func (g *gauge) addHigh(at, value, weight int64) bool {
	return g.add(at, value, weight, value > g.worst)
}

func (g *gauge) addLow(at, value, weight int64) {
	g.add(at, value, weight, g.worstAt == 0 || value < g.worst)
}

func (g *gauge) add(at, value, weight int64, isWorst bool) bool {
	g.sum += value * weight
	g.weight += weight
	if isWorst {
		g.worst = value
		g.worstAt = at
	}
	return isWorst
}

// measure divides the values by unit.
func (g *gauge) measure(unit float64) (m Measure) {
	m.Mean = round(ratio(g.sum, g.weight) / unit)
	if g.worstAt != 0 {
		m.Worst = Extreme{round(float64(g.worst) / unit), timeOf(g.worstAt)}
	}
	return m
}

type direction struct {
	packets, lost, bytes, lossy int64
	pendingPackets, pendingLost int64 // too few for a ratio
	pendingLossy                int64 // the length of their intervals with loss; not encoded
	loss, bitrate               gauge // for their worst
}

// add returns the interval's loss, or 0 if it has too few packets.
func (d *direction) add(at int64, t Traffic, length int64) float64 {
	d.packets += int64(t.Packets)
	d.lost += int64(t.Lost)
	d.bytes += int64(t.Bytes)
	if t.Bytes > 0 && length >= minRateInterval.Milliseconds() {
		d.bitrate.addLow(at, int64(t.Bytes)*8/length, 0)
	}
	d.pendingPackets += int64(t.Packets)
	d.pendingLost += int64(t.Lost)
	d.pendingLossy += during(t.Lost > 0, length)
	if d.pendingPackets < minPackets {
		return 0
	}
	t = Traffic{Packets: uint64(d.pendingPackets), Lost: uint64(d.pendingLost)}
	d.pendingPackets = 0
	d.pendingLost = 0
	d.loss.addHigh(at, int64(t.Loss()*million), 0)
	d.lossy += during(t.IsLossy(), d.pendingLossy)
	d.pendingLossy = 0
	return t.Loss()
}

func (d *direction) summary(media int64) Direction {
	s := Direction{
		Packets: uint64(d.packets), Lost: uint64(min(d.lost, d.packets)), LossySeconds: seconds(d.lossy),
		Loss: d.loss.measure(million), Bitrate: d.bitrate.measure(1),
	}
	s.Loss.Mean = round(min(ratio(d.lost, d.packets), 1))
	s.Bitrate.Mean = math.Round(8 * ratio(d.bytes, media))
	return s
}

// upstream is the loss that media suffered before it reached the session's node.
type upstream struct {
	loss  gauge
	lossy int64
}

func (u *upstream) add(at int64, loss float64, length int64) (isWorst bool) {
	u.lossy += during(loss >= Lossy, length)
	return u.loss.addHigh(at, int64(loss*million), length)
}

type causes struct{ downlink, link, overload int64 }

func (c *causes) add(l Limits, length int64) {
	c.downlink += during(l.Downlink, length)
	c.link += during(l.Link, length)
	c.overload += during(l.Overload, length)
}

func (c *causes) summary() Causes {
	return Causes{seconds(c.downlink), seconds(c.link), seconds(c.overload)}
}

func during(condition bool, length int64) int64 {
	if condition {
		return length
	}
	return 0
}

func ratio(part, whole int64) float64 {
	if whole == 0 {
		return 0
	}
	return float64(part) / float64(whole)
}

func round(v float64) float64   { return math.Round(v*1e4) / 1e4 }
func seconds(ms int64) float64  { return math.Round(float64(ms)/100) / 10 }
func timeOf(ms int64) time.Time { return time.UnixMilli(ms).UTC() }
