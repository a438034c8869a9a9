package conference

import (
	"encoding/binary"
	"sync"
	"testing"
	"time"
)

// fakeHistogram keeps all observations.
type fakeHistogram struct {
	mu  sync.Mutex
	all []float64
}

func (n *fakeHistogram) Observe(seconds float64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.all = append(n.all, seconds)
}

func (n *fakeHistogram) values() []float64 {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.all
}

// TestClientMetrics checks the media connect time and the packet counters.
func TestClientMetrics(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		var connects fakeHistogram
		r.rooms.cfg.ConnectTimes = &connects
		a, b := r.client(), r.client()
		a.join()
		b.join()
		wait(3 * time.Second)
		from, to := r.transport(a).to, r.transport(b).to
		from.Connected()
		to.Connected()
		if got := connects.values(); len(got) != 2 || got[0] != 3 {
			t.Errorf("media took %v, want 3 s twice", got)
		}
		for seq := range uint16(100) {
			if seq == 50 {
				continue // lost
			}
			packet := make([]byte, 20, 1500)
			packet[0], packet[1] = 0x80, 111
			binary.BigEndian.PutUint16(packet[2:], seq)
			binary.BigEndian.PutUint32(packet[4:], 960*uint32(seq))
			binary.BigEndian.PutUint32(packet[8:], 1)
			from.RTP(packet, time.Now())
			from.Flush()
			wait(20 * time.Millisecond)
			from.Tick(time.Now())
		}
		wait(2 * statsInterval)
		if got := r.rooms.Packets(); got.Received != 99 || got.Sent != 99 {
			t.Errorf("%+v, want 99 packets received and forwarded", got)
		}
	})
}
