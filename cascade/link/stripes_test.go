package link

import (
	"encoding/binary"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/link/internal/stripe"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/tools/simnet"
)

// trunk sends many cameras of 2.5 Mbit/s over one link, each under its own subscription.
type trunk struct {
	*meeting
	mu       sync.Mutex
	measured flow
}

const (
	trunkCameraBitrate = 2.5e6
	trunkFramePackets  = 9 // at 30 frames a second
	stampOffset        = 8
)

func newTrunk(m *meeting) *trunk {
	k := &trunk{meeting: m}
	m.to.mu.Lock()
	defer m.to.mu.Unlock()
	m.to.sink = func(packet []byte) {
		if sent := int64(binary.BigEndian.Uint64(packet[stampOffset:])); sent != 0 {
			k.mu.Lock()
			defer k.mu.Unlock()
			k.measured.delays = append(k.measured.delays, time.Since(time.Unix(0, sent)))
		}
	}
	return k
}

// send sends a bitrate that changes evenly from one value to another.
func (k *trunk) send(d time.Duration, from, to float64, measure bool) {
	const tick = time.Millisecond
	packet, credit, camera := make([]byte, videoPacket), 0.0, 0
	for i := range d / tick {
		bitrate := from + (to-from)*float64(i*tick)/float64(d)
		if measure {
			binary.BigEndian.PutUint64(packet[stampOffset:], uint64(time.Now().UnixNano()))
		}
		for credit += bitrate * tick.Seconds() / 8; credit >= trunkFramePackets*videoPacket; credit -= trunkFramePackets * videoPacket {
			camera = (camera + 1) % (1 + int(bitrate/trunkCameraBitrate))
			wire.AppendFlow(packet[:0], wire.Flow{Sub: uint32(1 + camera)})
			for range trunkFramePackets {
				k.from.e.SendMedia(k.to.name(), Video, packet)
			}
			if measure {
				k.measured.sent += trunkFramePackets
			}
		}
		time.Sleep(tick)
	}
}

func (k *trunk) stripes() (n int) {
	for _, s := range k.from.e.peer(k.to.name()).up.Load().media.stripes {
		if s.shim.current.Load() != nil {
			n++
		}
	}
	return n
}

// carry raises a link's traffic to a bitrate, holds that, and checks what arrives.
func (k *trunk) carry(t *testing.T, ramp, hold time.Duration, bitrate float64) {
	t.Helper()
	k.send(ramp, 0, bitrate, false)
	k.send(hold, bitrate, bitrate, true)
	time.Sleep(2 * time.Second)
	t.Logf("%.0f Mbit/s on %d stripes: %v", bitrate/1e6, k.stripes(), &k.measured)
	if d := k.measured.delivered(); d < 0.99 || d > 1 || k.measured.percentile(95) > 85*ms {
		t.Error("the link does not carry that")
	}
}

var lossyPath = simnet.Link{Delay: 50 * ms, Loss: 0.02}

func TestStripesComeAndGo(t *testing.T) {
	meet(t, lossyPath, func(t *testing.T, m *meeting) {
		k := newTrunk(m)
		k.send(time.Second, 0, 120e6, false)
		k.send(3*time.Second, 120e6, 120e6, false)
		if k.carry(t, 0, time.Second, 120e6); k.stripes() != 2 || m.carrier().Packets < uint64(4*k.measured.sent) {
			t.Errorf("%d stripes report %+v", k.stripes(), m.carrier())
		}
		k.measured = flow{}
		if k.carry(t, 0, 75*time.Second, 0.5e6); k.stripes() != 1 {
			t.Errorf("%d stripes are left", k.stripes())
		}
	})
}

// Stripes share a path, so the padding of one that is ahead would keep the link's budget low for good.
func TestOnlyTheNarrowestStripeProbes(t *testing.T) {
	p := &peer{}
	p.demand.Store(400e6)
	shims := make([]*shim, stripe.Max)
	for i := range shims {
		shims[i] = &shim{peer: p}
	}
	for i, budget := range []int64{40e6, 90e6} {
		shims[i].out.budget.Store(budget)
		shims[i].buckets.Store(stripe.Buckets / 2)
	}
	c := newStripedCarrier(&control{p: p}, shims)
	c.limitProbing()
	if narrow, wide := shims[0].demand(), shims[1].demand(); c.budget() != 80e6 || narrow <= 40e6 || wide > 90e6 {
		t.Errorf("budget %d, demands %d and %d", c.budget(), narrow, wide)
	}
	if shims[0].buckets.Store(stripe.Buckets); shims[0].demand() != 400e6 {
		t.Errorf("the only stripe has a demand of %d", shims[0].demand())
	}
}
