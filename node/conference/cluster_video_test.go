package conference

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/bridge"
	"github.com/atoll-mesh/atoll/tools/simnet"
)

// watch requests all video at 720p on the client's behalf.
func (c *client) watch() {
	_ = c.rig.rooms.post(testRoom, false, func(room *Conference, now time.Time) {
		room.channels.handleMessage(now, room.roster.local[c.id], bridge.ReceiverVideoConstraints{DefaultConstraints: &bridge.Constraint{MaxHeight: 720, MaxFrameRate: -1}})
	})
	wait(time.Second)
}

// connectAndWatch lets clients that have just joined settle, and then receive all video.
func connectAndWatch(clients ...*client) {
	wait(3 * time.Second)
	for _, c := range clients {
		c.rig.transport(c).to.Connected()
		c.watch()
	}
}

// vp8 returns the client's n-th frame, in one packet that ends with the number.
func (c *client) vp8(n int, key bool) []byte {
	b := []byte{0x80, 0x80 | 100}
	b = binary.BigEndian.AppendUint16(b, uint16(n))
	b = binary.BigEndian.AppendUint32(b, uint32(n)*3000)
	b = binary.BigEndian.AppendUint32(b, 2)
	b = append(b, 0x90, 0x80, 0x80|byte(n>>8&0x7f), byte(n))
	if key {
		b = append(b, 0x10, 0, 0, 0x9d, 0x01, 0x2a, 0x80, 0x02, 0x68, 0x01)
	} else {
		b = append(b, 0x11, 0, 0)
	}
	return fmt.Appendf(append(b, bytes.Repeat([]byte{7}, 500)...), "v%09d", n)
}

// TestRepairAfterReroute: after short outages a link is used again, for NACKs too.
func TestRepairAfterReroute(t *testing.T) {
	inCluster(t, 7, 3, func(t *testing.T, c *cluster) {
		a, b := c.at(0), c.at(1)
		c.at(2)
		connectAndWatch(a, b)
		wait(time.Second)
		from, to := a.rig.transport(a), b.rig.transport(b)
		n := 1000
		send := func(frames int) { // the first frame is a keyframe, which is requested after an outage
			for i := range frames {
				from.to.RTP(a.vp8(n, i == 0), time.Now())
				from.to.Tick(time.Now())
				to.to.Tick(time.Now())
				n++
				wait(33 * time.Millisecond)
			}
		}
		send(30)
		for i := range 6 { // the third node cannot help: subscriptions through it are refused
			c.net.Partition(sites(c.nodes[:1]), sites(c.nodes[1:]))
			send(5 + 3*i)
			c.net.Heal()
			send(90)
		}
		first := n
		c.net.Connect(c.nodes[0].host, c.nodes[1].host, simnet.Link{Delay: 40 * time.Millisecond, Loss: 0.02})
		send(300)
		c.net.Connect(c.nodes[0].host, c.nodes[1].host, simnet.Link{Delay: 40 * time.Millisecond})
		send(60)
		to.mu.Lock()
		defer to.mu.Unlock()
		missing := 0
		for i := first; i < first+300; i++ {
			if to.delivered[fmt.Sprintf("v%09d", i)] == 0 {
				missing++
			}
		}
		if missing > 0 {
			t.Errorf("%d of 300 frames are missing", missing)
		}
	})
}

// TestLossyLink: packets that a link loses are retransmitted, without a keyframe.
func TestLossyLink(t *testing.T) {
	inCluster(t, 6, 2, func(t *testing.T, c *cluster) {
		a, b := c.at(0), c.at(1)
		connectAndWatch(a, b)
		wait(time.Second)
		c.net.Connect(c.nodes[0].host, c.nodes[1].host, simnet.Link{Delay: 40 * time.Millisecond, Loss: 0.01})
		const frames = 300
		from, to := a.rig.transport(a), b.rig.transport(b)
		for n := range frames {
			from.to.RTP(a.vp8(n+1000, n == 0), time.Now())
			from.to.Tick(time.Now())
			to.to.Tick(time.Now())
			wait(33 * time.Millisecond)
		}
		wait(2 * time.Second)
		to.mu.Lock()
		defer to.mu.Unlock()
		missing, twice := 0, 0
		for n := range frames {
			switch k := to.delivered[fmt.Sprintf("v%09d", n+1000)]; {
			case k == 0:
				missing++
			case k > 1:
				twice++
			}
		}
		if missing > 0 || twice > 0 {
			t.Errorf("of %d frames %d are missing, %d are duplicated", frames, missing, twice)
		}
		t.Logf("%+v", c.nodes[0].mesh.Links())
	})
}

// tickCounter is a part that counts how often the timers of its room run.
type tickCounter struct {
	part.Base
	ticks atomic.Int32
}

func (c *tickCounter) Tick(time.Time) { c.ticks.Add(1) }

// A tick of a room visits every participant, so video from another node must not cause more of them. Its NACKs still leave within 20 ms.
func TestRemoteVideoIsRepairedBetweenTicks(t *testing.T) {
	inCluster(t, 6, 2, func(t *testing.T, c *cluster) {
		a, b := c.at(0), c.at(1)
		connectAndWatch(a, b)
		var counter tickCounter
		var sender *sfu.Remote
		_ = b.rig.rooms.post(testRoom, false, func(room *Conference, _ time.Time) {
			room.all, sender = append(room.all, &counter), room.roster.remote[a.id].media
		})
		wait(time.Second)
		from, n := a.rig.transport(a), 1000
		send := func(frames int) {
			for range frames {
				from.to.RTP(a.vp8(n, n == 1000), time.Now())
				n++
				wait(33 * time.Millisecond)
			}
		}
		send(30)
		counter.ticks.Store(0)
		send(300)
		if ticks := counter.ticks.Load(); ticks > 150 {
			t.Errorf("%d ticks in 10 s", ticks)
		}
		for range 10 {
			send(15)
			n++ // the sender's uplink loses a packet
			before := sender.Counters()
			from.to.RTP(a.vp8(n, false), time.Now())
			n++
			for i := 0; i < 1000 && sender.Counters().Lost == before.Lost; i++ {
				wait(time.Millisecond)
			}
			if wait(20 * time.Millisecond); sender.Counters().NACKsSent == before.NACKsSent {
				t.Errorf("no NACK for packet %d within 20 ms", n-2)
			}
			from.to.RTP(a.vp8(n-2, false), time.Now())
		}
	})
}
