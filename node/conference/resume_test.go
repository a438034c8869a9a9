package conference

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/tools/simnet"
)

// afterGracePeriod is when a node has been dead for so long that its occupants are seen to leave.
const afterGracePeriod = 65 * time.Second

// records returns what a node's clients would go on with if it died now.
func (n *clusterNode) records() map[string]*session.Participant {
	values := make(chan *session.Participant, 9)
	n.rooms.Snapshot(true, nil, func(p *session.Participant) { values <- p })
	wait(time.Second)
	close(values)
	all := make(map[string]*session.Participant)
	for v := range values {
		v.Jump()
		all[v.Stream.JID] = v
	}
	return all
}

// revive lets a client of a dead node go on at this one, with what is on record.
func (n *clusterNode) revive(c *client, records map[string]*session.Participant) {
	c.rig = n.rig
	if err := n.rooms.Adopt(n.t.Context(), testRoom, []Arrival{{Participant: records[c.jid], Session: c, AfterCrash: true}}); err != nil {
		n.t.Fatal(err)
	}
	n.router.Resumed(c)
}

// TestBackAfterGrace: who was seen to leave because its node died, and comes back, is seen by everybody, at its new node too.
func TestResumeAfterTheGracePeriod(t *testing.T) {
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		a, b, d := c.at(0), c.at(1), c.at(2)
		wait(3 * time.Second)
		records := c.nodes[1].records()
		c.kill(c.nodes[1])
		wait(afterGracePeriod)
		if a.sees(b) || d.sees(b) {
			t.Error("it was not seen to leave")
		}
		c.nodes[0].revive(b, records)
		wait(5 * time.Second)
		if !a.sees(b) || !d.sees(b) || !b.sees(a) || !b.sees(d) {
			t.Errorf("seen at its new node %v, at a third %v; sees them %v %v", a.sees(b), d.sees(b), b.sees(a), b.sees(d))
		}
		if got := talk(time.Second, a, b, d); got[a][b] < 45 || got[d][b] < 45 || got[b][a] < 45 || got[b][d] < 45 {
			t.Errorf("%d and %d of 50 packets of it arrive, %d and %d at it", got[a][b], got[d][b], got[b][a], got[b][d])
		}
	})
}

// TestBackOneAfterTheOther: two of one dead node who come to the same node, one much later, see each other.
func TestStaggeredResumption(t *testing.T) {
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		a, b, d := c.at(0), c.at(1), c.at(1)
		wait(3 * time.Second)
		records := c.nodes[1].records()
		c.kill(c.nodes[1])
		wait(3 * time.Second)
		c.nodes[2].revive(b, records) // where nobody has been
		wait(afterGracePeriod)
		c.nodes[2].revive(d, records)
		wait(5 * time.Second)
		all := []*client{a, b, d}
		for _, x := range all {
			for _, y := range all {
				if x != y && !x.sees(y) {
					t.Errorf("%s does not see %s", x.id, y.id)
				}
			}
		}
	})
}

// TestOldNodeWakesUp: the node that somebody came from was not dead, only away. When it is back it lets go of them without a word, and
// nobody sees them leave.
func TestPartitionedNodeDropsItsStaleSession(t *testing.T) {
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		a, b, d := c.at(0), c.at(1), c.at(2)
		wait(3 * time.Second)
		records, old := c.nodes[1].records(), c.nodes[1].transport(b)
		c.net.Partition([]simnet.Site{c.nodes[1].host}, []simnet.Site{c.nodes[0].host, c.nodes[2].host})
		c.nodes[1].router.Suspended(b)
		wait(7 * time.Second)
		c.nodes[0].revive(b, records)
		wait(time.Second)
		c.net.Heal()
		wait(10 * time.Second)
		if old.mu.Lock(); !old.abandoned {
			t.Error("its client was told that its media ends")
		}
		old.mu.Unlock()
		if b.ended == "" {
			t.Error("its client can go on there with a stream that is out of date")
		}
		if n := a.unavailable(b) + d.unavailable(b); n != 0 || !a.sees(b) || !d.sees(b) || !b.sees(a) || !b.sees(d) {
			t.Errorf("%d departures; seen %v %v, sees %v %v", n, a.sees(b), d.sees(b), b.sees(a), b.sees(d))
		}
		if got := talk(time.Second, a, b, d); got[a][b] < 45 || got[d][b] < 45 || got[b][a] < 45 || got[b][d] < 45 {
			t.Errorf("%d and %d of 50 packets of it arrive, %d and %d at it", got[a][b], got[d][b], got[b][a], got[b][d])
		}
	})
}

// TestMeetingOfADeadNode: those of a room that was at one node alone, which dies, come to other nodes one after the other. Nobody is seen to
// leave who is back within the minute that its session is kept, and whoever is not leaves then.
func TestMeetingSurvivesItsOnlyNode(t *testing.T) {
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		a, b, d := c.at(0), c.at(0), c.at(0)
		wait(3 * time.Second)
		records := c.nodes[0].records()
		c.kill(c.nodes[0])
		wait(time.Second)
		c.nodes[1].revive(a, records)
		wait(20 * time.Second)
		c.nodes[2].revive(b, records)
		wait(10 * time.Second)
		if n := a.unavailable(b) + a.unavailable(d) + b.unavailable(a) + b.unavailable(d); n != 0 || !a.sees(b) || !b.sees(a) {
			t.Errorf("%d departures; they see each other: %v %v", n, a.sees(b), b.sees(a))
		}
		a.chat("hello")
		wait(time.Second)
		if b.chats("hello") != 1 {
			t.Error("it does not read who came to another node")
		}
		wait(afterGracePeriod)
		if a.unavailable(d) != 1 || b.unavailable(d) != 1 || a.unavailable(b)+b.unavailable(a) != 0 {
			t.Errorf("who did not come back left %d and %d times, the others %d times", a.unavailable(d), b.unavailable(d), a.unavailable(b)+b.unavailable(a))
		}
	})
}

// TestChannelThatFellSilent: whoever came from a dead node and had a bridge channel, which does not come back, is invited anew, once; a client
// of Jitsi's does not notice that it is gone. Whoever had none needs none.
func TestMissingBridgeChannelRestartsMedia(t *testing.T) {
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		a, b, d := c.at(0), c.at(1), c.at(1)
		wait(3 * time.Second)
		records := c.nodes[1].records()
		c.kill(c.nodes[1])
		wait(3 * time.Second)
		for _, cl := range []*client{b, d} {
			r := c.nodes[0].rig
			cl.rig = r
			v := records[cl.jid]
			if cl == b {
				v.Forwarding.Constraints = []byte(`{"colibriClass":"ReceiverVideoConstraints","lastN":-1}`)
			}
			err := r.rooms.Adopt(t.Context(), testRoom, []Arrival{{Participant: v, Session: cl, AfterCrash: true, Open: func(to TransportReceiver) (Transport, error) {
				l := &fakeTransport{to: to, delivered: make(map[string]int)}
				r.mu.Lock()
				r.transports = append(r.transports, l)
				r.mu.Unlock()
				return l, nil
			}}})
			if err != nil {
				t.Fatal(err)
			}
			r.router.Resumed(cl)
		}
		wait(time.Minute)
		for _, one := range []struct {
			of   *client
			want int
		}{{b, 2}, {d, 1}} {
			if n := one.of.jingles("session-initiate"); n != one.want {
				t.Errorf("%s was offered %d sessions, want %d", one.of.id, n, one.want)
			}
		}
		if n := a.unavailable(b) + a.unavailable(d); n != 0 {
			t.Errorf("%d departures", n)
		}
	})
}

// TestChannelOfTheSessionBefore: the time for a channel to come back does not end the next media session.
func TestChannelTimeoutEndsWithItsSession(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		a, b := r.client(), r.client()
		a.join()
		b.join()
		wait(5 * time.Second)
		to := r.transport(b).to.(*receiver)
		handler := channelHandler{r.rooms.lookupID(r.rooms.id(testRoom)).mailbox, b.id}
		handler.Closed(nil, nil)
		wait(channelReconnectTimeout - reinviteDelay - time.Second)
		to.Closed(errNoTransport)
		wait(time.Minute)
		if n := b.jingles("session-initiate"); n != 2 {
			t.Errorf("offered %d sessions, want 2", n)
		}
	})
}
