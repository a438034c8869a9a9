package conference

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// TestCatchUpAfterHandOver: messages, joins and departures that happen while a participant is at no node are replayed
// once at its next node, whether or not that node holds the room.
func TestCatchUpAfterHandOver(t *testing.T) {
	inCluster(t, 31, 4, func(t *testing.T, c *cluster) {
		a, b, leaver := c.at(0), c.at(1), c.at(1)
		c.at(3)
		wait(3 * time.Second)
		for i, at := range []int{2, 3, 0, 1} {
			released, err := b.rig.rooms.Release(t.Context(), testRoom, []room.EndpointID{b.id})
			if err != nil {
				t.Fatal(err)
			}
			text := "meanwhile " + string(rune('k'+i))
			a.chat(text)
			joiner := c.at(0)
			if leaver != nil {
				leaver.send(`<presence type="unavailable" to="` + testRoom + `/` + string(leaver.id) + `" xmlns="jabber:client"/>`)
			}
			wait(time.Second)
			b.rig = c.nodes[at].rig
			b.rig.mustAdopt(Arrival{Participant: released[0].Participant, Session: b, Open: b.rig.openAdopted})
			a.chat("then " + text)
			b.rig.router.Resumed(b)
			wait(2 * time.Second)
			for _, want := range []string{text, "then " + text} {
				if n := b.chats(want); n != 1 {
					t.Errorf("at node %d: %q read %d times", at, want, n)
				}
			}
			if !b.sees(joiner) {
				t.Errorf("at node %d: the occupant who joined during the hand-over is missing", at)
			}
			if leaver != nil {
				if n := b.unavailable(leaver); n != 1 {
					t.Errorf("at node %d: %d unavailable presences of the occupant who left during the hand-over", at, n)
				}
				leaver = nil
			}
			if n := a.unavailable(b); n != 0 {
				t.Fatalf("at node %d: %d departures", at, n)
			}
		}
	})
}

// TestMissedLeaveSurvivesASecondMove: a dead node's participant resumes at a node that did not hold the room, and moves
// again while that node still waits for the dead node's shard.
func TestMissedLeaveSurvivesASecondMove(t *testing.T) {
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		c.at(0)
		leaver, b := c.at(0), c.at(1)
		wait(3 * time.Second)
		records := c.nodes[1].records()
		c.kill(c.nodes[1])
		leaver.leave()
		wait(3 * time.Second)
		c.nodes[2].revive(b, records)
		wait(time.Second)
		b.handOverTo(t, c.nodes[0].rig)
		wait(afterGracePeriod)
		if n := b.unavailable(leaver); n != 1 {
			t.Errorf("%d unavailable presences of the occupant who left, want 1", n)
		}
	})
}

func TestRoleChangesDuringAHandOver(t *testing.T) {
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		host, helper, mover := c.at(0), c.at(0), c.at(1)
		wait(3 * time.Second)
		released, err := mover.rig.rooms.Release(t.Context(), testRoom, []room.EndpointID{mover.id})
		if err != nil {
			t.Fatal(err)
		}
		host.send(`<iq id="grant" type="set" to="` + testRoom + `" xmlns="jabber:client"><query xmlns="http://jabber.org/protocol/muc#admin">` +
			`<item nick="` + string(helper.id) + `" role="moderator"/></query></iq>`)
		mover.rig = c.nodes[2].rig
		mover.rig.mustAdopt(Arrival{Participant: released[0].Participant, Session: mover})
		mover.rig.router.Resumed(mover)
		if wait(time.Second); mover.role(helper) != "moderator" {
			t.Errorf("the new moderator is shown as a %s", mover.role(helper))
		}
	})
}

// For a moment, the new node hears nothing from a holder that still seems reachable through a third node.
func TestHolderFallsSilentDuringAHandOver(t *testing.T) {
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		c.at(1)
		silent, mover := c.at(0), c.at(1)
		wait(3 * time.Second)
		c.net.Partition(sites(c.nodes[:1]), sites(c.nodes[1:]))
		mover.handOverTo(t, c.nodes[2].rig)
		wait(20 * time.Second)
		if n := mover.unavailable(silent); n != 0 {
			t.Errorf("%d unavailable presences of an occupant who may still resume", n)
		}
	})
}

// The second node has closed the room, so it knows neither the departure nor the shard of the dead node.
func TestKnownLeaveDoesNotWaitForShards(t *testing.T) {
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		c.at(2)
		leaver, b := c.at(0), c.at(1)
		wait(3 * time.Second)
		records := c.nodes[1].records()
		c.kill(c.nodes[1])
		leaver.leave()
		wait(150 * time.Millisecond)
		c.nodes[2].revive(b, records)
		b.handOverTo(t, c.nodes[0].rig)
		wait(3 * time.Second)
		if n := b.unavailable(leaver); n != 1 {
			t.Errorf("%d unavailable presences of the occupant who left, want 1", n)
		}
	})
}

// handOverTo hands a client over without its media.
func (c *client) handOverTo(t *testing.T, to *rig) {
	t.Helper()
	released, err := c.rig.rooms.Release(t.Context(), testRoom, []room.EndpointID{c.id})
	if err != nil {
		t.Fatal(err)
	}
	c.rig = to
	to.mustAdopt(Arrival{Participant: released[0].Participant, Session: c})
	to.router.Resumed(c)
}
