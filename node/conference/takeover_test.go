package conference

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/signaling/bridge"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// meet joins one browser at each of the nodes, which all speak and watch each other.
func (c *cluster) meet(plain bool, nodes ...int) (all []*browser) {
	for i, n := range nodes {
		b := newBrowser(c.nodes[n].client(), i)
		b.plain, b.level, b.threeLayers, b.firstSSRC = plain, 100, true, 2
		b.join()
		wait(time.Second)
		all = append(all, b)
	}
	for _, b := range all {
		b.connect()
		_ = b.rig.rooms.post(testRoom, false, func(conf *Conference, now time.Time) {
			conf.channels.handleMessage(now, conf.roster.local[b.id], bridge.ReceiverVideoConstraints{DefaultConstraints: &bridge.Constraint{MaxHeight: 180, MaxFrameRate: -1}})
		})
	}
	return all
}

func (c *cluster) setDelay(d time.Duration) {
	for i, a := range c.nodes {
		for _, b := range c.nodes[:i] {
			c.net.Connect(a.host, b.host, simnet.Link{Delay: d})
		}
	}
}

// ssrcs returns the SSRC on which each source last arrived.
func (b *browser) ssrcs() string {
	b.transport.mu.Lock()
	defer b.transport.mu.Unlock()
	return fmt.Sprint(b.lastSSRC)
}

// TestMediaAfterATakeover: two participants of a dead node arrive at their standbys 10 ms apart, and their streams stay
// suspended. Everybody is heard again within a few round trips, and seen soon after, on the SSRCs that the clients know.
func TestMediaAfterATakeover(t *testing.T) {
	tier.Sim(t)
	const delay = 10 * time.Millisecond
	for name, test := range map[string]struct {
		standbys [2]int
		plain    bool
	}{
		"one standby": {standbys: [2]int{1, 1}}, "two standbys": {standbys: [2]int{1, 2}}, "a holder and a standby": {standbys: [2]int{3, 1}},
		"plain signalling": {[2]int{1, 2}, true}, "plain signalling at a holder": {[2]int{3, 3}, true},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, 1, 4, func(t *testing.T, c *cluster) {
				c.setDelay(delay)
				all := c.meet(test.plain, 0, 0, 3)
				for i, n := range test.standbys {
					c.nodes[n].rooms.StandBy(testRoom, all[i].id, true)
				}
				stream(time.Second, all)
				records := c.nodes[0].records()
				stream(time.Second, all)
				before := []string{all[0].ssrcs(), all[1].ssrcs()}
				c.nodes[0].host.Close()
				stream(100*time.Millisecond, all)
				for _, b := range all[:2] {
					b.transport.mu.Lock()
					b.transport.browser = nil
					b.transport.mu.Unlock()
				}
				c.kill(c.nodes[0])

				began := time.Now()
				for i, n := range test.standbys {
					if took := c.nodes[n].takeOver(all[i].client, records); took != 0 {
						t.Errorf("the adoption took %v", took)
					}
					all[i].attach()
					wait(10 * time.Millisecond)
				}
				heard, seen := awaitMedia(all)
				t.Logf("heard after %v, seen after %v", heard.Sub(began), seen.Sub(began))
				// The clients begin to send after 20 ms, and then every 20 ms.
				if heard.Sub(began) > 100*time.Millisecond+2*delay || seen.Sub(heard) > 300*time.Millisecond {
					t.Errorf("heard after %v, seen after %v", heard.Sub(began), seen.Sub(began))
				}
				for i, n := range test.standbys {
					c.nodes[n].router.Resumed(all[i].client)
				}
				stream(300*time.Millisecond, all)
				for i, b := range all[:2] {
					if b.ssrcs() != before[i] {
						t.Errorf("the sources were on %s, and are on %s", before[i], b.ssrcs())
					}
					if n := all[2].unavailable(b.client) + all[1-i].unavailable(b.client); n != 0 {
						t.Errorf("%d departures", n)
					}
				}
			})
		})
	}
}

// awaitMedia streams for a second, and returns when everybody had heard and seen everybody else.
func awaitMedia(all []*browser) (heard, seen time.Time) {
	var running sync.WaitGroup
	for _, b := range all {
		b.tallies()
	}
	running.Go(func() { streamWith(time.Second, all, time.Sleep) })
	for range 200 {
		time.Sleep(5 * time.Millisecond)
		hear, see := true, true
		for i, b := range all {
			b.transport.mu.Lock()
			for j, count := range b.counts[:len(all)] {
				hear, see = hear && (i == j || count.packets[audioLayer] > 0), see && (i == j || count.decoded() > 0)
			}
			b.transport.mu.Unlock()
		}
		if !hear || heard.IsZero() {
			heard = time.Now().Add(5 * time.Millisecond)
		}
		if !see || seen.IsZero() {
			seen = time.Now().Add(5 * time.Millisecond)
		}
	}
	running.Wait()
	return heard, seen
}

func (c *client) Yield() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.yieldedAfter = len(c.received)
}

// TestSupersededHolderYields: the holder has only stalled, and its client is still connected to it. It must drop the socket
// before it says anything, so that the client resumes at the standby.
func TestSupersededHolderYields(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		holder, standby := c.nodes[0], c.nodes[1]
		var trail identity.Name
		holder.rooms.cfg.OnHandOver = func(_ string, to identity.Name) { trail = to }
		a, b := c.at(0), c.at(0)
		standby.rooms.StandBy(testRoom, a.id, true)
		records, transport, received := holder.records(), holder.transport(a), len(a.received)
		standby.mustAdopt(Arrival{Participant: records[a.jid], Session: &client{rig: standby.rig, id: a.id, jid: a.jid}, AfterCrash: true, Open: standby.openAdopted})
		wait(time.Second)
		if a.yieldedAfter != received || !transport.abandoned || trail != standby.mesh.Name() || b.unavailable(a) != 0 {
			t.Errorf("yielded after %d of %d stanzas; abandoned: %v; redirects to %q; %d departures",
				a.yieldedAfter, received, transport.abandoned, trail, b.unavailable(a))
		}
	})
}

// TestHolderKeepsTheClientThatItReinvited: the standby takes the media in a partition, and the holder wins the client back.
func TestHolderKeepsTheClientThatItReinvited(t *testing.T) {
	for _, lasts := range []time.Duration{5 * time.Second, afterGracePeriod} {
		inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
			holder, standby := c.nodes[0], c.nodes[1]
			a, b := c.at(0), c.at(0)
			c.at(1)
			records, copied := holder.records(), &client{rig: standby.rig, id: a.id, jid: a.jid}
			c.net.Partition(sites(c.nodes[:1]), sites(c.nodes[1:]))
			standby.mustAdopt(Arrival{Participant: records[a.jid], Session: copied, AfterCrash: true, Open: standby.openAdopted})
			if err := holder.rooms.RestartMedia(t.Context(), testRoom, a.id, holder.transport(a)); err != nil {
				t.Fatal(err)
			}
			wait(lasts)
			if lasts == afterGracePeriod {
				standby.router.Closed(copied, false)
			}
			c.net.Heal()
			wait(25 * time.Second)
			if len(holder.rooms.RoomsOf(a.jid)) != 1 || len(standby.rooms.RoomsOf(a.jid)) != 0 || b.unavailable(a) != 0 || !c.at(1).sees(a) {
				t.Errorf("after %v the standby's copy has replaced the live session", lasts)
			}
		})
	}
}

// TestHangingChannelIsReplacedInAPause: a Jitsi client never notices that its bridge channel ends at a vanished machine.
func TestHangingChannelIsReplacedInAPause(t *testing.T) {
	tier.Sim(t)
	for name, test := range map[string]struct {
		then   func(c *cluster, a *client, speak func(time.Duration))
		offers int
	}{
		"somebody speaks": {func(_ *cluster, _ *client, speak func(time.Duration)) { speak(5 * time.Second) }, 1},
		"a pause":         {func(*cluster, *client, func(time.Duration)) { wait(3 * time.Second) }, 2},
		"a new source": {func(c *cluster, _ *client, speak func(time.Duration)) {
			c.nodes[1].client().join()
			speak(3 * time.Second)
		}, 2},
		"a long speech": {func(_ *cluster, _ *client, speak func(time.Duration)) { speak(maxChannelDelay) }, 2},
		"it resumes at a third node": {func(c *cluster, a *client, _ func(time.Duration)) {
			value := a.release()
			a.rig = c.nodes[2].rig
			a.adopt(value, false)
			wait(channelReconnectTimeout + 2*time.Second)
		}, 2},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
				a, speaker := c.at(0), newBrowser(c.at(1), 0)
				speaker.level = 100
				speaker.connect()
				speak := func(d time.Duration) {
					for range d / (100 * time.Millisecond) {
						speaker.sendAudio()
						wait(100 * time.Millisecond)
					}
				}
				a.watch()
				records := c.nodes[0].records()
				c.kill(c.nodes[0])
				c.nodes[1].takeOver(a, records)
				speak(13 * time.Second)
				if name != "it resumes at a third node" {
					c.nodes[1].router.Resumed(a)
				}
				test.then(c, a, speak)
				if n := a.jingles("session-initiate"); n != test.offers {
					t.Errorf("%d offers, want %d", n, test.offers)
				}
			})
		})
	}
}

// TestRecordingOutlivesItsNode: the file has two nodes, so one goes on, and the sequencer's successor finds a second.
func TestRecordingOutlivesItsNode(t *testing.T) {
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		stores, host := c.giveStores(0, 1, 2), c.at(0)
		host.askJibri("start")
		c.nodes[2].rooms.StandBy(testRoom, host.id, true)
		id, records := host.recordingID(), c.nodes[0].records()
		c.kill(c.nodes[0])
		wait(500 * time.Millisecond)
		c.nodes[2].takeOver(host, records)
		if !stores[1].hears(host) || !stores[1].has(1) || !stores[2].has(1) || host.recordingID() != id || host.recordingStatus() != "on" {
			t.Errorf("the status is %q; %d and %d parts are open, and %v have ended", host.recordingStatus(), stores[1].open, stores[2].open, stores[1].closed)
		}
	})
}

// TestDeadNodeIsNoIngress: the standby may take over before its links have given the holder up. Neither the holder nor
// the first tick of the transport is waited for.
func TestDeadNodeIsNoIngress(t *testing.T) {
	inCluster(t, 1, 4, func(t *testing.T, c *cluster) {
		c.net.Connect(c.nodes[0].host, c.nodes[1].host, simnet.Link{Delay: 5 * time.Millisecond})
		a, _, far := c.at(0), c.at(0), []*client{c.at(2), c.at(3)}
		c.nodes[1].rooms.StandBy(testRoom, a.id, true)
		wait(20 * time.Second) // for the RTT to fall
		records := c.nodes[0].records()
		c.nodes[0].host.Close()
		c.nodes[1].takeOver(a, records)
		for range 12 {
			for _, x := range far {
				x.rig.transport(x).to.RTP(x.opus(), time.Now())
			}
			wait(20 * time.Millisecond)
		}
		transport := a.rig.transport(a)
		transport.mu.Lock()
		for _, x := range far {
			if transport.delivered["of"+string(x.id)] == 0 {
				t.Errorf("%s is not heard after a round trip", x.id)
			}
		}
		transport.mu.Unlock()
		c.kill(c.nodes[0])
	})
}

// TestVisitorIsTakenOverInBothRooms: its stream stays suspended, but its media shows the main room that it is there.
func TestVisitorIsTakenOverInBothRooms(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		visitor, other, standby := c.at(0), c.at(0), c.nodes[1]
		jid := visitor.leaveForBreakoutRoom()
		wait(time.Second)
		visitor.sendJoin(testNames.Public(jid), "", "")
		wait(time.Second)
		standby.rooms.StandBy(jid, visitor.id, true)
		record := c.nodes[0].records()[visitor.jid]
		c.kill(c.nodes[0])
		began := time.Now()
		visitor.rig = standby.rig
		if err := standby.rooms.Adopt(t.Context(), jid, []Arrival{{Participant: record, Session: visitor, AfterCrash: true, Open: standby.openWarm}}); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(began); took != 0 {
			t.Errorf("the adoption took %v", took)
		}
		wait(13 * time.Second)
		visitor.onLoop(func(main *Conference, _ time.Time, _ *participant) {
			if main.roster.lost[visitor.id] || !main.roster.has(other.id) {
				t.Errorf("the main room has lost %v, and has %d participants", main.roster.lost, main.roster.size())
			}
		})
	})
}
