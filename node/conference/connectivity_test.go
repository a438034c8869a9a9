package conference

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// lost returns whose connection counts as lost at this node.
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
			for id := range c.participants.connectivity.lost {
				found[string(id)] = true
			}
			close(done)
		})
		<-done
	}
	return found
}

// fallSilent has nothing come from the client any more, and back has it come back.
func (c *client) fallSilent() {
	now := time.Now()
	c.rig.transport(c).silentSince.Store(&now)
	c.rig.router.Suspended(c)
}

func (c *client) reconnect() {
	c.rig.transport(c).silentSince.Store(nil)
	c.rig.router.Resumed(c)
}

// TestConnectionLost: after five seconds without a packet everybody is told, at all nodes, and somebody else moderates until the participant is
// back. It never leaves.
func TestConnectionLost(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		a, b, d := c.at(0), c.at(1), c.at(1)
		wait(5 * time.Second)
		if b.role(a) != "moderator" || b.role(b) != "participant" {
			t.Fatalf("at first %q and %q", b.role(a), b.role(b))
		}
		a.fallSilent()
		wait(4 * time.Second)
		for i, n := range c.nodes {
			if got := n.lost(); len(got) != 0 {
				t.Errorf("after 4 s node %d has lost %v", i, got)
			}
		}
		wait(2 * time.Second)
		for i, n := range c.nodes {
			if got := n.lost(); len(got) != 1 || !got[string(a.id)] {
				t.Errorf("after 6 s node %d has lost %v", i, got)
			}
		}
		if d.role(a) != "participant" || d.role(b) != "moderator" {
			t.Errorf("without it %q and %q", d.role(a), d.role(b))
		}
		wait(20 * time.Second)
		a.reconnect()
		wait(4 * time.Second)
		for i, n := range c.nodes {
			if got := n.lost(); len(got) != 0 {
				t.Errorf("back, node %d has lost %v", i, got)
			}
		}
		if d.role(a) != "moderator" || d.role(b) != "participant" || d.unavailable(a) != 0 {
			t.Errorf("back: %q and %q, left %d times", d.role(a), d.role(b), d.unavailable(a))
		}
	})
}

// TestLostStaysLost: a dead socket is found out long after media stopped, and that is no sign of life.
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

// TestLostNode: those whom a dead node served are lost after five seconds, and gone after a minute.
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
			t.Errorf("%q decides, left %d times", d.role(b), d.unavailable(a))
		}
		wait(time.Minute)
		if got := b.rig.lost(); len(got) != 0 || d.unavailable(a) != 1 {
			t.Errorf("a minute later lost %v, left %d times", got, d.unavailable(a))
		}
	})
}

// TestLostIsNoCompany: who has only lost ones about it is alone, and is invited anew when the other is back, whose own media goes on.
func TestLoneSessionEndsWhenOthersAreLost(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		a, b := r.client(), r.client()
		a.join()
		b.join()
		b.fallSilent()
		wait(connectionLostTimeout + loneSessionTimeout - time.Second)
		if n := a.jingles("session-terminate"); n != 0 {
			t.Errorf("ended %d times too soon", n)
		}
		wait(2 * time.Second)
		if n := a.jingles("session-terminate"); n != 1 {
			t.Errorf("alone: ended %d times", n)
		}
		b.reconnect()
		wait(time.Second)
		if a.jingles("session-initiate") != 2 || b.jingles("session-initiate") != 1 {
			t.Errorf("back: %d and %d offers", a.jingles("session-initiate"), b.jingles("session-initiate"))
		}
	})
}

// TestBackAsSomebodyNew: who left while its connection was lost, and joins again, is not lost.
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
				t.Errorf("node %d has lost %v", i, got)
			}
		}
	})
}

// TestLostRightAfterAnother: in a room without media nothing else wakes the loop.
func TestConnectivityWakesTheLoopAfterARecentCheck(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	c := &connectivity{roster: &roster{local: map[room.EndpointID]*participant{"a": {suspendedAt: now.Add(-connectionLostTimeout)}}}}
	c.checkedAt = now.Add(-connectivityInterval / 2)
	if next := c.Next(now); !next.Equal(now.Add(connectivityInterval / 2)) {
		t.Errorf("looks again after %v", next.Sub(now))
	}
	c.checkedAt = now
	if next := c.Next(now); !next.IsZero() {
		t.Errorf("looks again after %v, and has seen it", next.Sub(now))
	}
}
