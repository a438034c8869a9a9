package handover

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/node/handover/plan"
	"github.com/atoll-mesh/atoll/tools/simnet"
)

// roomsWithoutMedia is a Rooms that releases and adopts any participant.
type roomsWithoutMedia struct{ adoptingRooms }

func (roomsWithoutMedia) Unexpect(string, room.EndpointID)                          {}
func (roomsWithoutMedia) Adopt(context.Context, string, []conference.Arrival) error { return nil }

func (roomsWithoutMedia) Media(context.Context, string, room.EndpointID) (conference.Transport, []wire.SourceDemand, error) {
	return nil, nil, nil
}

func (roomsWithoutMedia) HandOver(_ context.Context, jid string, endpoint room.EndpointID, _ identity.Name) (conference.Released, error) {
	return conference.Released{Participant: &session.Participant{Room: jid, Endpoint: endpoint, Epoch: 2}}, nil
}

// newSimulatedMover returns a mover whose only peer is send.
func newSimulatedMover(t *testing.T, send func(wire.Frame)) *Mover {
	t.Helper()
	network := simnet.New(1)
	t.Cleanup(network.Close)
	sockets := simnet.Sockets{Host: network.Host("192.0.2.1")}
	e, err := edge.Listen(edge.Config{Listen: "192.0.2.1:10000", ListenPacket: sockets.ListenPacket, Shards: 1})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = e.Close() })
	m := New(Config{
		Mesh: &scriptedPeer{receive: send}, Tunnels: emptyMesh{}, Edge: e, Rooms: roomsWithoutMedia{}, Log: slog.New(slog.DiscardHandler),
		Import: func(session.Stream, bool) (Stream, error) { return offlineStream{}, nil },
	})
	t.Cleanup(m.Close)
	return m
}

func TestFinishedMovesDoNotCountAgainstTheLimit(t *testing.T) {
	for name, c := range map[string]struct {
		cancelIsLost bool
		interval     time.Duration
	}{
		"at once":                        {},
		"from a node that never cancels": {cancelIsLost: true, interval: 100 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var source *Mover
				target := newSimulatedMover(t, func(f wire.Frame) { source.Moved("target", f) })
				source = newSimulatedMover(t, func(f wire.Frame) {
					if _, isCancel := f.(wire.CancelMove); !isCancel || !c.cancelIsLost {
						target.Moved("source", f)
						synctest.Wait() // the sender wipes a Transfer's value
					}
				})
				for i := range maxPreparedPerPeer + 1 {
					outcome, err := source.Move(t.Context(), "room@conference.meet.test", "0123abcd", "target", plan.ICERestart)
					if outcome != plan.MovedWithoutMedia {
						t.Fatalf("move %d has the outcome %d: %v", i+1, outcome, err)
					}
					time.Sleep(c.interval)
				}
			})
		})
	}
}
