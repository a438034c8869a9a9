package tickets

import (
	"context"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// inOldCluster runs a test with a locked meeting at the first of three nodes, none of which has just started or keeps standby records.
func inOldCluster(t *testing.T, test func(t *testing.T, c *cluster, host, guest *client)) {
	inCluster(t, 3, func(t *testing.T, c *cluster) {
		time.Sleep(room.RestoreWindow)
		host, guest := c.client("").join(0), c.client("").join(0)
		host.lock("coral")
		time.Sleep(time.Second)
		test(t, c, host, guest)
	}, "--handover", "off")
}

func TestOnlyNodeOfAMeetingStops(t *testing.T) {
	tier.Sim(t)
	for name, stop := range map[string]func(c *cluster){
		"at once": func(c *cluster) { c.Machines[0].Stop() },
		"at the deadline of its drain": func(c *cluster) {
			ctx, cancel := context.WithCancel(context.Background())
			cancel()
			c.Machines[0].Node.Drain(ctx)
			c.Machines[0].Stop()
		},
	} {
		t.Run(name, func(t *testing.T) {
			inOldCluster(t, func(t *testing.T, c *cluster, host, guest *client) {
				stop(c)
				intruder := c.client("").join(1)
				c.want("participant, moderator, status 307, not-authorized", guest.join(2), host.join(1), intruder, c.client("").join(2))
				if guest.wasOwner {
					t.Error("the guest moderated until the host was back")
				}
				for _, cl := range []*client{guest, host} {
					if _, seen := intruder.roles[cl.nick()]; seen {
						t.Error("the intruder was sent the presence of somebody who returned")
					}
				}
			})
		})
	}
}

func TestOnlyNodeOfAMeetingDies(t *testing.T) {
	tier.Sim(t)
	t.Run("the directory has the header", func(t *testing.T) {
		inOldCluster(t, func(_ *testing.T, c *cluster, host, guest *client) {
			c.kill(c.Machines[0], c.Machines[1])
			time.Sleep(5 * time.Second) // the last node knows that it is alone
			c.want("not-authorized, participant, moderator", c.client("").join(2), guest.join(2), host.join(2))
		})
	})
	t.Run("the directory has forgotten it", func(t *testing.T) {
		inOldCluster(t, func(_ *testing.T, c *cluster, host, guest *client) {
			c.kill(c.Machines[0])
			time.Sleep(40 * time.Second)
			c.want("participant, not-authorized, moderator", guest.join(1), c.client("").join(2), host.join(2))
		})
	})
}

func TestLostNodeGivesOldTicketsNoLaterMeeting(t *testing.T) {
	inOldCluster(t, func(_ *testing.T, c *cluster, host, guest *client) {
		host.leave()
		c.Machines[0].Stop()
		kept := guest.copy()
		guest.join(1).leave()
		c.want("moderator, participant, participant, participant", c.client("").join(1), host.join(2), kept.join(1), c.client("").join(2))
	})
}

func TestTicketFromAfterAReloadRestores(t *testing.T) {
	inCluster(t, 2, func(_ *testing.T, c *cluster) {
		host := c.client("").join(1)
		host.lock("coral")
		host.leave()
		host.join(0)
		c.Machines[0].Stop()
		intruder := c.client("").join(1)
		c.want("moderator, status 307", host.join(1), intruder)
	}, "--handover", "off")
}

func TestOnlyParticipantReloads(t *testing.T) {
	inCluster(t, 1, func(_ *testing.T, c *cluster) {
		host := c.client("").join(0)
		host.lock("coral")
		for range 2 {
			host.leave()
			c.want("moderator, not-authorized", host.join(0), c.client("").join(0))
		}
	})
}

// TestSuccessorReloadsAlone: its ticket still names the moderator who has left, whom the room must not wait for.
func TestSuccessorReloadsAlone(t *testing.T) {
	inCluster(t, 1, func(_ *testing.T, c *cluster) {
		host, guest := c.client("").join(0), c.client("").join(0)
		host.leave()
		c.want("moderator", guest)
		guest.leave()
		c.want("moderator", guest.join(0))
		newcomer := c.client("").join(0)
		guest.leave()
		c.want("moderator", newcomer)
	})
}
