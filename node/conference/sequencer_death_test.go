package conference

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/tier"
)

// TestCommandWhileTheSequencerDies: a moderator's command just after the sequencer's crash is executed a moment later,
// not refused, and a join in the meantime succeeds.
func TestCommandWhileTheSequencerDies(t *testing.T) {
	inCluster(t, 18, 3, func(t *testing.T, c *cluster) {
		first, b := c.at(0), c.at(1)
		c.at(0)
		d := c.at(2)
		wait(3 * time.Second)
		first.rig.router.Closed(first, true)
		wait(3 * time.Second)
		if at := c.nodes[1].sequencer(); at != c.nodes[0].mesh.Name() || d.role(b) != "moderator" {
			t.Fatalf("%s is the sequencer, %s is %s", at, b.id, d.role(b))
		}
		c.nodes[0].host.Close()
		b.kick(d)
		e := c.nodes[2].client()
		e.join()
		wait(time.Second)
		if !e.sees(b) || !b.sees(e) {
			t.Errorf("the client that joined meanwhile sees the others: %v, is seen: %v", e.sees(b), b.sees(e))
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
			t.Errorf("the kicked client got %d unavailable presences, and is seen: %v", d.unavailable(d), b.sees(d))
		}
	})
}

// TestCommandInAStall: the sequencer is unreachable for a moment. It keeps its role, and executes the command that was
// sent in the meantime.
func TestCommandInAStall(t *testing.T) {
	tier.Sim(t)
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
				t.Errorf("%v: %d answers, %d kick notifications, seen: %v", d, b.answers("kick"), gone.unavailable(gone), b.sees(gone))
			}
			for _, n := range c.nodes {
				if at := n.sequencer(); at != c.nodes[0].mesh.Name() {
					t.Errorf("%v: %s is the sequencer for %s", d, at, n.mesh.Name())
				}
			}
		})
	}
}

// TestCommandIsResentAfterALinkFailure: the command is resent although the sequencer has not changed.
func TestCommandIsResentAfterALinkFailure(t *testing.T) {
	inCluster(t, 20, 2, func(t *testing.T, c *cluster) {
		a, b := c.at(0), c.at(1)
		wait(3 * time.Second)
		b.kick(a)
		c.nodes[1].onLoop(func(in *Conference) {
			now := time.Now()
			in.linkDown(now, c.nodes[0].mesh.Name())
			in.commands.Tick(now)
			for _, cmd := range in.commands.pending {
				if len(cmd.sentTo) != 2 || !cmd.inFlight {
					t.Errorf("sent to %v, in flight: %v", cmd.sentTo, cmd.inFlight)
				}
			}
			if len(in.commands.pending) != 1 {
				t.Errorf("%d commands are pending", len(in.commands.pending))
			}
		})
		wait(time.Second)
	})
}

// kick removes another occupant from the room.
func (c *client) kick(other *client) {
	c.send(`<iq type="set" id="kick" to="` + testRoom + `" xmlns="jabber:client"><query xmlns="http://jabber.org/protocol/muc#admin"><item nick="` +
		string(other.id) + `" role="none"/></query></iq>`)
}
