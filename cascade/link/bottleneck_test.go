package link

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/simnet"
)

var cleanPath = simnet.Link{Delay: 50 * ms}

func bottleneck(bitrate int64, queue time.Duration) simnet.Link {
	return simnet.Link{Delay: 50 * ms, Rate: bitrate, Queue: int(float64(bitrate) / 8 * queue.Seconds())}
}

// TestBottleneck narrows the path in the middle of a meeting, and widens it again.
func TestBottleneck(t *testing.T) {
	lossy := bottleneck(2e6, 100*ms)
	lossy.Loss = 0.01
	for name, path := range map[string]simnet.Link{
		"1 Mbit":        bottleneck(1e6, 100*ms),
		"deep queue":    bottleneck(2e6, 2*time.Second),
		"shallow queue": bottleneck(2e6, 20*ms),
		"random loss":   lossy,
	} {
		t.Run(name, func(t *testing.T) {
			meet(t, cleanPath, func(t *testing.T, m *meeting) {
				const demand = 5e6
				m.adaptive = true
				m.run(time.Second, demand)
				m.setPath(path)
				m.run(5*time.Second, demand)
				narrow := m.run(20*time.Second, demand)
				m.setPath(cleanPath)
				m.run(12*time.Second, demand)
				wide := m.run(time.Second, demand)
				m.settle()
				if narrow.audio.delivered() < 1 || narrow.audio.percentile(90) > 130*ms {
					t.Error("audio is lost or late")
				}
				if narrow.video.delivered() < 0.99 || narrow.videoBitrate() < 0.55*float64(path.Rate) {
					t.Error("the budget is not what the path carries")
				}
				if wide.videoBitrate() < 0.99*demand {
					t.Error("the budget does not recover")
				}
			})
		})
	}
}

// TestWindowOfALimitedLink guards what repair.WindowOpener assumes of quic-go's slow start, which alone opens the window for 0.4 s.
func TestWindowOfALimitedLink(t *testing.T) {
	meet(t, cleanPath, func(t *testing.T, m *meeting) {
		const capacity = 1e6
		m.adaptive = true
		m.setPath(bottleneck(capacity, 2*time.Second))
		m.run(5*time.Second, 1.5*capacity)
		l := m.from.e.peer(m.to.name()).up.Load()
		l.media.renew()
		m.run(5*time.Second, 1.5*capacity)
		if lasts := 8 * float64(l.media.shim.current.Load().tracer.windowSize.Load()) / capacity; lasts < 0.7 {
			t.Errorf("the window of a new connection lasts for %.2f s, less than a repair may take", lasts)
		}
	})
}

// TestNoCongestion changes the path in ways that look like congestion and are none.
func TestNoCongestion(t *testing.T) {
	outage := func(d time.Duration) func(*meeting) {
		return func(m *meeting) {
			m.cutPair(m.from, m.to, true)
			time.AfterFunc(d, func() { m.cutPair(m.from, m.to, false) })
		}
	}
	to := func(path simnet.Link) func(*meeting) { return func(m *meeting) { m.setPath(path) } }
	for name, c := range map[string]struct {
		change   func(*meeting)
		recovery time.Duration
	}{
		"longer route": {to(simnet.Link{Delay: 120 * ms, Loss: 0.01}), 0},
		"sudden loss":  {to(simnet.Link{Delay: 50 * ms, Loss: 0.05}), 0},
		"jitter":       {to(simnet.Link{Delay: 50 * ms, Jitter: 60 * ms}), 10 * time.Second},
		"short outage": {outage(300 * ms), time.Second},
		"long outage":  {outage(3 * time.Second), 5 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			meet(t, cleanPath, func(t *testing.T, m *meeting) {
				const demand = 3e6
				m.adaptive = true
				m.run(time.Second, demand)
				c.change(m)
				m.run(c.recovery, demand)
				after := m.run(5*time.Second, demand)
				m.settle()
				if after.videoBitrate() < 0.99*demand {
					t.Error("the link stays below what the path carries")
				}
			})
		})
	}
}

// TestFallback brings a congested link back from an outage on a path that is too narrow for the shim, and then on a clean one.
func TestFallback(t *testing.T) {
	meet(t, bottleneck(1e6, 100*ms), func(t *testing.T, m *meeting) {
		m.adaptive = true
		m.run(3*time.Second, 2e6)
		m.cutPair(m.from, m.to, true)
		time.Sleep(2 * time.Second)
		m.setPath(simnet.Link{Delay: 50 * ms, MTU: minPacketSize})
		m.cutPair(m.from, m.to, false)
		time.Sleep(15 * time.Second)
		plain := m.run(2*time.Second, 2e6)
		m.settle()
		if m.carrier().Repairing || plain.videoBitrate() < 1.9e6 {
			t.Errorf("on the narrow path: %v, %+v", plain, m.carrier())
		}
		m.setPath(cleanPath)
		time.Sleep(2 * fallbackDuration)
		if !m.carrier().Repairing {
			t.Error("the link stays without repair")
		}
	})
}
