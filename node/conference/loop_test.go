package conference

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/mesh"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

var testNames = mapper.Mapper{Domain: "example.org"}

// breakoutMesh answers the lookup of a breakout room after 300 ms, and shows a test when one enters and leaves.
type breakoutMesh struct {
	noMesh
	entered, left func(*Conference)
}

func (m *breakoutMesh) Enter(name string, r mesh.Room) {
	if name == testRoom {
		r.Claimed(directory.Absent, nil)
		return
	}
	time.AfterFunc(300*time.Millisecond, func() { r.Claimed(directory.Absent, nil) })
	if m.entered != nil {
		m.entered(r.(meshRoom).c)
	}
}

func (m *breakoutMesh) Leave(name string, r mesh.Room) {
	if name != testRoom && m.left != nil {
		m.left(r.(meshRoom).c)
	}
}

func (m *breakoutMesh) run(t *testing.T, test func(*rig)) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, "node", m, &noMesh{})
		test(r)
		_ = r.rooms.Close(context.Background()) // a test injects a panic
	})
}

func TestVisitorIsDemotedWhileTwoJoinsWait(t *testing.T) {
	new(breakoutMesh).run(t, func(r *rig) {
		host, v := r.client(), r.client()
		setRole := func(role string) {
			host.send(`<iq to="` + testRoom + `" type="set" id="r" xmlns="jabber:client"><query xmlns="http://jabber.org/protocol/muc#admin">` +
				`<item nick="` + string(v.id) + `" role="` + role + `"/></query></iq>`)
			wait(10 * time.Millisecond)
		}
		host.join()
		v.join()
		setRole("moderator")
		jid := v.leaveForBreakoutRoom()
		v.sendJoin(testNames.Public(jid), "", "")
		v.sendJoin(testNames.Public(jid), "", "")
		setRole("participant")
		wait(time.Second)
		if shares, _ := r.rooms.Shares(r.t.Context(), []string{jid}); len(shares) != 1 || len(shares[0].Others) != 1 {
			r.t.Errorf("the breakout room has %+v, want one who does not moderate", shares)
		}
	})
}

// The loop of a breakout room is running already, so the mesh's first call is the last moment to prepare the room.
func TestBreakoutRoomHasItsTombstonesWhenItEntersTheMesh(t *testing.T) {
	var restored bool
	(&breakoutMesh{entered: func(c *Conference) { restored = c.Replica.Departed("deadbeef") }}).run(t, func(r *rig) {
		jid, gone := testNames.Breakout(testRoom, "0123abcd"), room.Tombstone{Endpoint: "deadbeef", Epoch: 300, Expires: time.Now().Add(time.Minute)}
		r.rooms.tombstones[r.rooms.id(jid)] = &tombstones{list: []room.Tombstone{gone}, expiry: time.NewTimer(time.Hour)}
		if err := r.rooms.Expect(jid, "00000001", nil, time.Now().Add(time.Second), func() {}); err != nil || !restored {
			r.t.Errorf("restored: %t, %v", restored, err)
		}
	})
}

func TestBreakoutRoomLeavesTheMeshAfterAPanicWhileItCloses(t *testing.T) {
	calls := 0
	(&breakoutMesh{left: func(*Conference) {
		if calls++; calls == 1 {
			inject()
		}
	}}).run(t, func(r *rig) {
		_ = r.rooms.Expect(testNames.Breakout(testRoom, "0123abcd"), "00000001", nil, time.Now().Add(time.Second), func() {})
		wait(5 * time.Second)
	})
	if calls != 2 {
		t.Errorf("%d attempts to leave, want 2", calls)
	}
}

func TestAdoptionEndsTheTransitOfAStaleCopy(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		host, other := r.client(), r.client()
		host.join()
		other.join()
		record := (&clusterNode{rig: r}).records()[host.jid]
		host.leaveForBreakoutRoom()
		r.mustAdopt(Arrival{Participant: record, Session: host, AfterCrash: true})
		r.router.Resumed(host)
		if wait(transitTimeout + time.Second); len(r.rooms.RoomsOf(host.jid)) != 1 {
			t.Error("the transit of the replaced copy has removed the live participant")
		}
	})
}

// slowMainMesh answers the lookup of the main room after 300 ms, and lists the rooms that were registered.
type slowMainMesh struct {
	noMesh
	held sync.Map
}

func (m *slowMainMesh) Enter(name string, r mesh.Room) {
	if name != testRoom {
		r.Claimed(directory.Absent, nil)
		return
	}
	time.AfterFunc(300*time.Millisecond, func() { r.Claimed(directory.Absent, nil) })
}

func (m *slowMainMesh) Hold(name string, _ uint64, _ []byte, _ bool) { m.held.Store(name, true) }

// The main room admits a breakout room's visitors, so it must know the meeting's state before one arrives.
func TestBreakoutRoomWaitsForItsMainRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		directory, ready := new(slowMainMesh), make(chan time.Time, 1)
		r, began := newRig(t, "node", directory, &noMesh{}), time.Now()
		if err := r.rooms.Expect(testNames.Breakout(testRoom, "0123abcd"), "00000001", nil, began.Add(5*time.Second), func() { ready <- time.Now() }); err != nil {
			t.Fatal(err)
		}
		if took := (<-ready).Sub(began); took != 300*time.Millisecond {
			t.Errorf("the breakout room is ready after %v, want the main room's 300 ms", took)
		}
		synctest.Wait()
		if _, ok := directory.held.Load(testRoom); !ok {
			t.Error("the main room is not registered, so no other node replicates to it")
		}
		if err := r.rooms.Close(t.Context()); err != nil {
			t.Error(err)
		}
	})
}
