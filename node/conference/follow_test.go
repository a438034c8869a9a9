package conference

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/session"
)

// takeOver adopts a client with its media as a standby does, while its stream stays suspended. It returns how long that took.
func (n *clusterNode) takeOver(c *client, records map[string]*session.Participant) time.Duration {
	c.rig = n.rig
	began := time.Now()
	n.mustAdopt(Arrival{Participant: records[c.jid], Session: c, AfterCrash: true, Open: n.openWarm})
	n.rooms.StandBy(testRoom, c.id, false)
	return time.Since(began)
}

func (n *clusterNode) openWarm(to TransportReceiver) (Transport, error) {
	transport, err := n.openAdopted(to)
	transport.(*fakeTransport).isWarm = true
	return transport, err
}

func (c *client) joinWithPassword(password string) {
	c.send(`<presence to="` + testRoom + `/` + string(c.id) + `" xmlns="jabber:client"><x xmlns="http://jabber.org/protocol/muc"><password>` +
		password + `</password></x></presence>`)
	wait(2 * time.Second)
}

func TestStandbyOpensTheRoomAtOnce(t *testing.T) {
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		a, b := c.at(0), c.at(0)
		a.chat("before")
		standby := c.nodes[1]
		standby.rooms.StandBy(testRoom, a.id, true)
		wait(2 * time.Minute)
		late := c.at(2) // the directory does not tell the standby of this holder
		a.lock("secret")
		late.chat("fetched")
		wait(3 * time.Second)
		records := c.nodes[0].records()
		b.chat("last")
		wait(100 * time.Millisecond)
		c.kill(c.nodes[0])
		c.net.Partition(sites(c.nodes[1:2]), sites(c.nodes[2:]))

		if took := standby.takeOver(a, records); took != 0 {
			t.Errorf("the adoption took %v", took)
		}
		standby.router.Resumed(a)
		stranger, guest := standby.client(), standby.client()
		stranger.join()
		guest.joinWithPassword("secret")
		if stranger.sees(stranger) || !guest.sees(a) || !guest.sees(b) || !guest.sees(late) || guest.role(a) != "moderator" {
			t.Errorf("joined without the password: %v; seen: %v %v %v; the owner is %q",
				stranger.sees(stranger), guest.sees(a), guest.sees(b), guest.sees(late), guest.role(a))
		}
		for _, text := range []string{"before", "fetched", "last"} {
			if n := guest.chats(text); n != 1 {
				t.Errorf("the history has %q %d times", text, n)
			}
		}
	})
}

func TestStandbyIsNoHolder(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		holder, standby := c.nodes[0], c.nodes[1]
		standby.rooms.cfg.MaxRooms = 1
		a := c.at(0)
		standby.rooms.StandBy(testRoom, a.id, true)
		wait(time.Second)
		other := standby.client()
		other.otherRoom = "other@conference.example.org"
		other.join()
		wait(time.Second)
		if !other.sees(other) || standby.rooms.Counts().Rooms != 1 {
			t.Errorf("the standby admits to another room: %v, and counts %v", other.sees(other), standby.rooms.Counts())
		}
		c.net.Partition(sites(c.nodes[:1]), sites(c.nodes[1:]))
		wait(5 * time.Minute)
		a.lock("secret")
		c.net.Heal()
		wait(45 * time.Second)
		if r := holder.rooms.Reports(t.Context())[0]; len(r.Nodes) != 1 || r.Sequencer != r.Nodes[0] || a.unavailable(a) != 0 {
			t.Errorf("after a partition: %+v", r)
		}

		records := holder.records()
		c.kill(holder)
		standby.rooms.mu.Lock()
		standby.rooms.cfg.MaxRooms = 2
		standby.rooms.mu.Unlock()
		if took := standby.takeOver(a, records); took != 0 {
			t.Errorf("the adoption took %v", took)
		}
		stranger := c.at(1)
		if stranger.sees(stranger) {
			t.Error("the standby has missed the password")
		}
	})
}

func TestStandbyFollowsWhenItsLastParticipantHasLeft(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		a, b, standby := c.at(0), c.at(1), c.nodes[1]
		standby.rooms.StandBy(testRoom, a.id, true)
		standby.router.Closed(b, true)
		wait(2 * time.Second)
		records := c.nodes[0].records()
		c.kill(c.nodes[0])
		if n := standby.rooms.Counts().Rooms; n != 0 {
			t.Errorf("%d rooms are open", n)
		}
		if took := standby.takeOver(a, records); took != 0 {
			t.Errorf("the adoption took %v", took)
		}
	})
}

func TestStandbyDoesNotKeepAMeeting(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		a, standby := c.at(0), c.nodes[1]
		standby.rooms.StandBy(testRoom, a.id, true)
		a.lock("secret")
		c.net.Partition(sites(c.nodes[:1]), sites(c.nodes[1:]))
		wait(time.Second)
		c.nodes[0].router.Closed(a, true)
		wait(time.Second)
		next := c.at(0)
		wait(5 * time.Second)
		c.net.Heal()
		wait(10 * time.Second)
		records := c.nodes[0].records()
		c.kill(c.nodes[0])
		if took := standby.takeOver(next, records); took != 0 {
			t.Errorf("the adoption took %v", took)
		}
		if guest := c.at(1); !guest.sees(next) || guest.sees(a) {
			t.Errorf("a guest sees the new meeting: %v, and the old one: %v", guest.sees(next), guest.sees(a))
		}
		standby.rooms.StandBy(testRoom, a.id, false)
		if n := len(standby.rooms.standbySessions) + len(standby.rooms.shadows); n != 0 {
			t.Errorf("%d entries are left", n)
		}
	})
}

func TestStandbyDropsARoomThatIsBoundElsewhere(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		a, standby := c.at(0), c.nodes[1]
		standby.rooms.StandBy(testRoom, a.id, true)
		wait(time.Second)
		if err := standby.mesh.SetBindings(nil, bindToEU("test")); err != nil {
			t.Fatal(err)
		}
		standby.rooms.EnforceBindings()
		standby.rooms.StandBy(testRoom, a.id, true)
		if len(standby.rooms.shadows) != 0 {
			t.Error("the standby keeps its copy")
		}
	})
}
