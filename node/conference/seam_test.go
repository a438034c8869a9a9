package conference

import (
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/media/broadcast"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// inRoom runs f in the test's room.
func (r *rig) inRoom(f event) {
	r.t.Helper()
	if err := r.rooms.post(testRoom, true, whenOpen(f)); err != nil {
		r.t.Fatal(err)
	}
	wait(0)
}

// listener notes the frames of two topics, and accepts those of one from rivals.
type listener struct {
	part.Base
	heard []string
}

func (l *listener) Frames() []part.FrameHandler {
	note := func(_ time.Time, _ identity.Name, text string) { l.heard = append(l.heard, text) }
	open := part.Topic[string]("open").OnFrame(note)
	open.AcceptsRivals = true
	return []part.FrameHandler{part.Topic[string]("closed").OnFrame(note), open}
}

func TestPartGetsFramesOfARivalOnlyIfItAsks(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		l := new(listener)
		r.rooms.AddParts(func(*part.Room) []part.Part { return []part.Part{l} })
		r.client().join()
		wait(time.Minute)
		rival := newRig(t, "rival", nil, nil)
		defer rival.rooms.Close(t.Context())
		rival.client().join()
		var greeting []room.Effect
		rival.inRoom(func(c *Conference, now time.Time) { greeting = c.Replica.SetPeers(now, []identity.Name{"node"}) })

		r.inRoom(func(c *Conference, now time.Time) {
			send := func(from identity.Name, f wire.Frame) {
				if err := c.handleFrame(now, from, f); err != nil {
					t.Error(err)
				}
			}
			c.holdersChanged(now, []identity.Name{"rival"})
			for _, e := range greeting {
				if e, ok := e.(room.Send); ok {
					send("rival", wire.Replica{Message: e.Message})
				}
			}
			for _, from := range []string{"peer", "rival"} {
				for _, topic := range []string{"closed", "open", "unknown"} {
					send(identity.Name(from), wire.Feature{Name: topic, Payload: []byte(`"` + from + " " + topic + `"`)})
				}
			}
			if c.handleFrame(now, "peer", wire.Feature{Name: "open", Payload: []byte("{")}) == nil {
				t.Error("a malformed frame is no error")
			}
		})
		if want := []string{"peer closed", "peer open", "rival open"}; !slices.Equal(l.heard, want) {
			t.Errorf("the part got %q, want %q", l.heard, want)
		}
	})
}

func (r *rig) joinService(nick string) (joined bool) {
	r.inRoom(func(c *Conference, now time.Time) {
		o := c.NewOccupant(part.OccupantConfig{Endpoint: room.EndpointID(nick), JID: muc.ServiceJID(c.Domain, nick)})
		_, joined = o.Join(now, part.Nick("Service"))
	})
	return joined
}

func TestServiceEntersAsAGuestAndNeverModerates(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		if r.joinService("5e000001") {
			t.Error("a service opens a meeting")
		}
		host, guest := r.client(), r.client()
		host.join()
		if !r.joinService("5e000002") {
			t.Fatal("a service cannot join an open meeting")
		}
		guest.join()
		host.lock("secret")
		wait(time.Second)
		if r.joinService("5e000003") {
			t.Error("a service passes the password")
		}
		r.router.Closed(host, true)
		wait(time.Minute)
		if service := guest.role(&client{id: "5e000002"}); service != "participant" || guest.role(guest) != "moderator" {
			t.Errorf("without the host, the service is %q and the guest %q", service, guest.role(guest))
		}
	})
}

func TestPanicInAFeatureEndsOnlyItsRoom(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		ann := r.client()
		ann.join()
		r.inRoom(func(*Conference, time.Time) { (*broadcast.Viewers)(nil).RefreshRights() })
		if !ann.isAborted() {
			t.Error("the room goes on")
		}
		r.expectPanics(1)
	})
}

// postToRoom queues an event if the room exists, and does not wait for it.
func (r *Rooms) postToRoom(jid string, e event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if c := r.rooms[jid]; c != nil {
		c.mailbox.PutUnbounded(e)
	}
}
