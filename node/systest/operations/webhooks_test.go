package operations

import (
	"context"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/tier"
)

const (
	// closeTime is how long after the last departure a room is reported as closed.
	closeTime = 5 * time.Second
	// lossTime is how long after a node's death its participants are reported as lost, and their rooms as closed.
	lossTime = 95 * time.Second
)

func TestMeetingOverTwoNodes(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		if _, err := w.tryJoin(w.c, "board", ""); err == nil {
			t.Fatal("joined outside the room's region")
		}
		for range 2 { // the second meeting has ids of its own
			ann, bob := w.join(w.a, "demo"), w.join(w.b, "demo")
			w.receiver.want(opened, joined(ann), joined(bob))
			var leaving sync.WaitGroup
			leaving.Go(ann.Leave)
			leaving.Go(bob.Leave)
			leaving.Wait()
			time.Sleep(closeTime)
			w.receiver.want(left(ann, "left"), left(bob, "left"), closed)
		}
		time.Sleep(lossTime)
		w.receiver.want()
		if repeats := w.receiver.wantAllEnded(); len(repeats) != 1 || repeats[closed] != 2 {
			t.Errorf("repeats %v, want one room.closed for each meeting", repeats)
		}
	})
}

func TestRoomStaysOpenWhileAnotherNodeServesIt(t *testing.T) {
	tier.Sim(t)
	inCluster(t, func(_ *testing.T, w *cluster) {
		ann, bob := w.join(w.a, "demo"), w.join(w.b, "demo")
		ann.Leave()
		time.Sleep(2 * lossTime)
		w.receiver.want(opened, joined(ann), joined(bob), left(ann, "left"))
	})
}

// Only the directory knows of the guest's node.
func TestGuestInTheLobbyAtAnotherNodeKeepsTheRoomOpen(t *testing.T) {
	inCluster(t, func(_ *testing.T, w *cluster) {
		ann := w.join(w.a, "demo")
		v := &visit{w: w, room: "demo"}
		guest := v.dial(w.c, "")
		knock := `<presence xmlns="jabber:client" to="demo@lobby.localhost/` + guest.nick + `">` + mucX + named("Bob")
		v.expect(guest.try(knock+`</presence>`, `"110"`), in)
		time.Sleep(5 * time.Second) // until the directory servers are no longer new
		ann.Leave()
		time.Sleep(closeTime)
		w.receiver.want(opened, joined(ann), left(ann, "left"))
		guest.hangUp()
		time.Sleep(closeTime)
		w.receiver.want(closed)
	}, "--lobby", "demo")
}

func TestEmptyConferenceIsNoEvent(t *testing.T) {
	inCluster(t, func(_ *testing.T, w *cluster) {
		ann := w.join(w.a, "demo")
		ann.Stream().Send(`<iq xmlns="jabber:client" type="get" id="1" to="other@conference.localhost"><query xmlns="http://jabber.org/protocol/disco#info"/></iq>`)
		ann.Stream().Send(`<presence xmlns="jabber:client" to="other@conference.localhost/focus"><x xmlns="http://jabber.org/protocol/muc"/></presence>`)
		time.Sleep(closeTime)
		w.receiver.want(opened, joined(ann))
	})
}

func TestReloadOfALoneParticipantIsANewMeeting(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		ann := w.join(w.a, "demo")
		ann.Leave()
		time.Sleep(closeTime)
		w.receiver.want(opened, joined(ann), left(ann, "left"), closed)
		ticket, _ := ann.last()
		again, err := w.tryJoin(w.a, "demo", ticket)
		if err != nil {
			t.Fatal(err)
		}
		w.receiver.want(opened, joined(again))
	})
}

func TestDrainAndFailoverAreNoEvents(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		ann := w.join(w.a, "demo")
		time.Sleep(2 * time.Second)
		if result := w.a.Node.Drain(t.Context()); result.Left != 0 {
			t.Fatalf("%+v", result)
		}
		w.a.Stop()
		resume := func(at *server) {
			if err := ann.Stream().Resume(t.Context(), at.WebSocket()); err != nil {
				t.Fatal(err)
			}
		}
		resume(w.b)
		time.Sleep(5 * time.Second)
		w.b.PowerOff()
		time.Sleep(5 * time.Second)
		ann.Stream().Cut()
		resume(w.c)
		time.Sleep(lossTime)
		w.receiver.want(opened, joined(ann))
		ann.Leave()
		time.Sleep(closeTime)
		w.receiver.want(left(ann, "left"), closed)
		if repeats := w.receiver.wantAllEnded(); repeats["participant.joined"] > 0 {
			t.Errorf("repeats %v", repeats)
		}
	})
}

// The lease has expired by then, but the directory has kept the room state.
func TestLateResumeContinuesTheMeeting(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		ann := w.join(w.a, "demo")
		time.Sleep(2 * time.Second)
		w.a.PowerOff()
		time.Sleep(45 * time.Second)
		ann.Stream().Cut()
		if err := ann.Stream().Resume(t.Context(), w.b.WebSocket()); err != nil {
			t.Fatal(err)
		}
		time.Sleep(lossTime)
		w.receiver.want(opened, joined(ann))
	})
}

func TestParticipantsOfADeadNodeLeave(t *testing.T) {
	tier.Sim(t)
	inCluster(t, func(_ *testing.T, w *cluster) {
		alone := w.join(w.a, "board")
		lost, stays := w.join(w.a, "stays"), w.join(w.b, "stays")
		last, leaves := w.join(w.a, "leaves"), w.join(w.c, "leaves")
		w.receiver.want(opened, opened, opened, joined(alone), joined(lost), joined(stays), joined(last), joined(leaves))
		w.a.PowerOff()
		leaves.Leave()
		time.Sleep(55 * time.Second) // they may still resume
		w.receiver.want(left(leaves, "left"))
		time.Sleep(9 * time.Second) // the others in the room need no witness
		w.receiver.want(left(lost, "lost"))
		time.Sleep(lossTime - 64*time.Second)
		w.receiver.want(left(alone, "lost"), left(last, "lost"), closed, closed)

		next := w.join(w.b, "board")
		next.Leave()
		stays.Leave()
		time.Sleep(closeTime)
		w.receiver.want(opened, joined(next), left(next, "left"), closed, left(stays, "left"), closed)
		w.receiver.wantAllEnded()
	})
}

func TestWitnessOfABoundRoomIsInItsRegion(t *testing.T) {
	inCluster(t, func(_ *testing.T, w *cluster) {
		ann, bob := w.join(w.a, "board"), w.join(w.b, "board")
		w.a.Host.Close()
		w.b.PowerOff()
		w.a.PowerOff()
		time.Sleep(lossTime)
		w.receiver.want(opened, joined(ann), joined(bob)) // the node in us has never heard of them
	})
}

func TestStoppingNodeReportsItsMeetings(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		ann := w.join(w.a, "demo")
		w.a.Stop()
		w.receiver.want(opened, joined(ann), left(ann, "lost"), closed)
	})
}

func TestDeadReceiverSlowsNobody(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		measure := func(f func()) time.Duration {
			began := time.Now()
			f()
			return time.Since(began)
		}
		var ann, bob *client
		control := measure(func() { ann = w.join(w.a, "one") })
		w.receiver.host.Stall()
		if took := measure(func() { bob = w.join(w.a, "two") }); took > control+50*time.Millisecond {
			t.Errorf("a join took %v, and %v with a live receiver", took, control)
		}
		w.join(w.b, "three").Leave()
		time.Sleep(16 * time.Second)
		w.wantAdmin(w.a, "GET /metrics", http.StatusOK, "atoll_webhooks_failures_total 1 ")
		stop := func(s *server) time.Duration { return measure(func() { _ = s.Node.Stop(context.Background()) }) }
		if took, control := stop(w.b), stop(w.c); took > control+100*time.Millisecond {
			t.Errorf("stopping took %v, and %v without events", took, control)
		}
		w.receiver.host.Wake()
		time.Sleep(time.Minute)
		w.wantAdmin(w.a, "GET /metrics", http.StatusOK, "atoll_webhooks_queued 0 ")
		w.receiver.wantAmong(joined(ann), joined(bob))
	})
}
