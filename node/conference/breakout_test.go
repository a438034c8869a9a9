package conference

import (
	"testing"
	"time"
)

func TestPlaceIsKeptForFifteenSecondsBetweenRooms(t *testing.T) {
	for away, want := range map[time.Duration]string{15*time.Second - time.Millisecond: "moderator", 15 * time.Second: "participant"} {
		inCluster(t, 1, 1, func(t *testing.T, c *cluster) {
			host, other := c.at(0), c.at(0)
			host.send(`<message to="breakout.example.org" xmlns="jabber:client"><breakout_rooms type="features/breakout-rooms/add"/></message>`)
			host.send(`<presence to="` + testRoom + `/` + string(host.id) + `" type="unavailable" xmlns="jabber:client"><status>switch_room</status></presence>`)
			wait(away)
			host.join()
			if got := other.role(host); got != want {
				t.Errorf("after %v the host returns as %q, want %s", away, got, want)
			}
		})
	}
}
