package tickets

import (
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/tools/tier"
)

func TestHostReloadsAsTheLastGuestLeaves(t *testing.T) {
	tier.Sim(t)
	inCluster(t, 3, func(t *testing.T, c *cluster) {
		time.Sleep(room.RestoreWindow)
		host, guest := c.client("").join(0), c.client("").join(1)
		key := host.newStreamKey()
		var leaving sync.WaitGroup
		leaving.Go(host.leave)
		leaving.Go(guest.leave)
		leaving.Wait()
		if host = host.copy().join(0); host.lastStreamKey() != key {
			t.Error("a reload has voided the key")
		}
	})
}

func TestRemovedGuestReturnsDuringAReload(t *testing.T) {
	inCluster(t, 1, func(_ *testing.T, c *cluster) {
		host := c.client("").join(0)
		host.lock("old")
		guest := c.client("old").join(0)
		kept := guest.copy()
		host.set(guest, "affiliation", "outcast")
		host.lock("new")
		host.leave()
		kept.join(0)
		c.want("moderator, status 301, not-authorized", host.join(0), kept, c.client("old").join(0))
	})
}

func TestLoneHostReloadsDuringAPartition(t *testing.T) {
	tier.Sim(t)
	inCluster(t, 3, func(t *testing.T, c *cluster) {
		time.Sleep(room.RestoreWindow)
		c.cutOff(5 * time.Second)
		host := c.client("").join(2)
		time.Sleep(5 * time.Second)
		host.lock("coral")
		stranger := c.client("").join(0)
		stranger.lock("mine")
		host.leave()
		host.join(2)
		time.Sleep(5 * time.Second)
		c.Network.Heal()
		time.Sleep(20 * time.Second)
		c.want("moderator, status 307", host, stranger)
	})
}

func TestHostReloadsWhileItsGuestsAreCutOff(t *testing.T) {
	tier.Sim(t)
	for _, cut := range []time.Duration{80 * time.Second, 120 * time.Second} {
		t.Run(cut.String(), func(t *testing.T) {
			inCluster(t, 3, func(t *testing.T, c *cluster) {
				time.Sleep(room.RestoreWindow)
				host, guest := c.client("").join(0), c.client("").join(2)
				old := host.newStreamKey()
				c.cutOff(0)
				c.wait(cut, host, guest)
				key := host.newStreamKey()
				host.lock("coral")
				host.leave()
				host = host.copy().join(0)
				c.Network.Heal()
				c.wait(40*time.Second, host, guest)
				if host.lastStreamKey() != key {
					t.Errorf("the key is %q, want %q, which has replaced %q", host.lastStreamKey(), key, old)
				}
				c.want("moderator, participant, not-authorized", host, guest, c.client("").join(1))
			})
		})
	}
}
