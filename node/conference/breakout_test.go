package conference

import (
	"errors"
	"testing"
	"time"
)

func TestPlaceIsKeptForFifteenSecondsBetweenRooms(t *testing.T) {
	for away, want := range map[time.Duration]string{15*time.Second - time.Millisecond: "participant", 15 * time.Second: "moderator"} {
		inCluster(t, 1, 1, func(t *testing.T, c *cluster) {
			host, other := c.at(0), c.at(0)
			host.send(`<message to="breakout.example.org" xmlns="jabber:client"><breakout_rooms type="features/breakout-rooms/add"/></message>`)
			host.send(`<presence to="` + testRoom + `/` + string(host.id) + `" type="unavailable" xmlns="jabber:client"><status>switch_room</status></presence>`)
			wait(away)
			if got := other.role(other); got != want {
				t.Errorf("after %v the other one is a %s, want %s", away, got, want)
			}
			if host.join(); other.role(host) != "moderator" || other.role(other) != "participant" {
				t.Errorf("after %v the host returns as a %s, beside a %s", away, other.role(host), other.role(other))
			}
		})
	}
}

func TestFailedAdoptionLeavesNoTransitBehind(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		mover, witness, to := c.at(0), c.at(1), c.nodes[1]
		wait(3 * time.Second)
		mover.send(`<message to="breakout.example.org" xmlns="jabber:client"><breakout_rooms type="features/breakout-rooms/add"/></message>`)
		mover.send(`<presence to="` + testRoom + `/` + string(mover.id) + `" type="unavailable" xmlns="jabber:client"><status>switch_room</status></presence>`)
		wait(time.Second)
		released, err := c.nodes[0].rooms.HandOver(t.Context(), testRoom, mover.id, to.mesh.Name())
		if err != nil {
			t.Fatal(err)
		}
		mover.rig = to.rig
		broken := func(TransportReceiver) (Transport, error) { return nil, errors.New("no transport") }
		if to.rooms.Adopt(t.Context(), testRoom, []Arrival{{Participant: released.Participant, Session: mover, Open: broken}}) == nil {
			t.Fatal("it is adopted without its transport")
		}
		if err := to.rooms.Adopt(t.Context(), testRoom, []Arrival{{Participant: released.Participant, Session: mover}}); err != nil {
			t.Fatal(err)
		}
		to.router.Resumed(mover)
		mover.join()
		wait(transitTimeout)
		if !witness.sees(mover) {
			t.Error("the transit of the failed adoption has removed the participant")
		}
	})
}
