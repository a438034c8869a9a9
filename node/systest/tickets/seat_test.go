package tickets

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/conference/ticket"
	"github.com/atoll-mesh/atoll/tools/tier"
)

func TestOneBrowserIsOnePerson(t *testing.T) {
	tier.Sim(t)
	inCluster(t, 3, func(t *testing.T, c *cluster) {
		host, guest := c.client("").join(0), c.client("").join(1)
		host.lock("coral")
		host.configure("membersonly", "1")
		host.broadcast("create-keys")
		key := host.streamKey
		host.leave()
		c.want("moderator", guest)
		c.wait(2*ticket.Lifetime, guest)

		back := host.newTab().join(2)
		c.want("moderator, participant", back, guest)
		if back.person == "" || back.person != host.person {
			t.Errorf("the host was %q and is %q", host.person, back.person)
		}
		if key == "" || back.streamKey != key || guest.streamKey != "" {
			t.Errorf("the stream key was %q; the host has %q and the stand-in %q", key, back.streamKey, guest.streamKey)
		}

		// A seat is no password, and a kick ends its way past the lobby.
		tab := guest.newTab()
		c.want("not-authorized", tab.join(0))
		tab.password = "coral"
		c.want("participant", tab.join(0))
		if tab.person != guest.person {
			t.Errorf("two tabs are %q and %q", guest.person, tab.person)
		}
		back.set(guest, "role", "none")
		c.want("status 307, status 307", guest, tab)
		tab.ticket = ""
		c.want("registration-required", tab.join(1))
	})
}

func TestSeatEndsWithItsMeeting(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		host := c.client("").join(0)
		host.lock("coral")
		host.leave()
		time.Sleep(time.Second)

		next, former := c.client("").join(1), host.newTab().join(0)
		c.want("moderator, participant", next, former)
		if former.person == host.person {
			t.Error("two meetings can tell that it is the same browser")
		}
		forged := next.newTab()
		forged.seat = forged.seat[:len(forged.seat)-4] + "AAAA"
		c.want("participant", forged.join(0))
	})
}

func TestGuestWhoHasLeftKnocksAgain(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		host, early, enrolled := c.client("").join(0), c.client("").join(1), c.client("").join(1)
		early.leave()
		host.configure("membersonly", "1")
		enrolled.leave()
		for _, former := range []*client{early, enrolled} {
			guest := former.newTab().join(1)
			c.want("registration-required", guest)
			host.Send(`<message to="` + roomJID + `" xmlns="jabber:client"><x xmlns="` + nsMUC + `#user"><invite to="` + guest.Session().JID + `"/></x></message>`)
			time.Sleep(500 * time.Millisecond)
			guest.sendJoin()
			time.Sleep(time.Second)
			c.want("participant", guest)
			if guest.person != former.person {
				t.Errorf("the guest was %q and is %q", former.person, guest.person)
			}
			c.want("participant", guest.join(0)) // a reload
		}
	})
}
