package handover

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/conference"
)

// scriptedPeer is a mesh whose other node is a function. It counts the open tunnels.
type scriptedPeer struct {
	emptyMesh
	receive func(wire.Frame)
	tunnels int
}

func (p *scriptedPeer) OpenTunnel(identity.Name, uint32, bool, func([]byte, bool)) { p.tunnels++ }
func (p *scriptedPeer) CloseTunnel(identity.Name, uint32, bool)                    { p.tunnels-- }

func (p *scriptedPeer) SendDirect(_ identity.Name, f wire.Frame) bool {
	p.receive(f)
	return true
}

// releasingRooms is a Rooms whose participant has SRTP keys.
type releasingRooms struct {
	Rooms
	transport conference.Transport
}

func (r releasingRooms) HandOver(context.Context, string, room.EndpointID, identity.Name) (conference.Released, error) {
	return conference.Released{Participant: &session.Participant{Media: session.Media{LocalKey: []byte{1}}}, Transport: r.transport}, nil
}

// A drain waits for every relay, so none may stay that the other node will not end.
func TestTransferRelaysOnlyWhileNeeded(t *testing.T) {
	for name, c := range map[string]struct {
		pinned, cancelled bool
		relays            int
	}{
		"keys move":                  {relays: 1},
		"keys are pinned":            {pinned: true},
		"cancelled before the reply": {cancelled: true},
	} {
		t.Run(name, func(t *testing.T) {
			transport, err := listen(t).NewTransport(nopReceiver{})
			if err != nil {
				t.Fatal(err)
			}
			synctest.Test(t, func(t *testing.T) {
				peer := &scriptedPeer{}
				m := New(Config{
					Mesh: peer, Tunnels: peer, Rooms: releasingRooms{transport: transport},
					KeysArePinned: func(room.EndpointID) bool { return c.pinned },
				})
				defer m.Close()
				peer.receive = func(wire.Frame) {
					if c.cancelled {
						m.Moved("peer", wire.CancelMove{Room: "room", Move: 1})
					}
					m.Moved("peer", wire.TransferReply{Room: "room", Move: 1, Code: wire.CodeOK})
				}
				if err := m.Transfer(t.Context(), "room", "0123abcd", "peer"); err != nil {
					t.Fatal(err)
				}
				synctest.Wait()
				if len(m.departures) != c.relays || peer.tunnels != c.relays {
					t.Errorf("%d departures and %d tunnels, want %d", len(m.departures), peer.tunnels, c.relays)
				}
			})
		})
	}
}

func TestResumedParticipantWithoutKeysLeavesNoTunnel(t *testing.T) {
	peer := &scriptedPeer{receive: func(wire.Frame) {}}
	m := New(Config{
		Mesh: peer, Tunnels: peer, Log: slog.New(slog.DiscardHandler),
		Rooms:          adoptingRooms{adopt: func(conference.Arrival) error { return nil }, adopted: make(chan error, 1)},
		Import:         func(session.Stream, bool) (Stream, error) { return offlineStream{}, nil },
		AcceptTransfer: func(string) bool { return true },
	})
	defer m.Close()
	v := &session.Participant{Room: "room@conference.meet.test", Endpoint: "0123abcd", Epoch: 2}
	if err := m.adoptResumed("peer", wire.Transfer{Room: v.Room, Endpoint: v.Endpoint, Move: 1, Epoch: v.Epoch, Value: session.Encode(v)}); err != nil {
		t.Fatal(err)
	}
	if peer.tunnels != 0 {
		t.Errorf("%d tunnels are open", peer.tunnels)
	}
}
