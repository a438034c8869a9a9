package resume

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/tools/xmpptest"
)

// fakeTransport sends one stream, with the SSRC 1.
type fakeTransport struct {
	sent                   atomic.Uint64 // packets after the index 2
	refuses, silent, ended atomic.Bool

	mu       sync.Mutex
	ceilings []session.Ceilings
}

func (f *fakeTransport) AddCeilings(c session.Ceilings) bool {
	if f.refuses.Load() {
		return false
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.ceilings = append(f.ceilings, c)
	return true
}

func (f *fakeTransport) SetCeilings(all []session.Ceilings) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.ceilings = all
}

func (f *fakeTransport) LastUplink() time.Time {
	if f.silent.Load() {
		return time.Time{}
	}
	return time.Now()
}

func (f *fakeTransport) Connected() bool { return !f.ended.Load() }

func (n *node) wantCeiling(when string, want uint64) {
	n.c.t.Helper()
	n.transport.mu.Lock()
	defer n.transport.mu.Unlock()
	got := session.NoCeiling
	for _, c := range n.transport.ceilings {
		got = min(got, c.RTP(1))
	}
	if got != want {
		n.c.t.Errorf("%s the ceiling is %d, want %d", when, got, want)
	}
}

// firstCeiling is that of a transport that has not advanced.
const firstCeiling = 2 + session.JumpRTP + 1

// recordedClient returns a client of the first node that has a record at the second.
func (c *cluster) recordedClient() *xmpptest.Client {
	client := c.nodes[0].client()
	c.mu.Lock()
	c.nodes[0].rooms[client.Session().JID] = meeting
	c.mu.Unlock()
	wait(1500 * time.Millisecond)
	return client
}

func TestCeilingRisesWithTheAcknowledgement(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		holder := c.nodes[0]
		c.recordedClient()
		c.loseFrames(func(f wire.Frame) bool {
			_, isAck := f.(wire.StandbyAck)
			return isAck
		})
		holder.transport.sent.Store(100)
		wait(pushInterval)
		holder.wantCeiling("without an acknowledgement", firstCeiling)
		c.loseFrames(nil)
		holder.transport.sent.Store(200)
		wait(pushInterval)
		holder.wantCeiling("with one", firstCeiling+200)

		c.mu.Lock()
		c.nodes[1].drains = true
		c.mu.Unlock()
		wait(pushInterval)
		holder.wantCeiling("after the standby has erased the record", session.NoCeiling)
	})
}

// The standby may have got the refresh, and then lends the keys for another 20 s.
func TestUnacknowledgedRefreshKeepsTheCeiling(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		c.recordedClient()
		c.mu.Lock()
		c.nodes[0].idle = true
		c.nodes[1].vanished = true
		c.mu.Unlock()
		wait(30 * time.Second)
		c.nodes[0].wantCeiling("after 30 s", firstCeiling)
	})
}

func TestRecordWaitsForItsCeilings(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		holder, backup := c.nodes[0], c.nodes[1]
		holder.transport.refuses.Store(true)
		c.recordedClient()
		if backup.service.Stats().Records != 0 {
			t.Error("the standby has keys for indices that the holder has used")
		}
		c.mu.Lock()
		holder.idle = true
		c.mu.Unlock()
		holder.transport.refuses.Store(false)
		wait(pushInterval)
		if backup.service.Stats().Records != 1 {
			t.Error("the next round sends no record")
		}
	})
}

func TestLostStandbyKeepsItsIndices(t *testing.T) {
	for name, test := range map[string]struct {
		silent   bool
		halfOpen bool
		want     uint64
	}{
		"the client stays":        {false, false, session.NoCeiling},
		"its media has gone":      {true, false, firstCeiling},
		"its socket is half-open": {false, true, firstCeiling},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, 2, func(t *testing.T, c *cluster) {
				holder, client := c.nodes[0], c.recordedClient()
				endpoint := holder.streams.Session(client.Session().JID).Endpoint()
				if holder.service.KeysArePinned(endpoint) {
					t.Error("the keys are pinned although the standby is reachable")
				}
				c.nodes[1].kill()
				wait(20 * time.Second)
				holder.wantCeiling("while the record has keys", firstCeiling)

				holder.transport.silent.Store(test.silent)
				client.NoAcks.Store(test.halfOpen)
				wait(6 * time.Second)
				holder.wantCeiling("later", test.want)
				if pinned := holder.service.KeysArePinned(endpoint); pinned != (test.want == firstCeiling) {
					t.Errorf("the keys are pinned: %t", pinned)
				}

				holder.transport.ended.Store(true)
				if holder.service.KeysArePinned(endpoint) {
					t.Error("a transport that has ended pins the keys of the next")
				}
				wait(pushInterval)
				shared := holder.service.shared
				shared.mu.Lock()
				defer shared.mu.Unlock()
				if len(shared.byEndpoint) > 0 {
					t.Error("a transport that has ended is still tracked")
				}
			})
		})
	}
}

func TestDepartedStandbyPinsNoKeys(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		holder, client := c.nodes[0], c.recordedClient()
		c.mu.Lock()
		c.nodes[1].state = member.Left
		c.mu.Unlock()
		c.nodes[1].kill()
		wait(pushInterval)
		if holder.service.KeysArePinned(holder.streams.Session(client.Session().JID).Endpoint()) {
			t.Error("the keys are pinned")
		}
		wait(4 * time.Second)
		holder.wantCeiling("5 s after the leave", session.NoCeiling)
	})
}

// The client may have tried the standby first.
func TestResumptionProlongsTheCeiling(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		holder, client := c.nodes[0], c.recordedClient()
		c.nodes[1].kill()
		wait(5 * time.Second)
		client.Abort()
		holder.dial("?previd=" + client.Session().Token).Resume(client.Session())
		wait(29 * time.Second)
		holder.wantCeiling("29 s after the resumption", firstCeiling)
		wait(3 * time.Second)
		holder.wantCeiling("32 s after it", session.NoCeiling)
	})
}

func TestReservationsAreBounded(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		holder := c.nodes[0]
		c.recordedClient()
		for range 300 { // within one round trip
			holder.transport.sent.Add(1)
			holder.Snapshot(true, nil, holder.service.Pusher())
		}
		holder.transport.mu.Lock()
		n := len(holder.transport.ceilings)
		holder.transport.mu.Unlock()
		if n != 256 {
			t.Errorf("%d reservations, want 256", n)
		}
		wait(6 * time.Second)
		holder.wantCeiling("after the burst", firstCeiling+300)
	})
}
