package conference

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// lost returns the endpoints whose connection counts as lost at this node.
func (r *rig) lost() map[string]bool {
	found := make(map[string]bool)
	r.rooms.mu.Lock()
	all := make([]*Conference, 0, 1)
	for _, c := range r.rooms.byID {
		all = append(all, c)
	}
	r.rooms.mu.Unlock()
	for _, c := range all {
		done := make(chan struct{})
		c.mailbox.Put(func(c *Conference, _ time.Time) {
			for id := range c.roster.lost {
				found[string(id)] = true
			}
			close(done)
		})
		<-done
	}
	return found
}

// fallSilent stops all traffic from the client. reconnect reverses that.
func (c *client) fallSilent() {
	now := time.Now()
	c.rig.transport(c).silentSince.Store(&now)
	c.rig.router.Suspended(c)
}

func (c *client) reconnect() {
	c.rig.transport(c).silentSince.Store(nil)
	c.rig.router.Resumed(c)
}

// TestConnectionLost: after five seconds without a packet all nodes report the loss, and somebody else moderates until
// the participant is back. It never leaves.
func TestConnectionLost(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		a, b, d := c.at(0), c.at(1), c.at(1)
		wait(5 * time.Second)
		if b.role(a) != "moderator" || b.role(b) != "participant" {
			t.Fatalf("initial roles %q and %q", b.role(a), b.role(b))
		}
		a.fallSilent()
		wait(4 * time.Second)
		for i, n := range c.nodes {
			if got := n.lost(); len(got) != 0 {
				t.Errorf("after 4 s node %d lists as lost %v", i, got)
			}
		}
		wait(2 * time.Second)
		for i, n := range c.nodes {
			if got := n.lost(); len(got) != 1 || !got[string(a.id)] {
				t.Errorf("after 6 s node %d lists as lost %v", i, got)
			}
		}
		if d.role(a) != "moderator" || d.role(b) != "moderator" {
			t.Errorf("roles while the connection is lost: %q and %q", d.role(a), d.role(b))
		}
		wait(20 * time.Second)
		a.reconnect()
		wait(4 * time.Second)
		for i, n := range c.nodes {
			if got := n.lost(); len(got) != 0 {
				t.Errorf("after reconnecting node %d lists as lost %v", i, got)
			}
		}
		if d.role(a) != "moderator" || d.role(b) != "participant" || d.unavailable(a) != 0 {
			t.Errorf("after reconnecting: roles %q and %q, left %d times", d.role(a), d.role(b), d.unavailable(a))
		}
	})
}

// TestSuspensionDoesNotResetALostConnection: a dead socket is detected long after media stopped, which is no sign of
// life.
func TestSuspensionDoesNotResetALostConnection(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		a, b := r.client(), r.client()
		a.join()
		b.join()
		wait(5 * time.Second)
		now := time.Now()
		r.transport(b).silentSince.Store(&now)
		wait(connectionLostTimeout + time.Second)
		for i := range 40 {
			if i == 30 {
				r.router.Suspended(b)
			}
			if !r.lost()[string(b.id)] {
				t.Errorf("%v after its last packet it is no longer lost", time.Since(now))
				return
			}
			wait(time.Second)
		}
	})
}

// TestLostNode: a dead node's participants count as lost after five seconds, and leave after a minute.
func TestLostNode(t *testing.T) {
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		a, b, d := c.at(0), c.at(1), c.at(2)
		wait(5 * time.Second)
		c.kill(c.nodes[0])
		wait(9 * time.Second)
		if got := b.rig.lost(); len(got) != 1 || !got[string(a.id)] {
			t.Errorf("lost %v", got)
		}
		if d.role(b) != "moderator" || d.unavailable(a) != 0 {
			t.Errorf("the successor's role is %q, the lost participant left %d times", d.role(b), d.unavailable(a))
		}
		wait(time.Minute)
		if got := b.rig.lost(); len(got) != 0 || d.unavailable(a) != 1 {
			t.Errorf("a minute later lost %v, left %d times", got, d.unavailable(a))
		}
	})
}

// TestLoneSessionEndsWhenOthersAreLost: a participant whose company is all lost counts as alone, and is reinvited when
// the other is back. The other's own session continues.
func TestLoneSessionEndsWhenOthersAreLost(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		a, b := r.client(), r.client()
		a.join()
		b.join()
		b.fallSilent()
		wait(connectionLostTimeout + loneSessionTimeout - time.Second)
		if n := a.jingles("session-terminate"); n != 0 {
			t.Errorf("%d early session-terminates", n)
		}
		wait(2 * time.Second)
		if n := a.jingles("session-terminate"); n != 1 {
			t.Errorf("alone: %d session-terminates", n)
		}
		b.reconnect()
		wait(time.Second)
		if a.jingles("session-initiate") != 2 || b.jingles("session-initiate") != 1 {
			t.Errorf("after reconnecting: %d and %d offers", a.jingles("session-initiate"), b.jingles("session-initiate"))
		}
	})
}

// TestRejoinClearsLostConnection: a client that left while its connection was lost is not lost when it rejoins.
func TestRejoinClearsLostConnection(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		a, b := c.at(0), c.at(1)
		b.fallSilent()
		wait(6 * time.Second)
		if got := a.rig.lost(); !got[string(b.id)] {
			t.Errorf("lost %v", got)
		}
		b.rig.router.Closed(b, false)
		wait(time.Second)
		b.join()
		wait(time.Second)
		for i, n := range c.nodes {
			if got := n.lost(); len(got) != 0 {
				t.Errorf("node %d lists as lost %v", i, got)
			}
		}
	})
}

// TestConnectivityWakesTheLoopAfterARecentCheck: in a room without media nothing else wakes the loop.
func TestConnectivityWakesTheLoopAfterARecentCheck(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	c := &connectivity{core: &core{roster: &roster{local: map[room.EndpointID]*participant{"a": {suspendedAt: now.Add(-connectionLostTimeout)}}}}}
	c.checkedAt = now.Add(-connectivityInterval / 2)
	if next := c.Next(now); !next.Equal(now.Add(connectivityInterval / 2)) {
		t.Errorf("next check in %v", next.Sub(now))
	}
	c.checkedAt = now
	if next := c.Next(now); !next.IsZero() {
		t.Errorf("next check in %v, although the loss was already detected", next.Sub(now))
	}
}
