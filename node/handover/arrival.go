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
	standby  bool
	path     *edge.ICESession
	timer    *time.Timer

	mu     sync.Mutex
	opened *edge.Transport
	leg    *edge.Transport // set to opened once the participant is in its room
	taken  bool            // Take has arrived: the ICE session belongs to the transport, or is closed
	over   bool
	here   bool
	held   [][]byte // protected packets that arrived before the transport
}

// prepare creates an ICE session for a participant of another node.
func (m *Mover) prepare(from identity.Name, f wire.Prepare) {
	refuse := wire.Prepared{Room: f.Room, Move: f.Move, Code: wire.CodeBusy}
	key := arrivalKey{from, f.Move}
	m.mu.Lock()
	ofPeer := 0
	for k := range m.arrivals {
		if k.from == from {
			ofPeer++
		}
	}
	full := m.closed || m.arrivals[key] != nil || len(m.arrivals) >= mostPrepared || ofPeer >= mostOfPeer
	m.mu.Unlock()
	if full || m.refuses.Load() {
		m.cfg.Mesh.Tell(from, refuse)
		return
	}
	p, err := m.cfg.Edge.NewICESession(edge.Credentials{Ufrag: f.Ufrag, Pwd: f.Pwd}, f.Standby)
	if err != nil {
		m.cfg.Log.Warn("no path for a participant of another node", "peer", string(from), "error", err)
		m.cfg.Mesh.Tell(from, refuse)
		return
	}
	a := &arrival{m: m, from: from, jid: f.Room, endpoint: f.Endpoint, move: f.Move, standby: f.Standby, path: p}
	m.mu.Lock()
	m.arrivals[key] = a
	if !f.Standby {
		a.timer = time.AfterFunc(preparedTime, func() { m.spawn(func() { m.expire(key, a) }) })
	}
	m.mu.Unlock()
	p.Redirect(a.up)
	p.OnEvent(a.notify)
	m.cfg.Mesh.OpenTunnel(from, f.Move, true, a.sealed)
	if f.Standby {
		a.offer()
		return
	}
	if err := m.cfg.Rooms.Expect(f.Room, f.Endpoint, f.Wants, time.Now().Add(preparedTime), a.offer); err != nil {
		m.forget(key)
		m.cfg.Mesh.Tell(from, refuse)
	}
}

// offer sends the session's credentials and candidates to the other node.
func (a *arrival) offer() {
	e, local := a.m.cfg.Edge, a.path.LocalCredentials()
	answer := wire.Prepared{
		Room: a.jid, Move: a.move, Ufrag: local.Ufrag, Pwd: local.Pwd, Fingerprint: e.Fingerprint(),
	}
	if socket := a.m.cfg.SocketURL; socket != nil {
		answer.Socket = socket()
	}
	for _, c := range e.Candidates() {
		answer.Candidates = append(answer.Candidates, wire.Candidate{Addr: c.Addr, Priority: c.Priority, Foundation: c.Foundation})
	}
	a.m.cfg.Mesh.Tell(a.from, answer)
}

// expire closes a prepared session that was not taken.
func (m *Mover) expire(key arrivalKey, a *arrival) {
	a.mu.Lock()
	taken := a.taken
	a.mu.Unlock()
	if !taken {
		m.forget(key)
	}
}

// forwardUplink tunnels a protected packet from the client to the other node, which owns the transport until Take.
func (a *arrival) up(sealed []byte) {
	a.m.cfg.Mesh.Tunnel(a.from, a.move, true, true, class(sealed), sealed)
}

func (a *arrival) notify(e edge.ICEEvent) {
	state := map[edge.ICEEvent]wire.State{edge.ICECheckReceived: wire.PathHeard, edge.ICEPairValid: wire.PathValid, edge.ICEConsentExpired: wire.PathLost}[e]
	a.m.cfg.Mesh.Tell(a.from, wire.PathState{Room: a.jid, Move: a.move, State: state})
}

func (a *arrival) answered(f wire.Answered) {
	a.path.SetRemote(ice.Credentials{Ufrag: f.Ufrag, Pwd: f.Pwd})
}

// handleTunneled handles a protected packet from the tunnel.
func (a *arrival) sealed(packet []byte, uplink bool) {
	if !uplink {
		_ = a.path.Send(packet) // the old ICE session carries it too
		return
	}
	a.mu.Lock()
	leg := a.leg
	if leg == nil && !a.over && len(a.held) < mostHeld {
		a.held = append(a.held, append([]byte(nil), packet...))
	}
	a.mu.Unlock()
	if leg != nil {
		leg.Deliver(packet)
	}
}

// handleTake adopts the participant and answers with Taken.
func (a *arrival) take(f wire.Take) {
	code := wire.CodeOK
	if err := a.adopt(f); err != nil {
		code = wire.CodeBusy
		a.m.cfg.Log.Warn("a participant of another node is not taken", "peer", string(a.from), "participant", a.endpoint, "error", err)
		if errors.Is(err, errForeign) {
			a.m.cfg.Mesh.Misbehaved(a.from, err)
		}
	}
	clear(f.Value)
	a.m.cfg.Mesh.Tell(a.from, wire.Taken{Room: a.jid, Move: a.move, Code: code})
	if code != wire.CodeOK {
		a.m.forget(arrivalKey{a.from, a.move})
	}
}

var errForeign = errors.New("it is not the one that a path was asked for")

func (a *arrival) adopt(f wire.Take) error {
	a.mu.Lock()
	twice := a.taken || a.over
	a.taken = true
	a.mu.Unlock()
	if twice {
		return errors.New("it was taken before")
	}
	err := a.settle(f)
	if err != nil {
		a.mu.Lock()
		closes := a.opened == nil // otherwise the transport owns the session
		a.mu.Unlock()
		if closes {
			a.path.Close()
		}
	}
	return err
}

// adopt makes the participant local. It runs only for the first Take.
func (a *arrival) settle(f wire.Take) error {
	v, err := session.Decode(f.Value)
	if err != nil {
		return err
	}
	defer v.Wipe()
	if f.Endpoint != a.endpoint || v.Endpoint != a.endpoint || v.Room != a.jid || v.Epoch != f.Epoch {
		return errForeign
	}
	a.path.Redirect(nil) // buffer the client's packets
	stream, err := a.m.cfg.Import(v.Stream, false)
	if err != nil {
		return err
	}
	defer stream.Settle()
	arrival := conference.Arrival{Participant: v, Session: stream, From: a.from, Subscriptions: f.Pulls}
	if v.Media.LocalUfrag != "" {
		arrival.Open = func(r conference.TransportReceiver) (conference.Transport, error) { return a.open(v.Media, r) }
	}
	ctx, cancel := context.WithTimeout(a.m.life, takeTime)
	defer cancel()
	if err := a.m.cfg.Rooms.Adopt(ctx, a.jid, []conference.Arrival{arrival}); err != nil {
		stream.Close("")
		return err
	}
	a.begin()
	return nil
}

// openTransport imports the transport that the client had at the other node, or creates one for a new media session.
func (a *arrival) open(media session.Media, r conference.TransportReceiver) (conference.Transport, error) {
	var leg *edge.Transport
	var err error
	if len(media.LocalKey) > 0 {
		leg, err = a.m.cfg.Edge.Import(media, r)
	} else {
		leg, err = a.m.cfg.Edge.NewTransportWithICE(a.path, edge.Credentials{Ufrag: media.RemoteUfrag, Pwd: media.RemotePwd}, media.RemoteFingerprint, r)
	}
	if err != nil {
		return nil, fmt.Errorf("open the leg of an arrival: %w", err)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.opened = leg
	return leg, nil
}

// imminent reports whether the participant may arrive at any moment.
func (a *arrival) coming() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return !a.standby && !a.over && !a.here
}

// startDelivery delivers the client's packets to the transport, starting with the buffered ones.
func (a *arrival) begin() {
	a.mu.Lock()
	leg, held := a.opened, a.held
	a.leg, a.held, a.here = leg, nil, true
	a.mu.Unlock()
	if leg == nil {
		a.path.Close()
		return
	}
	for _, packet := range held {
		leg.Deliver(packet)
	}
	leg.Resume()
}

// close closes the tunnel, and the ICE session unless Take has arrived: with Take the other node has given the
// participant up, and it does not roll back merely because the link is lost.
func (a *arrival) drop() {
	a.mu.Lock()
	closes := !a.taken
	a.over, a.held = true, nil
	a.mu.Unlock()
	if a.timer != nil {
		a.timer.Stop()
	}
	a.m.cfg.Mesh.CloseTunnel(a.from, a.move, true)
	if closes {
		a.path.Close()
	}
	if !a.standby {
		a.m.cfg.Rooms.Unexpect(a.jid, a.endpoint)
	}
}
