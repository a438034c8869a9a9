package operations

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/tier"
)

func TestBreakoutRoomsBelongToTheirMeeting(t *testing.T) {
	tier.Sim(t)
	inCluster(t, func(t *testing.T, w *cluster) {
		host, bob, eve := w.join(w.a, "demo"), w.join(w.b, "demo"), w.join(w.b, "demo")
		for _, request := range []string{`add" subject="One`, "assign"} {
			host.Stream().Send(`<message xmlns="jabber:client" to="breakout.localhost"><breakout_rooms type="features/breakout-rooms/` + request + `"/></message>`)
			time.Sleep(2 * time.Second)
		}
		if !strings.Contains(bob.RoomJID(), "@breakout.") || !bob.InRoom() || !eve.InRoom() {
			t.Fatalf("in %s: %v", bob.RoomJID(), bob.InRoom())
		}
		if got := w.list(w.c).Rooms; len(got) != 1 || len(got[0].Participants) != 3 {
			t.Errorf("rooms: %+v", got)
		}
		w.b.Node.Drain(t.Context())
		for _, c := range []*client{bob, eve} {
			if err := c.Stream().Resume(t.Context(), w.c.WebSocket()); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(lossTime)
		w.receiver.want(opened, joined(host), joined(bob), joined(eve))

		w.wantAdmin(w.c, remove+"demo&participant="+eve.Endpoint(), http.StatusOK, `"removed": 1`)
		w.wantAdmin(w.c, end+"demo", http.StatusOK, `"removed": 2`)
		time.Sleep(closeTime)
		w.wantRemoved(eve, "@breakout.", `"307"`)
		w.wantRemoved(bob, "@breakout.", "<destroy")
		w.receiver.want(left(eve, "removed"), left(host, "ended"), left(bob, "ended"), closed)
		w.receiver.wantAllEnded()
	})
}

func TestWaitingGuestIsNoParticipantButKeepsTheMeetingOpen(t *testing.T) {
	tier.Sim(t)
	inCluster(t, func(t *testing.T, w *cluster) {
		host := w.join(w.a, "demo")
		if _, err := host.Stream().Request(t.Context(), host.RoomJID(), "set", `<query xmlns="http://jabber.org/protocol/muc#owner"><x xmlns="jabber:x:data" type="submit">`+
			`<field var="muc#roomconfig_membersonly"><value>true</value></field></x></query>`); err != nil {
			t.Fatal(err)
		}
		knocked := make(chan error)
		knocking, giveUp := context.WithCancel(t.Context())
		go func() {
			_, err := participant.Join(knocking, participant.Config{
				URL: w.b.WebSocket(), Domain: "localhost", Room: "demo", Name: "Guest", Knock: true, SignallingOnly: true, Network: w.sockets(),
			})
			knocked <- err
		}()
		time.Sleep(2 * time.Second)
		if got := w.list(w.c).Rooms; len(got) != 1 || len(got[0].Participants) != 1 {
			t.Errorf("rooms: %+v", got)
		}
		host.Leave()
		time.Sleep(3 * closeTime)
		w.receiver.want(opened, joined(host), left(host, "left"))
		giveUp()
		if err := <-knocked; !errors.Is(err, context.Canceled) {
			t.Errorf("the guest did not wait: %v", err)
		}
		time.Sleep(lossTime)
		w.receiver.want(closed)
	})
}
