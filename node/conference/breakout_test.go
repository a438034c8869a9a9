package conference

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// leaveForBreakoutRoom adds a breakout room and returns its JID. The client is then between the rooms.
func (c *client) leaveForBreakoutRoom() string {
	c.send(`<message to="breakout.example.org" xmlns="jabber:client"><breakout_rooms type="features/breakout-rooms/add"/></message>`)
	c.leaveMainRoom()
	var ids []string
	c.onLoop(func(c *Conference, _ time.Time, _ *participant) {
		ids = room.Field[string]{Key: "breakout/"}.Subjects(c.Replica.Values())
	})
	return testNames.Breakout(testRoom, ids[0])
}

func (c *client) leaveMainRoom() {
	c.send(`<presence to="` + testRoom + `/` + string(c.id) + `" type="unavailable" xmlns="jabber:client"><status>switch_room</status></presence>`)
}

// withVisitor runs a test on three nodes, each with a participant. That of the first is in a breakout room.
func withVisitor(t *testing.T, test func(t *testing.T, c *cluster, visitor *client, jid string)) {
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		visitor := c.at(0)
		c.at(1)
		c.at(2)
		wait(3 * time.Second)
		jid := visitor.leaveForBreakoutRoom()
		visitor.sendJoin(testNames.Public(jid), "", "")
		wait(time.Second)
		test(t, c, visitor, jid)
	})
}

// wantServed checks that only one node serves a visitor, in one epoch that both its rooms have published.
func (c *cluster) wantServed(visitor *client, jid string, at int, epoch room.Epoch) {
	c.t.Helper()
	wait(time.Second)
	for i, n := range c.nodes {
		if rooms := n.rooms.RoomsOf(visitor.jid); slices.Equal(rooms, []string{jid}) != (i == at) || len(rooms) > 0 && i != at {
			c.t.Errorf("node %d serves it in %q", i, rooms)
		}
	}
	for _, name := range []string{testRoom, jid} {
		if err := c.nodes[at].rooms.call(c.t.Context(), name, func(in *Conference, _ time.Time) error {
			if m, _ := in.Replica.Occupant(visitor.id); m.Epoch != epoch || m.Node != in.Self {
				return fmt.Errorf("epoch %d at %s, want %d", m.Epoch, m.Node, epoch)
			}
			return nil
		}); err != nil {
			c.t.Errorf("%s: %v", name, err)
		}
	}
}

func TestVisitorHasOneEpoch(t *testing.T) {
	withVisitor(t, func(t *testing.T, c *cluster, visitor *client, jid string) {
		c.wantServed(visitor, jid, 0, 1)
		c.nodes[0].router.Resumed(visitor)
		c.wantServed(visitor, jid, 0, 3)
		record := c.nodes[0].records()[visitor.jid]

		out, err := c.nodes[0].rooms.HandOver(t.Context(), jid, visitor.id, c.nodes[1].mesh.Name())
		if err != nil {
			t.Fatal(err)
		}
		visitor.rig = c.nodes[1].rig
		if err := c.nodes[1].rooms.Adopt(t.Context(), jid, []Arrival{{Participant: out.Participant, Session: visitor, From: c.nodes[0].mesh.Name()}}); err != nil {
			t.Fatal(err)
		}
		c.nodes[1].router.Resumed(visitor)
		c.wantServed(visitor, jid, 1, 4)

		visitor.send(`<presence to="` + testNames.Public(jid) + `/` + string(visitor.id) + `" type="unavailable" xmlns="jabber:client"/>`)
		visitor.join()
		wait(time.Second)
		if c.nodes[2].rooms.Adopt(t.Context(), jid, []Arrival{{Participant: record, Session: visitor, AfterCrash: true}}) == nil {
			t.Error("a record from before the move is adopted, although the main room knows better")
		}
	})
}

func TestVisitorIsLostInBothRooms(t *testing.T) {
	withVisitor(t, func(t *testing.T, c *cluster, visitor *client, jid string) {
		record := c.nodes[0].records()[visitor.jid]
		visitor.rig = c.nodes[1].rig
		if err := c.nodes[1].rooms.Adopt(t.Context(), jid, []Arrival{{Participant: record, Session: visitor, AfterCrash: true}}); err != nil {
			t.Fatal(err)
		}
		c.wantServed(visitor, jid, 1, 2)
	})
}

// No arrival will follow in the breakout room, so its other visitors must not wait for one.
func TestVisitorWhoResumesInTheMainRoomLeavesItsBreakoutRoom(t *testing.T) {
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		visitor, other := c.at(0), c.at(2)
		c.at(1)
		wait(3 * time.Second)
		records := c.nodes[0].records()
		jid := testNames.Public(visitor.leaveForBreakoutRoom())
		wait(time.Second)
		other.leaveMainRoom()
		visitor.sendJoin(jid, "", "")
		other.sendJoin(jid, "", "")
		wait(time.Second)

		c.nodes[1].revive(visitor, records)
		wait(time.Second)
		if n := other.count(func(st *stanza.Element) bool {
			return st.Attr("from") == jid+"/"+string(visitor.id) && st.Attr("type") == "unavailable"
		}); n != 1 {
			t.Errorf("the other visitor saw it leave %d times, want once", n)
		}
	})
}

func TestPanicInABreakoutRoomEndsItsMeeting(t *testing.T) {
	withVisitor(t, func(t *testing.T, c *cluster, visitor *client, jid string) {
		r := c.nodes[0]
		stayed, outsider := c.at(0), r.client()
		outsider.otherRoom = otherRoom
		outsider.join()
		wait(time.Second)
		_ = r.rooms.post(jid, false, func(*Conference, time.Time) { inject() })
		wait(time.Second)
		r.expectPanics(1)
		if got := r.rooms.Counts(); !visitor.isAborted() || !stayed.isAborted() || outsider.isAborted() || got != (Counts{1, 1}) {
			t.Errorf("aborted: the visitor %t, the main room %t, another meeting %t; %+v remain", visitor.isAborted(), stayed.isAborted(), outsider.isAborted(), got)
		}
	})
}

func TestPlaceIsKeptForFifteenSecondsBetweenRooms(t *testing.T) {
	for away, want := range map[time.Duration]string{15*time.Second - time.Millisecond: "participant", 15 * time.Second: "moderator"} {
		inCluster(t, 1, 1, func(t *testing.T, c *cluster) {
			host, other := c.at(0), c.at(0)
			host.leaveForBreakoutRoom()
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
		mover.leaveForBreakoutRoom()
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
		to.mustAdopt(Arrival{Participant: released.Participant, Session: mover})
		to.router.Resumed(mover)
		mover.join()
		wait(transitTimeout)
		if !witness.sees(mover) {
			t.Error("the transit of the failed adoption has removed the participant")
		}
	})
}
