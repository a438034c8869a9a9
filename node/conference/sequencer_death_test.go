package conference

import (
	"testing"
	"time"
)

// TestCommandWhileTheSequencerDies: what a moderator asks for when the node that decides has just died is done a moment later, not refused, and
// who comes meanwhile gets in.
func TestCommandWhileTheSequencerDies(t *testing.T) {
	inCluster(t, 18, 3, func(t *testing.T, c *cluster) {
		first, b := c.at(0), c.at(1)
		c.at(0)
		d := c.at(2)
		wait(3 * time.Second)
		first.rig.router.Closed(first, true)
		wait(3 * time.Second)
		if at := c.nodes[1].sequencer(); at != c.nodes[0].mesh.Name() || d.role(b) != "moderator" {
			t.Fatalf("%s decides, %s is %s", at, b.id, d.role(b))
		}
		c.nodes[0].host.Close()
		b.kick(d)
		e := c.nodes[2].client()
		e.join()
		wait(time.Second)
		if !e.sees(b) || !b.sees(e) {
			t.Errorf("who came meanwhile sees the others: %v, is seen: %v", e.sees(b), b.sees(e))
		}
		for took := time.Second; ; took += 100 * time.Millisecond {
			if b.answers("kick") > 0 {
				t.Log("answered after", took)
				break
			}
			if took > 3*time.Second {
				t.Error("no answer after", took)
				break
			}
			wait(100 * time.Millisecond)
		}
		c.kill(c.nodes[0])
		if d.unavailable(d) != 1 || b.sees(d) {
			t.Errorf("it is told to go %d times, and is seen: %v", d.unavailable(d), b.sees(d))
		}
	})
}

// TestCommandInAStall: the node that decides is out of reach for a moment. It goes on deciding, and what was asked meanwhile is done.
func TestCommandInAStall(t *testing.T) {
	for _, d := range []time.Duration{100 * time.Millisecond, 400 * time.Millisecond, 1400 * time.Millisecond} {
		inCluster(t, 19, 3, func(t *testing.T, c *cluster) {
			first, b := c.at(0), c.at(1)
			c.at(0)
			gone := c.at(2)
			c.at(2)
			wait(3 * time.Second)
			first.rig.router.Closed(first, true)
			wait(3 * time.Second)
			c.net.Partition(sites(c.nodes[:1]), sites(c.nodes[1:]))
			wait(d / 2)
			b.kick(gone)
			wait(d / 2)
			c.net.Heal()
			wait(2 * time.Second)
			if b.answers("kick") != 1 || gone.unavailable(gone) != 1 || b.sees(gone) {
				t.Errorf("%v: %d answers, told to go %d times, seen: %v", d, b.answers("kick"), gone.unavailable(gone), b.sees(gone))
			}
			for _, n := range c.nodes {
				if at := n.sequencer(); at != c.nodes[0].mesh.Name() {
					t.Errorf("%v: %s decides for %s", d, at, n.mesh.Name())
				}
			}
		})
	}
}

// TestCommandIsLostWithItsLink: it is sent again to the node that decides, which is the same.
func TestCommandIsResentAfterALinkFailure(t *testing.T) {
	inCluster(t, 20, 2, func(t *testing.T, c *cluster) {
		a, b := c.at(0), c.at(1)
		wait(3 * time.Second)
		b.kick(a)
		c.nodes[1].onLoop(func(in *Conference) {
			now := time.Now()
			in.linkDown(now, c.nodes[0].mesh.Name())
			in.replication.commands.Tick(now)
			for _, cmd := range in.replication.commands.pending {
				if len(cmd.sentTo) != 2 || !cmd.inFlight {
					t.Errorf("asked %v, sent: %v", cmd.sentTo, cmd.inFlight)
				}
			}
			if len(in.replication.commands.pending) != 1 {
				t.Errorf("%d commands wait", len(in.replication.commands.pending))
			}
		})
		wait(time.Second)
	})
}

// kick sends somebody out of the room.
func (c *client) kick(other *client) {
	c.send(`<iq type="set" id="kick" to="` + testRoom + `" xmlns="jabber:client"><query xmlns="http://jabber.org/protocol/muc#admin"><item nick="` +
		string(other.id) + `" role="none"/></query></iq>`)
}
