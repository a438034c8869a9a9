package link

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/simnet"
)

const ms = time.Millisecond

// withoutRepair returns a path that is too narrow for the shim, so that the plain carrier is used.
func withoutRepair(path simnet.Link) simnet.Link {
	path.MTU = minPacketSize
	return path
}

// lossCase is video over a path that loses packets in both directions, counted from the first packet on.
type lossCase struct {
	path         simnet.Link
	bitrate      int
	minDelivered float64
	maxP95       time.Duration
}

func (c lossCase) run(t *testing.T) { c.runFor(t, time.Minute) }

func (c lossCase) runFor(t *testing.T, duration time.Duration) {
	if testing.Short() {
		duration = 10 * time.Second
	}
	var repaired, control *phase
	meet(t, c.path, func(t *testing.T, m *meeting) {
		repaired = m.run(duration, c.bitrate)
		m.settle()
		report := m.carrier()
		if loss := float64(report.Lost) / float64(report.Packets); loss < c.path.Loss/2 || loss > 1.5*c.path.Loss {
			t.Errorf("the link reports %.4f loss, the path has %.4f", loss, c.path.Loss)
		}
	})
	meet(t, withoutRepair(c.path), func(_ *testing.T, m *meeting) {
		control = m.run(duration, c.bitrate)
		m.settle()
	})
	if repaired.video.delivered() < c.minDelivered || repaired.audio.delivered() < c.minDelivered || repaired.video.percentile(95) > c.maxP95 {
		t.Errorf("%v; want %.0f %% and p95 %v", repaired, 100*c.minDelivered, c.maxP95)
	}
	if repaired.video.delivered() > 1 {
		t.Error("packets arrive twice")
	}
	if control.video.delivered() >= c.minDelivered {
		t.Errorf("the case proves nothing, because the plain carrier passes it too: %v", control)
	}
}

// TestRandomLoss also guards the carrier's assumptions about quic-go's loss detection and slow start.
func TestRandomLoss(t *testing.T) {
	lossCase{simnet.Link{Delay: 50 * ms, Loss: 0.02}, 9e6, 0.99, 85 * ms}.run(t)
}

func TestOverheadOnACleanLink(t *testing.T) {
	perByte := map[bool]float64{}
	clean := simnet.Link{Delay: 50 * ms}
	for repairs, path := range map[bool]simnet.Link{false: withoutRepair(clean), true: clean} {
		meet(t, path, func(t *testing.T, m *meeting) {
			m.run(2*time.Second, 9e6)
			before := m.wireBytes()
			p := m.run(5*time.Second, 9e6)
			perByte[repairs] = float64(m.wireBytes()-before) / float64(p.video.sent*videoPacket+p.audio.sent*audioPacket)
			m.settle()
			if p.video.delivered() != 1 || m.carrier().Repairing != repairs {
				t.Errorf("repairs %t: %v, %+v", repairs, p, m.carrier())
			}
		})
	}
	t.Logf("bytes on the wire per byte of media, without and with repair: %.4v", perByte)
	if perByte[true] >= 1.05*perByte[false] {
		t.Error("loss repair costs 5 % or more on a clean link")
	}
}
