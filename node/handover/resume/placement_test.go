package resume

import (
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/signaling/bridge"
)

// spread leaves the first node one neighbour, and puts the others further away in turn.
func (c *cluster) spread() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, n := range c.nodes[1:] {
		n.distance, n.region = time.Duration(i)*100*time.Millisecond, string(rune('a'+(i+1)/3))
	}
	c.nodes[0].region, c.nodes[0].idle = "a", true
}

func (n *node) sessions(count int) (tokens []string) {
	for i := range count {
		_, token := n.session(i+1, meeting)
		tokens = append(tokens, token)
	}
	return tokens
}

func (c *cluster) count(frame string) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.sent[frame]
}

func TestNearStandbyIsFoundFromEverywhere(t *testing.T) {
	inCluster(t, 24, func(t *testing.T, c *cluster) {
		c.spread()
		tokens := c.nodes[0].sessions(23)
		wait(1500 * time.Millisecond)
		if got := recordsAt(c.nodes[1:2]); got != len(tokens) {
			t.Fatalf("the nearest node has %d records", got)
		}
		c.nodes[0].kill()
		for i, token := range tokens {
			began := time.Now()
			if err := c.nodes[1+i].fetch(token); err != nil || time.Since(began) > 4*delay {
				t.Errorf("at node %d: %v after %v", 1+i, err, time.Since(began))
			}
		}
	})
}

func TestExpiredTokenIsDeniedQuickly(t *testing.T) {
	inCluster(t, 24, func(t *testing.T, c *cluster) {
		c.spread()
		jid, token := c.nodes[0].session(1, meeting)
		c.nodes[0].streams.Session(jid).Close("")
		began := time.Now()
		if err := c.nodes[10].fetch(token); !errors.Is(err, ErrUnknown) || time.Since(began) > 3*2*delay {
			t.Errorf("%v after %v, want a denial after three round trips", err, time.Since(began))
		}
		c.mu.Lock()
		c.nodes[20].unlinked = true
		c.mu.Unlock()
		if err := c.nodes[10].fetchPatiently(token); !errors.Is(err, ErrUnknown) {
			t.Errorf("with a member that accepts no link: %v", err)
		}
	})
}

func TestPausesChangeNothing(t *testing.T) {
	for _, nodes := range []int{2, 3} {
		inCluster(t, nodes, func(t *testing.T, c *cluster) {
			c.spread()
			holder, near := c.nodes[0], c.nodes[1]
			holder.idle, holder.recorder.endpoint = false, "00000001"
			jid, _ := holder.session(1, meeting)
			proxied := &page{}
			if _, ok := near.service.Open(t.Context(), bridge.Address{Node: string(holder.name), Conference: meeting, Endpoint: "00000001", Password: "secret"}, proxied); !ok {
				t.Fatal("no channel")
			}
			wait(1500 * time.Millisecond)
			for range 40 { // every round falls into a pause at some time
				holder.streams.Session(jid).Send([]byte(`<message xmlns="jabber:client"/>`))
				near.setSilent(true)
				wait(400 * time.Millisecond)
				near.setSilent(false)
				wait(370 * time.Millisecond)
			}
			if records, deletes := c.count("StandbyRecord"), c.count("StandbyDelete"); records != 1 || deletes != 0 || holder.recorder.closed != 0 {
				t.Errorf("%d nodes: %d full records, %d deletions and %d closed channels", nodes, records, deletes, holder.recorder.closed)
			}
		})
	}
}

// A BOSH request is proxied by whichever node it reaches, also by the standby while the holder pauses.
func TestPauseDoesNotMoveALocatedSession(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		token := c.nodes[0].sessions(1)[0]
		wait(1500 * time.Millisecond)
		c.nodes[0].setSilent(true)
		time.AfterFunc(400*time.Millisecond, func() { c.nodes[0].setSilent(false) })
		_, _ = c.nodes[1].service.Locate(t.Context(), token)
		if got := c.nodes[1].service.Stats().Revived; got != 0 {
			t.Error("the standby has revived the session")
		}
		wait(time.Second)
	})
}

func TestStandbyIsReplacedAndTakenAgain(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *cluster) {
		c.spread()
		near, far := c.nodes[1], c.nodes[2]
		sessions := len(c.nodes[0].sessions(maxImprovementsPerRound + 50))
		wait(1550 * time.Millisecond)
		near.kill()
		wait(1600 * time.Millisecond)
		if got := far.service.Stats().Records; got != sessions {
			t.Fatalf("%d records at the next standby", got)
		}
		near = c.restart(near)
		for _, want := range []int{0, 0, 0, 0, 0, maxImprovementsPerRound, sessions} {
			wait(time.Second)
			if got, rest := near.service.Stats().Records, far.service.Stats().Records; got != want || rest != sessions-want {
				t.Fatalf("%d records at the restarted node and %d at the other, want %d of %d", got, rest, want, sessions)
			}
		}
		c.mu.Lock()
		near.load = 255
		c.mu.Unlock()
		wait(improvementInterval / 2)
		early := far.service.Stats().Records
		wait(improvementInterval/2 + time.Second)
		if late := far.service.Stats().Records; early != 0 || late != sessions {
			t.Errorf("%d records have left the full node early, and %d in the end", early, late)
		}
	})
}

// No round sees the standby dead.
func TestQuicklyRestartedStandbyGetsTheRecords(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		c.spread()
		c.nodes[0].sessions(1)
		wait(1500 * time.Millisecond)
		c.nodes[1].kill()
		again := c.restart(c.nodes[1])
		for range 3 {
			if wait(time.Second); again.service.Stats().Records != 1 {
				t.Fatal("no record")
			}
		}
	})
}

// A standby that was cut off has an outdated record, whose keys must not be used after those of a newer one.
func TestAbandonedRecordIsDeleted(t *testing.T) {
	for _, holderDies := range []bool{false, true} {
		inCluster(t, 4, func(t *testing.T, c *cluster) {
			c.spread()
			holder, near := c.nodes[0], c.nodes[1]
			token := holder.sessions(1)[0]
			wait(1500 * time.Millisecond)
			near.setSilent(true)
			c.loseFrames(func(f wire.Frame) bool {
				_, isDelete := f.(wire.StandbyDelete)
				_, isDelta := f.(wire.StandbyDelta)
				return isDelete || isDelta
			})
			wait(3 * time.Second)
			if holderDies {
				holder.kill()
				if err := c.nodes[3].fetch(token); err != nil {
					t.Fatal(err)
				}
				wait(time.Second)
			}
			c.loseFrames(nil)
			if near.service.Stats().Records != 1 {
				t.Fatal("control: no outdated record")
			}
			near.setSilent(false)
			wait(1100 * time.Millisecond)
			if outdated, all := near.service.Stats().Records, recordsAt(c.nodes[1:]); outdated != 0 || all != 1 {
				t.Errorf("the holder dies %t: %d outdated records of %d", holderDies, outdated, all)
			}
		})
	}
}

// All clients of a vanished holder are at its standby before that knows of the death.
func TestStandbyAdoptsEverybodyAtOnce(t *testing.T) {
	inCluster(t, 4, func(t *testing.T, c *cluster) {
		c.spread()
		holder, near := c.nodes[0], c.nodes[1]
		tokens := holder.sessions(2000)
		wait(1500 * time.Millisecond)
		c.loseFrames(func(wire.Frame) bool { return true })
		var all sync.WaitGroup
		for _, token := range tokens {
			all.Go(func() {
				if err := near.fetch(token); err != nil {
					t.Error(err)
				}
			})
		}
		wait(retryInterval / 5)
		holder.kill()
		began := time.Now()
		all.Wait()
		if took := time.Since(began); took > 0 || c.count("SessionProbe") != 0 {
			t.Errorf("adopted %v after the death was known, with %d probes", took, c.count("SessionProbe"))
		}
	})
}

// The standby has become too busy for a new meeting, but is not worth a change.
func TestMeetingKeepsOneStandby(t *testing.T) {
	inCluster(t, 5, func(t *testing.T, c *cluster) {
		holder := c.nodes[0]
		first, _ := holder.session(100, "talk@conference.localhost")
		wait(1500 * time.Millisecond)
		shared := c.node(holder.service.StandbyOf(first))
		c.mu.Lock()
		shared.load = 230
		c.mu.Unlock()
		for i := range 9 {
			holder.session(i+1, "talk@group.breakout.localhost")
		}
		holder.session(101, "other@conference.localhost")
		wait(time.Second)
		if got, all := shared.service.Stats().Records, recordsAt(c.nodes); got != 10 || all != 11 {
			t.Errorf("the meeting's standby has %d of %d records, want 10 of 11", got, all)
		}
	})
}

func TestAdoptionsAreAnnouncedTogether(t *testing.T) {
	inCluster(t, 6, func(t *testing.T, c *cluster) {
		c.spread()
		c.mu.Lock()
		c.nodes[5].version = 18
		c.mu.Unlock()
		tokens := c.nodes[0].sessions(20)
		wait(1500 * time.Millisecond)
		outdated := wire.StandbyRecord{Token: tokens[7], Parts: 1, Value: []byte("outdated")}
		c.nodes[4].service.Session(c.nodes[0].name, outdated)
		c.nodes[0].kill()
		for _, token := range tokens {
			if err := c.nodes[1].fetch(token); err != nil {
				t.Fatal(err)
			}
		}
		wait(time.Second)
		if batches, single := c.count("SessionsAdopted"), c.count("SessionAdopted"); batches != 3 || single != 20 {
			t.Errorf("%d batches and %d single notices, want 3, and 20 for the older node", batches, single)
		}
		if c.nodes[4].service.Stats().Records != 0 {
			t.Error("the outdated record is still there")
		}
	})
}
