package handover

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/node/edge/ice"
)

// arrival is an ICE session that this node has prepared for a participant of another node, who may move here.
type arrival struct {
	m        *Mover
	from     identity.Name
	jid      string
	endpoint room.EndpointID
	move     uint32
	session  *edge.ICESession
	timer    *time.Timer

	mu        sync.Mutex
	opened    *edge.Transport
	transport *edge.Transport // set to opened once the participant is in its room
	taken     bool            // Transfer has arrived: the ICE session belongs to the transport, or is closed
	closed    bool
	inRoom    bool
	buffered  [][]byte // protected packets that arrived before the transport
}

// prepare creates an ICE session for a participant of another node.
func (m *Mover) prepare(from identity.Name, f wire.Prepare) {
	refuse := wire.Prepared{Room: f.Room, Move: f.Move, Code: wire.CodeBusy}
	key := arrivalKey{from, f.Move}
	m.mu.Lock()
	fromPeer := 0
	for k := range m.arrivals {
		if k.from == from {
			fromPeer++
		}
	}
	full := len(m.arrivals) >= maxPrepared || fromPeer >= maxPreparedPerPeer
	busy := m.closed || m.arrivals[key] != nil || full
	m.mu.Unlock()
	if busy || m.refusing.Load() || m.cfg.Gate.Err() != nil {
		m.cfg.Mesh.SendDirect(from, refuse)
		return
	}
	p, err := m.cfg.Edge.NewICESession(edge.Credentials{}, false)
	if err != nil {
		m.cfg.Log.Warn("cannot prepare an ICE session for a participant of another node", "peer", string(from), "error", err)
		m.cfg.Mesh.SendDirect(from, refuse)
		return
	}
	a := &arrival{m: m, from: from, jid: f.Room, endpoint: f.Endpoint, move: f.Move, session: p}
	m.mu.Lock()
	m.arrivals[key] = a
	a.timer = time.AfterFunc(preparedTimeout, func() { m.spawn(func() { m.forget(key) }) })
	m.mu.Unlock()
	p.Redirect(a.forwardUplink)
	p.OnEvent(a.reportICEEvent)
	m.cfg.Tunnels.OpenTunnel(from, f.Move, true, a.handleTunneled)
	if err := m.cfg.Rooms.Expect(f.Room, f.Endpoint, f.Sources, time.Now().Add(preparedTimeout), a.offer); err != nil {
		m.forget(key)
		m.cfg.Mesh.SendDirect(from, refuse)
	}
}

// offer sends the session's credentials and candidates to the other node.
func (a *arrival) offer() {
	e, local := a.m.cfg.Edge, a.session.LocalCredentials()
	answer := wire.Prepared{
		Room: a.jid, Move: a.move, Ufrag: local.Ufrag, Pwd: local.Pwd, Fingerprint: e.Fingerprint(), SCTP: true,
		Candidates: Candidates(e),
	}
	if socket := a.m.cfg.SocketURL; socket != nil {
		answer.Socket = socket()
	}
	a.m.cfg.Mesh.SendDirect(a.from, answer)
}

// forwardUplink tunnels a protected packet from the client to the other node, which owns the transport until Transfer.
func (a *arrival) forwardUplink(protected []byte) {
	a.m.cfg.Tunnels.Tunnel(a.from, a.move, true, true, linkClass(protected), protected)
}

func (a *arrival) reportICEEvent(e edge.ICEEvent) {
	state := map[edge.ICEEvent]wire.State{edge.ICECheckReceived: wire.PathChecked, edge.ICEPairValid: wire.PathValid, edge.ICEConsentExpired: wire.PathLost}[e]
	if state != 0 {
		a.m.cfg.Mesh.SendDirect(a.from, wire.PathState{Room: a.jid, Move: a.move, State: state})
	}
}

func (a *arrival) handleAnswered(f wire.ClientCredentials) {
	a.session.SetRemote(ice.Credentials{Ufrag: f.Ufrag, Pwd: f.Pwd})
}

// handleTunneled handles a protected packet from the tunnel.
func (a *arrival) handleTunneled(packet []byte, uplink bool) {
	if !uplink {
		_ = a.session.Send(packet) // the old ICE session carries it too
		return
	}
	a.mu.Lock()
	transport := a.transport
	if transport == nil && !a.closed && len(a.buffered) < maxBufferedPackets {
		a.buffered = append(a.buffered, append([]byte(nil), packet...))
	}
	a.mu.Unlock()
	if transport != nil {
		transport.Deliver(packet)
	}
}

// handleTransfer adopts the participant and answers with TransferReply.
func (a *arrival) handleTransfer(f wire.Transfer) {
	code := wire.CodeOK
	if err := a.adoptOnce(f); err != nil {
		code = wire.CodeBusy
		a.m.cfg.Log.Warn("cannot adopt a participant from another node", "peer", string(a.from), "participant", a.endpoint, "error", err)
		if errors.Is(err, errUnexpectedTransfer) {
			a.m.cfg.Mesh.Misbehaved(a.from, err)
		}
	}
	clear(f.Value)
	a.m.cfg.Mesh.SendDirect(a.from, wire.TransferReply{Room: a.jid, Move: a.move, Code: code})
	if code != wire.CodeOK {
		a.m.forget(arrivalKey{a.from, a.move})
	}
}

var errUnexpectedTransfer = errors.New("the participant is not the expected one")

func (a *arrival) adoptOnce(f wire.Transfer) error {
	a.mu.Lock()
	twice := a.taken || a.closed
	a.taken = true
	a.mu.Unlock()
	if twice {
		return errors.New("the participant was already taken")
	}
	err := a.adopt(f)
	if err != nil {
		a.mu.Lock()
		mustClose := a.opened == nil // otherwise the transport owns the session
		a.mu.Unlock()
		if mustClose {
			a.session.Close()
		}
	}
	return err
}

// adopt makes the participant local. It runs only for the first Transfer.
func (a *arrival) adopt(f wire.Transfer) error {
	v, err := session.Decode(f.Value)
	if err != nil {
		return err
	}
	defer v.Wipe()
	isPrepared := v.Endpoint == a.endpoint && v.Room == a.jid
	matchesFrame := v.Endpoint == f.Endpoint && v.Epoch == f.Epoch
	if !isPrepared || !matchesFrame {
		return errUnexpectedTransfer
	}
	a.session.Redirect(nil) // buffer the client's packets
	stream, err := a.m.cfg.Import(v.Stream, false)
	if err != nil {
		return err
	}
	defer stream.Settle()
	arrival := conference.Arrival{Participant: v, Session: stream, From: a.from, Subscriptions: f.Subscriptions, Planned: true}
	if v.Media.LocalUfrag != "" {
		arrival.Open = func(r conference.TransportReceiver) (conference.Transport, error) { return a.openTransport(v.Media, r) }
	}
	ctx, cancel := context.WithTimeout(a.m.ctx, operationTimeout)
	defer cancel()
	if err := a.m.cfg.Rooms.Adopt(ctx, a.jid, []conference.Arrival{arrival}); err != nil {
		stream.Close("")
		return err
	}
	a.startDelivery()
	return nil
}

// openTransport imports the transport that the client had at the other node, or creates one for a new media session.
func (a *arrival) openTransport(media session.Media, r conference.TransportReceiver) (conference.Transport, error) {
	var transport *edge.Transport
	var err error
	if len(media.LocalKey) > 0 {
		transport, err = a.m.cfg.Edge.Import(media, r)
	} else {
		transport, err = a.m.cfg.Edge.NewTransportWithICE(a.session, edge.Credentials{Ufrag: media.RemoteUfrag, Pwd: media.RemotePwd}, media.RemoteFingerprint, r)
	}
	if err != nil {
		return nil, fmt.Errorf("open the transport of an arriving participant: %w", err)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.opened = transport
	return transport, nil
}

// imminent reports whether the participant may arrive at any moment.
func (a *arrival) imminent() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return !a.closed && !a.inRoom
}

// startDelivery delivers the client's packets to the transport, starting with the buffered ones.
func (a *arrival) startDelivery() {
	a.mu.Lock()
	transport, buffered := a.opened, a.buffered
	a.transport = transport
	a.buffered = nil
	a.inRoom = true
	a.mu.Unlock()
	if transport == nil {
		a.session.Close()
		return
	}
	for _, packet := range buffered {
		transport.Deliver(packet)
	}
	transport.Resume()
}

// close closes the tunnel, and the ICE session unless Transfer has arrived: with Transfer the other node has given the
// participant up, and it does not roll back merely because the link is lost.
func (a *arrival) close() {
	a.mu.Lock()
	mustClose := !a.taken
	a.closed = true
	a.buffered = nil
	a.mu.Unlock()
	a.timer.Stop()
	a.m.cfg.Tunnels.CloseTunnel(a.from, a.move, true)
	if mustClose {
		a.session.Close()
	}
	a.m.cfg.Rooms.Unexpect(a.jid, a.endpoint)
}
