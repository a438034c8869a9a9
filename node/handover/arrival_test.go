package handover

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/edge"
)

// adoptingRooms is a Rooms that accepts arrivals.
type adoptingRooms struct {
	Rooms
	adopt      func(conference.Arrival) error
	adopted    chan error
	unexpected chan struct{}
}

func (r adoptingRooms) Expect(_ string, _ room.EndpointID, _ []wire.SourceDemand, _ time.Time, ready func()) error {
	ready()
	return nil
}
func (r adoptingRooms) Unexpect(string, room.EndpointID) { r.unexpected <- struct{}{} }

func (r adoptingRooms) Adopt(_ context.Context, _ string, arrivals []conference.Arrival) error {
	err := r.adopt(arrivals[0])
	r.adopted <- err
	return err
}

// offlineStream is a stream whose client is not connected.
type offlineStream struct{ Stream }

func (offlineStream) Close(string) {}
func (offlineStream) Settle()      {}
func (offlineStream) JID() string  { return "a@meet.test/1" }

// take sends Prepare and Transfer to a new mover, and returns the mover, its rooms and the credentials of the prepared ICE
// session.
func take(t *testing.T, adopt func(m *Mover, r adoptingRooms, a conference.Arrival) error) (*Mover, adoptingRooms, edge.Credentials) {
	t.Helper()
	e := listen(t)
	var m *Mover
	rooms := adoptingRooms{adopted: make(chan error, 1), unexpected: make(chan struct{}, 8)}
	rooms.adopt = func(a conference.Arrival) error { return adopt(m, rooms, a) }
	m = New(Config{
		Mesh: emptyMesh{}, Tunnels: emptyMesh{}, Edge: e, Rooms: rooms, Log: slog.New(slog.DiscardHandler),
		Import: func(session.Stream, bool) (Stream, error) { return offlineStream{}, nil },
	})
	t.Cleanup(m.Close)
	const from, jid, endpoint = identity.Name("peer"), "room@conference.meet.test", room.EndpointID("0123abcd")
	m.Moved(from, wire.Prepare{Room: jid, Endpoint: endpoint, Move: 1})
	local := m.arrival(from, 1, jid).session.LocalCredentials()
	key, salt := bytes.Repeat([]byte{1}, 16), bytes.Repeat([]byte{2}, 12)
	value := session.Encode(&session.Participant{Room: jid, Endpoint: endpoint, Epoch: 2, Media: session.Media{
		Profile: 7, LocalKey: key, LocalSalt: salt, RemoteKey: key, RemoteSalt: salt, LocalUfrag: local.Ufrag, LocalPwd: local.Pwd,
		RemoteUfrag: "ufrag", RemotePwd: "password", RemoteFingerprint: "sha-256 " + strings.TrimSuffix(strings.Repeat("AA:", 32), ":"),
	}})
	m.Moved(from, wire.Transfer{Room: jid, Endpoint: endpoint, Move: 1, Epoch: 2, Value: value})
	return m, rooms, local
}

// The link is lost while a participant is being adopted. The other node has given it up, so the client's ICE session
// must stay.
func TestArrivalKeepsICESessionWhenLinkIsLost(t *testing.T) {
	_, rooms, _ := take(t, func(m *Mover, r adoptingRooms, a conference.Arrival) error {
		m.Unlinked(a.From)
		<-r.unexpected // the last step of handling the lost link
		transport, err := a.Open(nopReceiver{})
		if err != nil {
			return err
		}
		if transport.(*edge.Transport).ICESession() == nil {
			return errors.New("the transport has no ICE session")
		}
		return nil
	})
	if err := <-rooms.adopted; err != nil {
		t.Error(err)
	}
}

// The ICE session of a participant that the room rejects is closed.
func TestRejectedArrivalClosesICESession(t *testing.T) {
	m, rooms, local := take(t, func(*Mover, adoptingRooms, conference.Arrival) error { return errors.New("never writable") })
	<-rooms.adopted
	m.Close()
	if p, err := m.cfg.Edge.NewICESession(local, false); err != nil {
		t.Error(err)
	} else {
		p.Close()
	}
}

func listen(t *testing.T) *edge.Edge {
	t.Helper()
	e, err := edge.Listen(edge.Config{Listen: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = e.Close() })
	return e
}
