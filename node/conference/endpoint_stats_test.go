package conference

import (
	"bytes"
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/signaling/bridge"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// statsChannel is a bridge channel that counts EndpointStats.
type statsChannel struct {
	silentChannel
	count atomic.Int64
}

func (s *statsChannel) WriteText(text []byte, _ time.Time) error {
	s.count.Add(int64(bytes.Count(text, []byte("EndpointStats"))))
	return nil
}

func (c *client) countStats() *atomic.Int64 {
	s, rooms := &statsChannel{}, c.rig.rooms
	s.Context, s.cancel = context.WithCancel(c.rig.t.Context())
	handler := &channelHandler{rooms.lookupID(rooms.id(testRoom)).mailbox, c.id}
	go bridge.NewServer(bridge.Config{}).ServeDataChannel("", "", s, handler)
	return &s.count
}

// statsMesh counts the relayed messages.
type statsMesh struct {
	Mesh
	count atomic.Int64
}

func (m *statsMesh) Send(to identity.Name, f wire.Frame) bool {
	if _, ok := f.(wire.EndpointMessage); ok {
		m.count.Add(1)
	}
	return m.Mesh.Send(to, f)
}

func TestStatisticsGoToThoseWhoUseThem(t *testing.T) {
	tier.Sim(t)
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		links := &statsMesh{Mesh: c.nodes[0].rooms.cfg.Mesh}
		c.nodes[0].rooms.cfg.Mesh = links
		host, sender, far, other := c.at(0), c.at(0), c.at(1), c.at(1)
		host.commandBroadcast("start")
		c.nodes[2].spectate("")
		counts := []*atomic.Int64{sender.countStats(), host.countStats(), far.countStats(), other.countStats(), &links.count}
		check := func(what string, want [5]int64) {
			t.Helper()
			wait(time.Second)
			sender.sendBridge(bridge.EndpointStats{})
			wait(time.Second)
			var got [5]int64
			for i, count := range counts {
				got[i] = count.Swap(0)
			}
			if got != want {
				t.Errorf("%s: copies for sender, host, far, other and links are %v, want %v", what, got, want)
			}
		}
		check("a small room", [5]int64{0, 1, 1, 1, 1})

		host.commandBroadcast("stop")
		all := []*client{host, sender, far, other}
		for len(all) <= maxUnfilteredRoom {
			all = append(all, c.nodes[0].client())
			all[len(all)-1].join()
		}
		wait(2 * time.Second)
		for _, cl := range all {
			cl.sendBridge(bridge.ReceiverVideoConstraints{DefaultConstraints: &bridge.Constraint{}})
		}
		wait(6 * time.Second)
		check("nobody watches", [5]int64{})

		watch := bridge.ReceiverVideoConstraints{
			Constraints: map[room.SourceName]bridge.Constraint{room.SourceName(sender.id + "-v0"): {MaxHeight: 180}},
		}
		host.sendBridge(watch)
		check("the host watches", [5]int64{0, 1, 0, 0, 0})
		far.sendBridge(watch)
		check("two watch", [5]int64{0, 1, 1, 0, 1})
		c.nodes[0].onLoop(func(r *Conference) { r.ApplySFU(time.Now(), r.SFU.SetDominant(time.Now(), sender.id, nil)) })
		check("the sender has spoken", [5]int64{0, 1, 1, 1, 1})
		wait(recentSpeech)
		check("later", [5]int64{0, 1, 1, 0, 1})
	})
}
