package handover

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/signaling/focus"
)

// emptyMesh is a mesh without other nodes.
type emptyMesh struct{}

func (emptyMesh) SendDirect(identity.Name, wire.Frame) bool                         { return false }
func (emptyMesh) OpenTunnel(identity.Name, uint32, bool, func([]byte, bool))        {}
func (emptyMesh) CloseTunnel(identity.Name, uint32, bool)                           {}
func (emptyMesh) Tunnel(identity.Name, uint32, bool, bool, link.Class, []byte) bool { return false }
func (emptyMesh) Misbehaved(identity.Name, error)                                   {}

// unreachableRooms is a Rooms whose clients cannot be signalled.
type unreachableRooms struct {
	Rooms
	restart func()
}

func (r unreachableRooms) Restart(context.Context, string, room.EndpointID, identity.Name, focus.Transport, func(conference.Answer)) error {
	r.restart()
	return errors.New("the client's WebSocket is lost")
}

// nopReceiver discards all media.
type nopReceiver struct{}

func (nopReceiver) Connected()                 {}
func (nopReceiver) RTP([]byte, time.Time) bool { return false }
func (nopReceiver) Flush()                     {}
func (nopReceiver) RTCP([]byte, time.Time)     {}
func (nopReceiver) Tick(time.Time)             {}
func (nopReceiver) Pace(time.Time)             {}
func (nopReceiver) SocketURL() string          { return "" }
func (nopReceiver) Network() netip.Prefix      { return netip.Prefix{} }
func (nopReceiver) Closed(error)               {}

// A client resumes before the failure of the first offer is known: the offer is then retried.
func TestICERestartIsRetriedAfterConcurrentResume(t *testing.T) {
	e := listen(t)
	transport, err := e.NewTransport(nopReceiver{})
	if err != nil {
		t.Fatal(err)
	}
	tries, once := make(chan struct{}, 3), true
	var m *Mover
	m = New(Config{Mesh: emptyMesh{}, Tunnels: emptyMesh{}, Edge: e, Log: slog.New(slog.DiscardHandler), Rooms: unreachableRooms{restart: func() {
		tries <- struct{}{}
		if once {
			once = false
			m.ClientResumed("a@meet.test/1")
		}
	}}})
	if !m.addResumed(&resumedParticipant{m: m, clientJID: "a@meet.test/1", transport: transport}) {
		t.Fatal("the resumed participant was not added")
	}
	m.ClientResumed("a@meet.test/1")
	for i := range 2 {
		select {
		case <-tries:
		case <-time.After(5 * time.Second):
			t.Fatalf("%d ICE restart attempts, want 2", i)
		}
	}
	m.Close()
	if len(tries) > 0 {
		t.Error("more ICE restart attempts than resumptions")
	}
}

// emptyRooms is a Rooms that everybody has left.
type emptyRooms struct{ Rooms }

func (emptyRooms) Restart(context.Context, string, room.EndpointID, identity.Name, focus.Transport, func(conference.Answer)) error {
	return conference.ErrMediaEnded
}

// A resumed participant that has left its room but keeps its stream no longer needs the ICE session at its former
// node, whose drain would wait for it.
func TestResumedParticipantLeavesBeforeICERestart(t *testing.T) {
	e := listen(t)
	transport, err := e.NewTransport(nopReceiver{})
	if err != nil {
		t.Fatal(err)
	}
	m := New(Config{Mesh: emptyMesh{}, Tunnels: emptyMesh{}, Edge: e, Log: slog.New(slog.DiscardHandler), Rooms: emptyRooms{}})
	defer m.Close()
	p := &resumedParticipant{m: m, clientJID: "a@meet.test/1", transport: transport}
	m.addResumed(p)
	p.restartICE()
	if n := m.AwaitingICERestart(); n != 0 {
		t.Errorf("%d participants are waiting for an ICE restart", n)
	}
}
