package conference

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// afterGracePeriod is long enough for the occupants of a dead node to leave.
const afterGracePeriod = 65 * time.Second

// records returns the records from which a node's clients would resume if it crashed now.
func (n *clusterNode) records() map[string]*session.Participant {
	values := make(chan *session.Participant, 9)
	n.rooms.Snapshot(true, nil, func(p *session.Participant, _ session.Protector) { values <- p })
	wait(time.Second)
	close(values)
	all := make(map[string]*session.Participant)
	for v := range values {
		v.Jump()
		all[v.Stream.JID] = v
	}
	return all
}

// revive resumes a dead node's client at this node, from its record.
func (n *clusterNode) revive(c *client, records map[string]*session.Participant) {
	c.rig = n.rig
	n.mustAdopt(Arrival{Participant: records[c.jid], Session: c, AfterCrash: true})
	n.router.Resumed(c)
}

func TestPresenceOfALargeRoomWaitsForTheResumption(t *testing.T) {
	tier.Sim(t)
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		standby := c.nodes[0]
		listed, orphan := c.at(0), c.at(1)
		for range maxPromptRefresh {
			standby.client().join()
		}
		wait(2 * time.Second)
		record := c.nodes[1].records()[orphan.jid]
		c.kill(c.nodes[1])
		late := c.at(0)
		back := &client{rig: standby.rig, id: orphan.id, jid: orphan.jid}
		standby.mustAdopt(Arrival{Participant: record, Session: back, AfterCrash: true})
		wait(time.Second)
		if back.sees(listed) || !back.sees(late) {
			t.Error("before the resumption, want only the presence that the client lacks")
		}
		standby.router.Resumed(back)
		wait(time.Millisecond)
		if !back.sees(listed) {
			t.Error("the presence is not repeated")
		}
	})
}

// TestResumeAfterTheGracePeriod: a client that timed out with its dead node and then resumes is seen by everybody, at
// its new node too.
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
			t.Errorf("%d and %d of 50 packets arrive from it, %d and %d at it", got[a][b], got[d][b], got[b][a], got[b][d])
		}
	})
}

// TestStaggeredResumption: two clients of a dead node resume at the same node, one much later, and see each other.
func TestStaggeredResumption(t *testing.T) {
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		a, b, d := c.at(0), c.at(1), c.at(1)
		wait(3 * time.Second)
		records := c.nodes[1].records()
		c.kill(c.nodes[1])
		wait(3 * time.Second)
		c.nodes[2].revive(b, records) // this node has never held the room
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

// TestPartitionedNodeDropsItsStaleSession: a client's former node was only partitioned. When it is back it drops the
// session silently, and nobody sees the client leave.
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
		old.mu.Lock()
		if !old.abandoned {
			t.Error("the stale transport was closed with a notification to the client")
		}
		old.mu.Unlock()
		if b.ended == "" {
			t.Error("the stale stream can still be resumed")
		}
		if n := a.unavailable(b) + d.unavailable(b); n != 0 || !a.sees(b) || !d.sees(b) || !b.sees(a) || !b.sees(d) {
			t.Errorf("%d departures; seen %v %v, sees %v %v", n, a.sees(b), d.sees(b), b.sees(a), b.sees(d))
		}
		if got := talk(time.Second, a, b, d); got[a][b] < 45 || got[d][b] < 45 || got[b][a] < 45 || got[b][d] < 45 {
			t.Errorf("%d and %d of 50 packets arrive from it, %d and %d at it", got[a][b], got[d][b], got[b][a], got[b][d])
		}
	})
}

// TestMeetingSurvivesItsOnlyNode: the only node of a room dies, and its clients resume at other nodes one by one. A
// client that resumes within its minute is never seen to leave. One that does not leaves after that minute.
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
			t.Error("chat from the client that resumed at another node is missing")
		}
		wait(afterGracePeriod)
		if a.unavailable(d) != 1 || b.unavailable(d) != 1 || a.unavailable(b)+b.unavailable(a) != 0 {
			t.Errorf("the client that never resumed left %d and %d times, the others %d times", a.unavailable(d), b.unavailable(d), a.unavailable(b)+b.unavailable(a))
		}
	})
}

// TestMissingBridgeChannelRestartsMedia: a dead node's client whose bridge channel does not reconnect is reinvited
// once, because Jitsi's client does not notice the loss. A client that had no channel needs none.
func TestMissingBridgeChannelRestartsMedia(t *testing.T) {
	tier.Sim(t)
	t.Run("resumed at once", func(t *testing.T) { missBridgeChannel(t, 0) })
	t.Run("resumed long after the adoption", func(t *testing.T) { missBridgeChannel(t, channelReconnectTimeout+time.Second) })
}

func missBridgeChannel(t *testing.T, untilResumed time.Duration) {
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
			r.mustAdopt(Arrival{Participant: v, Session: cl, AfterCrash: true, Open: r.openAdopted})
			wait(untilResumed)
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

// TestChannelTimeoutEndsWithItsSession: a channel's reconnect timeout does not end the next media session.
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
