package tickets

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/mesh"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// newStreamKey makes or replaces the meeting's stream key.
func (cl *client) newStreamKey() string {
	cl.c.T.Helper()
	before := cl.lastStreamKey()
	cl.Send(`<message to="broadcast.localhost" xmlns="jabber:client"><broadcast xmlns="urn:atoll:broadcast" action="replace-stream-key"/></message>`)
	if time.Sleep(time.Second); cl.lastStreamKey() == before {
		cl.c.T.Fatal("no new stream key")
	}
	return cl.lastStreamKey()
}

func (cl *client) lastStreamKey() string {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	return cl.streamKey
}

// cutOff separates the last node from the others. They notice within 5 s.
func (c *cluster) cutOff(wait time.Duration) {
	var all []simnet.Site
	for _, m := range c.Machines {
		all = append(all, m.Host)
	}
	c.Network.Partition(all[:len(all)-1], all[len(all)-1:])
	time.Sleep(wait)
}

func TestOldTicketUndoesNothing(t *testing.T) {
	tier.Sim(t)
	for name, between := range map[string]func(*cluster){"at once": func(*cluster) {}, "after a restart": (*cluster).restart} {
		t.Run(name, func(t *testing.T) {
			eachSize(t, func(t *testing.T, c *cluster) {
				host := c.client("").join(0)
				host.lock("coral")
				host.newStreamKey()
				outdated := host.copy()
				key := host.newStreamKey()
				host.leave()
				between(c)
				host = host.copy().join(1)
				if c.want("moderator, not-authorized", host, c.client("").join(2)); host.lastStreamKey() != key {
					t.Error("a reload has voided the key")
				}
				host.leave()
				between(c)
				if c.want("moderator", outdated.join(2)); outdated.lastStreamKey() != "" {
					t.Error("a replaced key is back")
				}
				outdated.newStreamKey()
				ended := outdated.copy()
				outdated.request("owner", "<destroy/>")
				between(c)
				if c.want("moderator, participant", ended.join(0), c.client("").join(1)); ended.lastStreamKey() != "" {
					t.Error("the key of an ended meeting is back")
				}
			})
		})
	}
}

func TestCrashRestoresOnlyTheLatestKey(t *testing.T) {
	inCluster(t, 1, func(t *testing.T, c *cluster) {
		host := c.client("").join(0)
		key := host.newStreamKey()
		c.restart()
		if host = host.copy().join(0); host.lastStreamKey() != key {
			t.Error("the crash has voided the key")
		}
		outdated := host.copy()
		host.newStreamKey()
		c.restart()
		if outdated.join(0).lastStreamKey() != "" {
			t.Error("a replaced key is back")
		}
	})
}

func TestInterruptedMeetingTakesItsRoomBack(t *testing.T) {
	tier.Sim(t)
	for name, comeBack := range map[string]func(*client, int){"session": (*client).resume, "ticket": func(cl *client, at int) { cl.join(at) }} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, 3, func(t *testing.T, c *cluster) {
				time.Sleep(room.RestoreWindow)
				host, guest := c.client("").join(0), c.client("").join(0)
				host.newStreamKey()
				c.kill(c.Machines[0])
				time.Sleep(40 * time.Second)
				stranger := c.client("").join(1)
				stranger.lock("mine")
				comeBack(host, 2)
				comeBack(guest, 1)
				time.Sleep(5 * time.Second)
				c.want("moderator, participant, participant, participant", host, guest, stranger, c.client("").join(1))
				if stranger.lastStreamKey() != "" {
					t.Error("the stranger was told the meeting's key")
				}
			})
		})
	}
}

func TestLockOutlastsAVisitToAnInterruptedMeeting(t *testing.T) {
	inCluster(t, 3, func(_ *testing.T, c *cluster) {
		host, guest := c.client("").join(0), c.client("").join(0)
		host.lock("coral")
		c.kill(c.Machines[0])
		time.Sleep(10 * time.Second)
		guest.join(1).leave()
		c.want("not-authorized", c.client("").join(2))
		host.resume(2)
		c.want("moderator, not-authorized", host, c.client("").join(1))
	})
}

func TestHostReloadsIntoAProvisionalMeeting(t *testing.T) {
	tier.Sim(t)
	inCluster(t, 3, func(_ *testing.T, c *cluster) {
		time.Sleep(room.RestoreWindow)
		c.cutOff(5 * time.Second)
		host, guest := c.client("").join(0), c.client("").join(1)
		host.lock("coral")
		stranger := c.client("").join(2)
		time.Sleep(mesh.LookupTimeout)
		host.leave()
		c.want("moderator, participant", stranger, host.join(2))
		c.Network.Heal()
		time.Sleep(20 * time.Second)
		c.want("moderator, participant, status 307", host, guest, stranger)
	})
}

// The guest stands in at a node that has only the directory's copy, and has never heard of the others.
func TestStandInAtACutOffNodeRemovesNobody(t *testing.T) {
	tier.Sim(t)
	for name, act := range map[string]func(*client){
		"password": func(cl *client) { cl.lock("mine") },
		"end":      func(cl *client) { cl.request("owner", "<destroy/>") },
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, 3, func(_ *testing.T, c *cluster) {
				host, guest, other := c.client("").join(0), c.client("").join(0), c.client("").join(1)
				guest.leave()
				c.cutOff(5 * time.Second)
				act(guest.join(2))
				c.Network.Heal()
				guest.join(2)
				time.Sleep(20 * time.Second)
				c.want("moderator, participant, participant", host, other, guest)
			})
		})
	}
}

// The link outlasts the cut, and delivers what was written meanwhile.
func TestStandInCannotEndAMeetingThatItHasNotSeen(t *testing.T) {
	inCluster(t, 3, func(_ *testing.T, c *cluster) {
		host, guest := c.client("").join(0), c.client("").join(0)
		guest.leave()
		c.cutOff(0)
		guest.join(2)
		time.Sleep(7 * time.Second)
		c.want("moderator", guest)
		guest.Send(`<message to="endconference.localhost" xmlns="jabber:client"><end_conference/></message>`)
		time.Sleep(time.Second)
		c.Network.Heal()
		time.Sleep(20 * time.Second)
		c.want("moderator, participant", host, guest)
	})
}

func TestCheckpointsTakeADetour(t *testing.T) {
	tier.Sim(t)
	inCluster(t, 3, func(t *testing.T, c *cluster) {
		c.Network.Partition([]simnet.Site{c.Machines[0].Host}, []simnet.Site{c.Machines[2].Host})
		time.Sleep(room.RestoreWindow)
		host := c.client("").join(0)
		host.lock("coral")
		key := host.newStreamKey()
		host.leave()
		if host = host.copy().join(2); host.lastStreamKey() != key {
			t.Error("a reload has voided the key")
		}
		ended := host.copy()
		host.request("owner", "<destroy/>")
		c.want("moderator, participant", ended.join(0), c.client("").join(1))
	})
}

func TestOutdatedDirectoryCopyUndoesNothing(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *cluster) {
		host := c.client("").join(0)
		replaced := host.newStreamKey()
		c.cutOff(40 * time.Second)
		key := host.newStreamKey()
		host.lock("coral")
		host.leave()
		c.Network.Heal()
		time.Sleep(15 * time.Second)
		if host = host.copy().join(0); host.lastStreamKey() != key {
			t.Errorf("the key is %q, want %q, which has replaced %q", host.lastStreamKey(), key, replaced)
		}
		c.want("moderator, not-authorized", host, c.client("").join(1))
	})
}

func TestLockOutlastsAProvisionalMeeting(t *testing.T) {
	inCluster(t, 3, func(_ *testing.T, c *cluster) {
		host := c.client("").join(0)
		host.lock("coral")
		c.kill(c.Machines[0])
		time.Sleep(10 * time.Second)
		c.client("coral").join(1).leave()
		c.want("not-authorized", c.client("").join(2))
		host.resume(2)
		c.want("moderator, not-authorized", host, c.client("").join(1))
	})
}

func TestSessionDoesNotResumeAfterTheEnd(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *cluster) {
		host, guest := c.client("").join(0), c.client("").join(2)
		time.Sleep(2 * time.Second)
		c.kill(c.Machines[2])
		host.request("owner", "<destroy/>")
		time.Sleep(5 * time.Second)
		guest.resume(1)
		time.Sleep(5 * time.Second)
		next := c.client("").join(0)
		if c.want("moderator", next); next.roles[guest.nick()] != "" {
			t.Error("a participant of the ended meeting is in the next one")
		}
	})
}

// The provisional meeting is open, so the session has passed no restriction that would be missed.
func TestSessionOfAProvisionalMeetingPassesNoLock(t *testing.T) {
	tier.Sim(t)
	inCluster(t, 4, func(t *testing.T, c *cluster) {
		time.Sleep(room.RestoreWindow)
		m := c.Machines
		c.Network.Partition([]simnet.Site{m[0].Host, m[1].Host}, []simnet.Site{m[2].Host, m[3].Host})
		time.Sleep(5 * time.Second)
		host := c.client("").join(0)
		host.lock("coral")
		stranger := c.client("").join(3)
		c.want("moderator", stranger)
		c.kill(m[3])
		c.Network.Heal()
		time.Sleep(10 * time.Second)
		stranger.resume(2)
		time.Sleep(5 * time.Second)
		c.want("moderator", host)
		if host.roles[stranger.nick()] != "" || stranger.roles[host.nick()] != "" {
			t.Errorf("the host has seen %v, and the stranger %v", host.roles, stranger.roles)
		}
	})
}

func TestFirstToReturnFromARestartLeavesAgain(t *testing.T) {
	inCluster(t, 1, func(_ *testing.T, c *cluster) {
		host, guest := c.client("").join(0), c.client("").join(0)
		host.lock("coral")
		c.restart()
		guest.join(0).leave()
		stranger := c.client("").join(0)
		c.want("moderator, status 307", host.join(0), stranger)
	})
}
