package tickets

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/conference/ticket"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// eachSize runs a test on a single node and on three.
func eachSize(t *testing.T, test func(t *testing.T, c *cluster)) {
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) { inCluster(t, nodes, test) })
	}
}

func TestLockedMeetingSurvivesSIGTERM(t *testing.T) {
	eachSize(t, func(t *testing.T, c *cluster) {
		host, early := c.client("").join(0), c.client("").join(1)
		host.lock("coral")
		host.Send(`<message to="` + roomJID + `" type="groupchat" xmlns="jabber:client"><subject>Tides</subject></message>`)
		late := c.client("coral").join(2)
		began := time.Now()
		c.terminate(c.Machines...)
		if took := time.Since(began); took > 5*time.Second {
			t.Errorf("the stop took %v", took)
		}
		if len(c.Machines) == 1 { // of several nodes one may have cut a socket, to hand its session over
			c.want("status 332, status 332, status 332", host, early, late)
		}
		c.start()
		intruder := c.client("").join(0)
		c.want("moderator", intruder)
		intruder.lock("mine")
		early.join(1)
		c.want("participant, status 307", early, intruder)
		late.join(0)
		host.join(2)
		c.want("moderator, participant, participant, not-authorized, not-authorized, participant",
			host, early, late, intruder.join(1), c.client("mine").join(0), c.client("coral").join(1))
		if early.wasOwner || early.subject != "Tides" {
			t.Errorf("the first to return: was owner %t, subject %q", early.wasOwner, early.subject)
		}
	})
}

func TestRollingStop(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *cluster) {
		host := c.client("").join(0)
		host.lock("coral")
		guest := c.client("coral").join(0)
		host.set(guest, "affiliation", "owner")
		guest.leave()
		guest.password = ""
		guest.join(0)
		other := c.client("coral").join(1)
		c.terminate(c.Machines[0])
		c.terminate(c.Machines[1])
		for _, cl := range []*client{host, guest, other} {
			cl.resume(2)
		}
		c.want("moderator, moderator, participant", host, guest, other)
		host.lock("sand")
		c.terminate(c.Machines[2])
		c.want("status 332, status 332, status 332", host, guest, other)
		c.start()
		c.want("participant, moderator, moderator, not-authorized", other.join(0), guest.join(1), host.join(0), c.client("coral").join(2))
	})
}

func TestHostTakesAnOpenRoomBack(t *testing.T) {
	tier.Sim(t)
	eachSize(t, func(t *testing.T, c *cluster) {
		host, guest := c.client("").join(0), c.client("").join(1)
		c.restart()
		first, friend := c.client("").join(0), c.client("").join(1)
		first.set(friend, "affiliation", "owner")
		c.want("participant, participant, participant", guest.join(2), first, friend)
		c.want("moderator, participant, participant, participant", host.join(1), guest, first, friend)
		time.Sleep(35 * time.Second)
		c.want("moderator, participant, participant, participant", host, guest, first, friend)
	})
}

func TestRoomGetsAModeratorWhenTheHostStaysAway(t *testing.T) {
	inCluster(t, 1, func(t *testing.T, c *cluster) {
		c.client("").join(0)
		guest := c.client("").join(0)
		c.restart()
		first := c.client("").join(0)
		guest.join(0)
		time.Sleep(30 * time.Second)
		c.want("moderator, participant", guest, first)
	})
}

// stale returns a host, and copies of tickets from before it demoted, kicked and banned somebody and changed the password.
func stale(c *cluster) (host, demoted, kicked, banned *client) {
	host = c.client("").join(0)
	host.lock("old")
	all := []*client{c.client("old").join(1), c.client("old").join(2), c.client("old").join(0)}
	host.set(all[0], "affiliation", "owner")
	host.set(all[1], "role", "moderator")
	demoted, kicked, banned = all[0].copy(), all[1].copy(), all[2].copy()
	host.set(all[0], "affiliation", "none")
	host.set(all[1], "role", "none")
	host.set(all[2], "affiliation", "outcast")
	all[0].leave()
	return host, demoted, kicked, banned
}

func TestOldTicketsInALiveRoom(t *testing.T) {
	inCluster(t, 1, func(_ *testing.T, c *cluster) {
		host, demoted, kicked, banned := stale(c)
		again := demoted.copy()
		c.want("moderator, participant, forbidden, forbidden", host, demoted.join(2), kicked.join(0), banned.join(1))
		host.lock("new")
		c.want("not-authorized", again.join(1))
	})
}

func TestOldTicketsAfterTheNewest(t *testing.T) {
	inCluster(t, 1, func(_ *testing.T, c *cluster) {
		host, demoted, kicked, banned := stale(c)
		host.lock("")
		c.restart()
		c.want("moderator, participant, forbidden, forbidden, participant", host.join(0), demoted.join(1), kicked.join(2), banned.join(1), c.client("").join(2))
	})
}

func TestOldTicketsBeforeTheNewest(t *testing.T) {
	tier.Sim(t)
	inCluster(t, 3, func(_ *testing.T, c *cluster) {
		host, demoted, kicked, banned := stale(c)
		c.restart()
		c.want("moderator, moderator, participant", demoted.join(1), kicked.join(2), banned.join(1))
		friend := c.client("old").join(0)
		demoted.set(friend, "affiliation", "owner")
		demoted.lock("mine")
		stranger := c.client("mine").join(2)
		host.join(0)
		// The last password that the others were told is void, so they are asked again.
		c.want("moderator, status 307, status 307, status 301, status 307, status 307", host, demoted, kicked, banned, friend, stranger)
		demoted.password, friend.password = "old", "old"
		c.want("participant, participant, forbidden, not-authorized", demoted.join(0), friend.join(1), kicked.join(2), stranger.join(0))
	})
}

func TestChangesAfterTheRestartHold(t *testing.T) {
	inCluster(t, 1, func(_ *testing.T, c *cluster) {
		host, guest := c.client("").join(0), c.client("").join(1)
		host.lock("coral")
		c.restart()
		host.join(1).lock("")
		c.want("moderator, participant, participant", host, guest.join(2), c.client("").join(0))
	})
}

func TestMembersOnly(t *testing.T) {
	inCluster(t, 1, func(t *testing.T, c *cluster) {
		host, member := c.client("").join(0), c.client("").join(0)
		host.configure("membersonly", "1")
		for range 2 {
			c.restart()
			intruder := c.client("").join(0)
			c.want("participant, moderator, status 307, registration-required", member.join(0), host.join(0), intruder, c.client("").join(0))
		}
	})
}

// TestNodesThatFindEachOtherLate: each founds the room by itself, from another ticket or from none.
func TestNodesThatFindEachOtherLate(t *testing.T) {
	tier.Sim(t)
	inCluster(t, 3, func(t *testing.T, c *cluster) {
		host, guest := c.client("").join(0), c.client("").join(1)
		host.lock("coral")
		host.set(guest, "affiliation", "owner")
		old := guest.copy()
		host.set(guest, "affiliation", "none")
		c.kill(c.Machines...)
		for i, m := range c.Machines {
			c.Network.Partition([]simnet.Site{m.Host}, []simnet.Site{c.Machines[(i+1)%3].Host})
		}
		c.start()
		host.join(0)
		old.join(1)
		intruder := c.client("").join(2)
		intruder.lock("mine")
		c.Network.Heal()
		time.Sleep(20 * time.Second)
		c.want("moderator, participant, status 307, not-authorized, participant", host, old, intruder, c.client("mine").join(2), c.client("coral").join(2))
	})
}

func TestModeratorsReload(t *testing.T) {
	inCluster(t, 3, func(_ *testing.T, c *cluster) {
		host, guest, helper := c.client("").join(0), c.client("").join(1), c.client("").join(2)
		host.lock("coral")
		host.leave()
		c.want("moderator", guest)
		c.want("moderator, participant", host.join(1), guest)
		host.set(helper, "role", "moderator")
		for i := range 2 {
			host.leave()
			helper.leave()
			c.want("moderator, moderator, participant", helper.join(i), host.join(i+1), guest)
		}
		host.set(helper, "role", "participant")
		helper.leave()
		c.want("moderator, participant", host, helper.join(0))
	})
}

func TestTicketsDoNotTouchALaterMeeting(t *testing.T) {
	tier.Sim(t)
	for name, test := range map[string]struct {
		nodes   int
		between func(c *cluster, host, newcomer *client)
	}{
		"ended in order":                  {1, func(_ *cluster, host, _ *client) { host.leave() }},
		"ended in order, at another node": {3, func(_ *cluster, host, _ *client) { host.leave() }},
		"ended after the restart": {1, func(c *cluster, host, _ *client) {
			c.restart()
			host.join(0).leave()
		}},
		"long after the start": {1, func(c *cluster, _, _ *client) {
			c.restart()
			time.Sleep(room.RestoreWindow)
		}},
		"expired": {1, func(c *cluster, _, _ *client) {
			c.kill(c.Machines...)
			time.Sleep(ticket.Lifetime)
			c.start()
		}},
		"a later meeting was interrupted": {1, func(c *cluster, host, newcomer *client) {
			host.leave()
			newcomer.join(0)
			c.restart()
		}},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, test.nodes, func(_ *testing.T, c *cluster) {
				host, newcomer := c.client("").join(0), c.client("")
				host.lock("coral")
				old := host.copy()
				test.between(c, host, newcomer)
				c.want("moderator, participant, participant", newcomer.join(1), old.join(2), c.client("").join(1))
			})
		})
	}
}

func TestLaterMeetingReplacesAnEarlierOne(t *testing.T) {
	inCluster(t, 1, func(_ *testing.T, c *cluster) {
		earlier := c.client("").join(0)
		earlier.lock("coral")
		earlier.leave()
		host := c.client("").join(1)
		c.restart()
		c.want("participant, moderator", earlier.join(0), host.join(1))
		c.want("moderator, participant, participant", host, earlier.copy().join(0), c.client("").join(2))
	})
}

func TestTicketsAreRenewed(t *testing.T) {
	tier.Sim(t)
	inCluster(t, 1, func(_ *testing.T, c *cluster) {
		host := c.client("").join(0)
		host.lock("coral")
		for range 1 + ticket.Lifetime/(20*time.Second) {
			time.Sleep(20 * time.Second)
			host.Send(`<r xmlns="urn:xmpp:sm:3"/>`)
		}
		c.restart()
		c.want("moderator, not-authorized", host.join(0), c.client("").join(0))
	})
}

func TestStockClientLocksWithItsPassword(t *testing.T) {
	inCluster(t, 1, func(t *testing.T, c *cluster) {
		stock := c.client("coral")
		stock.stock = true
		c.want("moderator, not-authorized, participant", stock.join(0), c.client("").join(0), c.client("coral").join(0))
		if stock.ticket != "" {
			t.Error("a client that asked for no ticket got one")
		}
		c.restart()
		time.Sleep(room.RestoreWindow)
		c.want("moderator, participant", stock.join(0), c.client("").join(0))
	})
}

func TestEverybodyReturnsAtOnce(t *testing.T) {
	tier.Sim(t)
	inCluster(t, 3, func(t *testing.T, c *cluster) {
		all := []*client{c.client("").join(0), c.client("").join(1), c.client("").join(2), c.client("").join(0)}
		all[0].lock("coral")
		c.restart()
		all = append(all, c.client(""))
		var returning sync.WaitGroup
		for i, cl := range all {
			returning.Go(func() { cl.join(i) })
		}
		returning.Wait()
		time.Sleep(time.Second)
		c.want("moderator, participant, participant, participant", all[:4]...)
		if all[4].inside() {
			t.Error("somebody without the password stays")
		}
	})
}

func TestTwoRestarts(t *testing.T) {
	tier.Sim(t)
	for name, between := range map[string]func(c *cluster, host, guest *client){
		"nobody returned":    func(*cluster, *client, *client) {},
		"the host returned":  func(_ *cluster, host, _ *client) { host.join(0) },
		"the guest returned": func(_ *cluster, _, guest *client) { guest.join(0) },
	} {
		for _, hostFirst := range []bool{true, false} {
			t.Run(fmt.Sprint(name, ", host first: ", hostFirst), func(t *testing.T) {
				inCluster(t, 1, func(t *testing.T, c *cluster) {
					time.Sleep(room.RestoreWindow)
					host, guest := c.client("").join(0), c.client("").join(0)
					host.lock("coral")
					c.terminate(c.Machines...)
					c.start()
					intruder := c.client("").join(0)
					between(c, host, guest)
					c.terminate(c.Machines...)
					c.start()
					intruder.join(0)
					if hostFirst {
						host.join(0)
						guest.join(0)
					} else {
						guest.join(0)
						host.join(0)
					}
					c.want("moderator, participant, not-authorized", host, guest, c.client("").join(0))
					if intruder.inside() || guest.wasOwner {
						t.Errorf("the intruder is %s, the guest was owner: %t", intruder.state, guest.wasOwner)
					}
				})
			})
		}
	}
}

func TestRestartOfAnOldMeeting(t *testing.T) {
	tier.Sim(t)
	inCluster(t, 1, func(_ *testing.T, c *cluster) {
		host, guest := c.client("").join(0), c.client("").join(0)
		host.lock("coral")
		c.restart()
		c.wait(ticket.Lifetime+room.RestoreWindow, guest.join(0), host.join(0))
		c.restart()
		intruder := c.client("").join(0)
		c.want("participant, moderator, status 307", guest.join(0), host.join(0), intruder)
	})
}

func TestRoomOfATenant(t *testing.T) {
	inCluster(t, 1, func(_ *testing.T, c *cluster) {
		c.room = "reef@conference.school.localhost"
		host, guest := c.client("").join(0), c.client("").join(0)
		host.lock("coral")
		elsewhere := host.copy()
		c.terminate(c.Machines...)
		c.start()
		c.want("participant, moderator, not-authorized", guest.join(0), host.join(0), c.client("").join(0))
		c.room = roomJID
		c.want("moderator, participant", elsewhere.join(0), c.client("").join(0))
	})
}

func TestPasswordChangesJustBeforeTheRestart(t *testing.T) {
	for password, want := range map[string]string{"sand": "not-authorized", "": "participant"} {
		inCluster(t, 1, func(_ *testing.T, c *cluster) {
			host := c.client("").join(0)
			host.lock("coral")
			guest := c.client("coral").join(0)
			host.lock(password)
			c.restart()
			c.want("participant, moderator, participant, "+want, guest.join(0), host.join(0), c.client(password).join(0), c.client("coral").join(0))
		})
	}
}

func TestModeratorReloadsAfterAHandOver(t *testing.T) {
	inCluster(t, 3, func(_ *testing.T, c *cluster) {
		host, guest := c.client("").join(0), c.client("").join(1)
		host.lock("coral")
		c.terminate(c.Machines[0])
		host.resume(2)
		host.leave()
		host.knock(1)
		time.Sleep(40 * time.Millisecond)
		host.join(2) // the occupancy between stays until its session is over
		c.want("moderator, participant", host, guest)
		c.wait(80*time.Second, host, guest)
		c.want("moderator, participant", host, guest)
	})
}

// TestDuplicatedTab: the role belongs to the seat, and so to both tabs.
func TestDuplicatedTab(t *testing.T) {
	inCluster(t, 3, func(_ *testing.T, c *cluster) {
		host, guest := c.client("").join(0), c.client("").join(1)
		host.lock("coral")
		second := host.copy().join(2)
		c.want("moderator, moderator, participant", host, second, guest)
		second.leave()
		c.want("moderator, participant", host, guest)
		c.want("moderator, participant, participant", host, guest, guest.copy().join(0))
	})
}
