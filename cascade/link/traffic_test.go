package link

import (
	"encoding/binary"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/simnet"
)

const (
	cameras     = 6
	videoPacket = 1150
	audioPacket = 100
	// One of the cameras sends a frame at each tick, which makes 30 frames a second for each.
	frameTick = time.Second / 30 / cameras
)

// flow records the delivery of one kind of packet.
type flow struct {
	sent   int
	delays []time.Duration
}

func (f *flow) delivered() float64 { return float64(len(f.delays)) / float64(f.sent) }

// percentile counts a lost packet as an hour late.
func (f *flow) percentile(p int) time.Duration {
	slices.Sort(f.delays)
	if i := f.sent * p / 100; i < len(f.delays) {
		return f.delays[i]
	}
	return time.Hour
}

func (f *flow) String() string {
	return fmt.Sprintf("%.2f %% of %d, p95 %v", 100*f.delivered(), f.sent, f.percentile(95).Round(time.Millisecond))
}

// phase records the packets sent during one call of [meeting.run].
type phase struct {
	video, audio flow
	duration     time.Duration
}

func (p *phase) videoBitrate() float64 {
	return float64(8*videoPacket*len(p.video.delays)) / p.duration.Seconds()
}

func (p *phase) String() string {
	return fmt.Sprintf("video %.2f Mbit/s, %v; audio %v", p.videoBitrate()/1e6, &p.video, &p.audio)
}

// meeting sends video frames and audio from one node to another.
type meeting struct {
	*rig
	from, to *node
	adaptive bool // the sender keeps to the link's budget
	phases   []*phase
}

// meet runs f with two nodes that have been linked over a path for five seconds.
func meet(t *testing.T, path simnet.Link, f func(t *testing.T, m *meeting)) {
	t.Helper()
	simulate(t, 2, func(t *testing.T, r *rig) {
		m := &meeting{rig: r, from: r.nodes[0], to: r.nodes[1]}
		m.to.stop()
		m.to.sink = m.receive
		m.to.start()
		m.setPath(path)
		r.mesh(true)
		within(t, 20*time.Second, "media", func() bool { return m.from.report(m.to).Media })
		// Training and padding take about 20 round trips, and longer if one of their packets is lost.
		time.Sleep(max(5*time.Second, 40*2*path.Delay))
		f(t, m)
	})
}

func (m *meeting) setPath(path simnet.Link) { m.net.Connect(m.from.host, m.to.host, path) }

func (m *meeting) carrier() CarrierReport { return m.from.report(m.to).Carrier }

// run sends for some time. The result is complete after [meeting.settle].
func (m *meeting) run(d time.Duration, bitrate int) *phase {
	p := &phase{duration: d}
	m.to.mu.Lock()
	m.phases = append(m.phases, p)
	m.to.mu.Unlock()
	packet := make([]byte, videoPacket)
	packet[0] = byte(len(m.phases) - 1)
	credit := 0.0
	for tick := range d / frameTick {
		binary.BigEndian.PutUint64(packet[1:], uint64(time.Now().UnixNano()))
		if tick%4 == 0 {
			p.audio.sent++
			m.from.e.SendMedia(m.to.name(), Audio, packet[:audioPacket])
		}
		for credit += m.allowed(bitrate) * frameTick.Seconds() / 8; credit >= videoPacket; credit -= videoPacket {
			p.video.sent++
			m.from.e.SendMedia(m.to.name(), Video, packet)
		}
		time.Sleep(frameTick)
	}
	return p
}

func (m *meeting) allowed(bitrate int) float64 {
	if !m.adaptive {
		return float64(bitrate)
	}
	const headroom = 0.85
	m.from.e.SetDemand(m.to.name(), int(float64(bitrate)/headroom))
	if budget, limited := m.from.e.Budget(m.to.name()); limited {
		return min(float64(bitrate), headroom*float64(budget))
	}
	return float64(bitrate)
}

func (m *meeting) receive(packet []byte) {
	f := &m.phases[packet[0]].video
	if len(packet) == audioPacket {
		f = &m.phases[packet[0]].audio
	}
	f.delays = append(f.delays, time.Since(time.Unix(0, int64(binary.BigEndian.Uint64(packet[1:])))))
}

// settle waits for the packets in flight and logs all phases.
func (m *meeting) settle() {
	m.t.Helper()
	m.from.e.SetDemand(m.to.name(), 0)
	time.Sleep(2 * time.Second)
	m.to.mu.Lock()
	defer m.to.mu.Unlock()
	for _, p := range m.phases {
		m.t.Log(p)
	}
	c := m.carrier()
	m.t.Logf("estimate %d; of %d packets %d lost, %d unrecovered; %d handshakes; %d bytes", c.Estimate, c.Packets, c.Lost, c.Unrecovered,
		m.to.e.PortStats().Handshakes, m.wireBytes())
}

// wireBytes returns what has arrived in both directions, with the headers of UDP and IPv4.
func (m *meeting) wireBytes() uint64 {
	there, back := m.net.Stats(m.from.host, m.to.host), m.net.Stats(m.to.host, m.from.host)
	return there.Bytes + back.Bytes + 28*(there.Delivered+back.Delivered)
}
