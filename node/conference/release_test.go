package conference

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
)

// TestTransportDeliversWhileItOpens: an imported transport may deliver packets before its Open has returned.
func TestTransportDeliversWhileItOpens(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		a, b, other := r.client(), r.client(), r.client()
		for _, c := range []*client{a, b, other} {
			c.join()
		}
		released, err := r.rooms.Release(t.Context(), testRoom, []room.EndpointID{a.id})
		if err != nil {
			t.Fatal(err)
		}
		arrival := Arrival{Participant: released[0].Participant, Session: a, Open: func(to TransportReceiver) (Transport, error) {
			now := time.Now()
			to.RTP([]byte{0x80, 111, 0, 1, 0, 0, 0, 1, 0, 0, 0, 1, 0}, now)
			for range 100 {
				now = now.Add(20 * time.Millisecond)
				to.Tick(now)
			}
			return nil, errNoPorts
		}}
		if err := r.rooms.Adopt(t.Context(), testRoom, []Arrival{arrival}); !errors.Is(err, errNoPorts) {
			t.Errorf("a transport that cannot be opened: %v", err)
		}
		fails := arrival.Open
		arrival.Open = func(to TransportReceiver) (Transport, error) {
			_, _ = fails(to)
			l := &fakeTransport{to: to}
			r.mu.Lock()
			r.transports = append(r.transports, l)
			r.mu.Unlock()
			return l, nil
		}
		if err := r.rooms.Adopt(t.Context(), testRoom, []Arrival{arrival}); err != nil {
			t.Error(err)
		}
		if c := r.rooms.Counts(); c.Participants != 3 {
			t.Errorf("%d participants", c.Participants)
		}
	})
}

func TestCancelledReleaseKeepsParticipants(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		a, b := r.client(), r.client()
		b.ignoresSuspend = true
		a.join()
		b.join()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := r.rooms.Release(ctx, testRoom, []room.EndpointID{a.id, b.id}); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("release: %v", err)
		}
		r.router.Suspended(b)
		wait(time.Second)
		if c := r.rooms.Counts(); c.Participants != 2 {
			t.Errorf("%d participants are left", c.Participants)
		}
	})
}

// The node must know where a session goes before its client can ask, which is as soon as the stream is exported.
func TestHandOverIsAnnouncedBeforeTheExport(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		rooms, target := c.nodes[0].rooms, c.nodes[1].key.Name()
		var events []string
		rooms.cfg.OnHandOver = func(jid string, to identity.Name) { events = append(events, jid+" to "+string(to)) }
		a := c.nodes[0].client()
		a.onExport = func() { events = append(events, "export") }
		a.join()
		c.at(1)
		if _, err := rooms.HandOver(t.Context(), testRoom, a.id, target); err != nil {
			t.Fatal(err)
		}
		if want := []string{a.jid + " to " + string(target), "export"}; !slices.Equal(events, want) {
			t.Errorf("got %q, want %q", events, want)
		}
	})
}
