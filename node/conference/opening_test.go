package conference

import (
	"context"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// TestStopWhileARoomOpens: a join that waits for the room to open does not block the shutdown.
func TestStopWhileARoomOpens(t *testing.T) {
	inCluster(t, 18, 2, func(t *testing.T, c *cluster) {
		a := c.nodes[0].client()
		a.join()
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		if err := c.nodes[0].rooms.Close(ctx); err != nil {
			t.Error(err)
			a.rig.router.Closed(a, true)
		}
	})
}

// TestStreamEndsWhileARoomOpens: stream events from before the room opened are applied afterwards.
func TestStreamEndsWhileARoomOpens(t *testing.T) {
	inCluster(t, 19, 2, func(t *testing.T, c *cluster) {
		a, b := c.nodes[0].client(), c.nodes[0].client()
		a.join()
		b.join()
		a.rig.router.Suspended(a)
		b.rig.router.Closed(b, false)
		wait(time.Second)
		if n := c.nodes[0].rooms.Counts(); n.Participants != 1 {
			t.Errorf("a stream that closed before the room opened is still in it: %+v", n)
		}
		a.rig.router.Closed(a, false)
		wait(5 * time.Second)
		if n := c.nodes[0].rooms.Counts(); n.Rooms != 0 {
			t.Errorf("a stream that was suspended before the room opened is still in it: %+v", n)
		}
	})
}

// A drain would take the node for empty, and stop it.
func TestJoinThatWaitsForItsRoomIsListed(t *testing.T) {
	inCluster(t, 20, 2, func(t *testing.T, c *cluster) {
		c.nodes[0].client().join()
		if all := c.nodes[0].rooms.Participants(t.Context()); len(all) != 1 {
			t.Errorf("participants: %+v", all)
		}
	})
}

// A holder's messages are no proof that its occupants have arrived: they may be changes to a shard that the node lacks, or
// replies to its previous replica of the room.
func TestRoomOpensWithItsOccupants(t *testing.T) {
	tier.Sim(t)
	for name, chatInterval := range map[string]time.Duration{"quiet": time.Hour, "busy": 25 * time.Millisecond} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, 21, 3, func(t *testing.T, c *cluster) {
				host := c.at(0)
				ctx, stop := context.WithCancel(t.Context())
				defer stop()
				go func() {
					for {
						select {
						case <-time.After(chatInterval):
							host.chat("hello")
						case <-ctx.Done():
							return
						}
					}
				}()
				for pause := time.Duration(0); pause < 300*time.Millisecond; pause += 10 * time.Millisecond {
					for _, n := range c.nodes[1:] {
						guest := n.client()
						guest.join()
						began := time.Now()
						for !guest.sees(guest) && time.Since(began) < 5*time.Second {
							wait(time.Millisecond)
						}
						if took := time.Since(began); !guest.sees(host) || guest.role(guest) != "participant" || took > time.Second {
							t.Errorf("%v after the last guest, one is %q after %v, and sees the host: %v", pause, guest.role(guest), took, guest.sees(host))
						}
						guest.rig.router.Closed(guest, false)
					}
					wait(pause)
				}
			})
		})
	}
}

// interceptedMesh lets a test see each replica message first, and drop it by returning false.
type interceptedMesh struct {
	Mesh
	passes func(to identity.Name, f wire.Replica) bool
}

func (m interceptedMesh) Send(to identity.Name, f wire.Frame) bool {
	replica, isReplica := f.(wire.Replica)
	return isReplica && !m.passes(to, replica) || m.Mesh.Send(to, f)
}

func TestOpeningRoomRetransmitsItsDigest(t *testing.T) {
	inCluster(t, 22, 2, func(t *testing.T, c *cluster) {
		host, n, lostUntil := c.at(0), c.nodes[1], time.Now().Add(time.Second)
		n.rooms.cfg.Mesh = interceptedMesh{n.mesh, func(identity.Name, wire.Replica) bool { return time.Now().After(lostUntil) }}
		guest := c.at(1)
		if wait(1500 * time.Millisecond); !guest.sees(host) {
			t.Error("the guest is not in the host's meeting")
		}
	})
}

// A room that closes sends its End while the next join may already have opened the room again.
func TestLateEndDoesNotDelayTheNextOpening(t *testing.T) {
	inCluster(t, 23, 2, func(t *testing.T, c *cluster) {
		host, n, ends := c.at(0), c.nodes[1], make(chan wire.Replica, 2)
		n.rooms.cfg.Mesh = interceptedMesh{n.mesh, func(to identity.Name, f wire.Replica) bool {
			if _, isEnd := f.Message.(room.End); isEnd && len(ends) == 0 {
				ends <- f
				return false
			}
			n.mesh.Send(to, f)
			if len(ends) > 0 {
				n.mesh.Send(to, <-ends)
			}
			return false
		}}
		n.rooms.Occupied(testRoom, func(bool) {})
		for len(ends) == 0 {
			wait(time.Millisecond)
		}
		if guest := c.at(1); !guest.sees(host) {
			t.Error("the guest is not in the host's meeting")
		}
	})
}

// watchClosely turns on fast heartbeats, as the media of another room would.
func (n *clusterNode) watchClosely(other *clusterNode) {
	n.mesh.Datagrams().AddMediaSink(other.mesh.Name(), n.mesh.Datagrams().NextSub(), nil)
}

// Fast heartbeats give a node up after 80 ms, which is no proof that its meetings are over.
func TestJoinWaitsForASilentHolder(t *testing.T) {
	for name, test := range map[string]struct {
		nodes     int
		joinAfter time.Duration
	}{
		"given up before the join":      {2, 400 * time.Millisecond},
		"given up while the room opens": {2, 0},
		"with other servers":            {5, 400 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, 24, test.nodes, func(t *testing.T, c *cluster) {
				c.nodes[1].watchClosely(c.nodes[0])
				host, guest := c.at(0), c.nodes[1].client()
				c.net.Partition(sites(c.nodes[:1]), sites(c.nodes[1:]))
				wait(test.joinAfter)
				guest.join()
				if wait(time.Second); guest.sees(guest) {
					t.Errorf("the guest is %s of a second meeting", guest.role(guest))
				}
				c.net.Heal()
				if wait(2 * time.Second); guest.role(host) != "moderator" || guest.role(guest) != "participant" {
					t.Errorf("the host is %q and the guest %q", guest.role(host), guest.role(guest))
				}
			})
		})
	}
}

func TestRoomOfASilentNodeIsNotAbsent(t *testing.T) {
	inCluster(t, 25, 2, func(t *testing.T, c *cluster) {
		c.nodes[1].watchClosely(c.nodes[0])
		wait(time.Second)
		host := c.nodes[0].client()
		host.join()
		wait(60 * time.Millisecond) // the claim is answered, and the lease will be lost
		c.net.Cut(c.nodes[0].host, c.nodes[1].host)
		wait(30 * time.Millisecond)
		host.lock("secret")
		stranger := c.at(1)
		if stranger.sees(stranger) {
			t.Error("the stranger is admitted")
		}
		c.net.Heal()
		if wait(2 * time.Second); !stranger.wasTold("not-authorized") {
			t.Error("the stranger is not asked for the password")
		}
	})
}

func TestJoinGivesUpOnADeadHolder(t *testing.T) {
	inCluster(t, 26, 2, func(t *testing.T, c *cluster) {
		c.nodes[1].watchClosely(c.nodes[0])
		c.at(0)
		c.net.Partition(sites(c.nodes[:1]), sites(c.nodes[1:]))
		wait(time.Second)
		guest := c.at(1)
		if wait(1200 * time.Millisecond); !guest.sees(guest) {
			t.Error("the guest still waits")
		}
	})
}
