package handover

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/edge"
)

// guest is a participant that followed its client to this node and has no ICE session here yet, or only a warm path: the
// session is at the previous node, or died with it. ICE is restarted as soon as the client's WebSocket is here.
type guest struct {
	m         *Mover
	from      identity.Name // the node with the ICE session; empty if there is none
	move      uint32
	roomJID   string
	clientJID string // full JID
	endpoint  room.EndpointID

	mu           sync.Mutex
	transport    *edge.Transport
	buffered     [][]byte // protected packets that arrived before the transport
	restarting   bool
	resumedAgain bool // the client resumed again during the restart
	closed       bool
}

// maxGuests bounds the participants that wait for an ICE restart. A standby may take over all its records at once.
const maxGuests = 16384

// handleGuestTransfer adopts a participant whose client has reconnected to this node, and answers with TransferReply.
func (m *Mover) handleGuestTransfer(from identity.Name, f wire.Transfer) {
	defer clear(f.Value)
	code := wire.CodeOK
	if err := m.adoptGuest(from, f); err != nil {
		code = wire.CodeBusy
		m.cfg.Log.Warn("cannot adopt a participant from another node", "peer", string(from), "participant", f.Endpoint, "error", err)
	}
	m.cfg.Mesh.SendDirect(from, wire.TransferReply{Room: f.Room, Move: f.Move, Code: code})
}

func (m *Mover) adoptGuest(from identity.Name, f wire.Transfer) error {
	v, err := session.Decode(f.Value)
	if err != nil {
		return err
	}
	defer v.Wipe()
	if v.Endpoint != f.Endpoint || v.Room != f.Room || v.Epoch != f.Epoch || m.cfg.AcceptTransfer == nil || !m.cfg.AcceptTransfer(v.Stream.ResumeToken) {
		return errUnexpectedTransfer
	}
	g := &guest{m: m, from: from, move: f.Move, roomJID: f.Room, endpoint: f.Endpoint}
	m.cfg.Tunnels.OpenTunnel(from, f.Move, true, g.handleTunneled)
	ctx, cancel := context.WithTimeout(m.ctx, operationTimeout)
	defer cancel()
	return g.adopt(ctx, v, false, f.Subscriptions)
}

// Restore continues a participant from serialized state: the standby record of a dead node, whose counters have been
// advanced, or a participant without media.
func (m *Mover) Restore(ctx context.Context, v *session.Participant, dead bool) error {
	g := &guest{m: m, roomJID: v.Room, endpoint: v.Endpoint}
	return g.adopt(ctx, v, dead, nil)
}

// adopt makes the participant local.
func (g *guest) adopt(ctx context.Context, v *session.Participant, dead bool, pulls []wire.Subscription) error {
	stream, err := g.m.cfg.Import(v.Stream, dead)
	if err != nil {
		g.close(false)
		return err
	}
	defer stream.Settle()
	g.clientJID = stream.JID()
	var path *edge.ICESession
	if take := g.m.cfg.TakeWarmPath; take != nil {
		path = take(v, dead)
	}
	defer func() {
		if transport := g.opened(); path != nil && (transport == nil || !transport.Connected()) {
			path.Close()
		}
	}()
	arrival := conference.Arrival{Participant: v, Session: stream, From: g.from, Subscriptions: pulls, AfterCrash: dead}
	if len(v.Media.LocalKey) > 0 {
		arrival.Open = func(r conference.TransportReceiver) (conference.Transport, error) { return g.openTransport(v.Media, r) }
		if !g.m.addGuest(g) {
			g.close(false)
			stream.Close("")
			return errors.New("too many participants are waiting for an ICE restart")
		}
	}
	if err := g.m.cfg.Rooms.Adopt(ctx, g.roomJID, []conference.Arrival{arrival}); err != nil {
		g.close(false)
		stream.Close("")
		return err
	}
	if transport := g.opened(); transport != nil {
		transport.Resume()
	} else {
		g.close(false) // no ICE restart will close the tunnel
	}
	g.startDelivery()
	return nil
}

func (g *guest) opened() *edge.Transport {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.transport
}

// addGuest tracks a guest until it has an ICE session here. It reports false if the limit is reached.
func (m *Mover) addGuest(g *guest) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed || len(m.guests) >= maxGuests {
		return false
	}
	m.guests[g.clientJID] = g
	return true
}

func (g *guest) openTransport(media session.Media, r conference.TransportReceiver) (conference.Transport, error) {
	transport, err := g.m.cfg.Edge.Import(media, r)
	if err != nil {
		return nil, fmt.Errorf("open the transport of a guest: %w", err)
	}
	if g.from != "" {
		transport.SetPipe(g)
	}
	g.mu.Lock()
	g.transport = transport
	g.mu.Unlock()
	return transport, nil
}

// Send implements edge.Pipe by tunneling to the ICE session at the other node.
func (g *guest) Send(protected []byte) error {
	if !g.m.cfg.Tunnels.Tunnel(g.from, g.move, true, false, linkClass(protected), protected) {
		return errTunnel
	}
	return nil
}

// handleTunneled handles a protected packet from the tunnel.
func (g *guest) handleTunneled(packet []byte, uplink bool) {
	if !uplink {
		return
	}
	g.mu.Lock()
	transport := g.transport
	if g.buffered != nil || transport == nil {
		if !g.closed && len(g.buffered) < maxBufferedPackets {
			g.buffered = append(g.buffered, append([]byte(nil), packet...))
		}
		transport = nil
	}
	g.mu.Unlock()
	if transport != nil {
		transport.Deliver(packet)
	}
}

// startDelivery delivers the client's packets to the transport, starting with the buffered ones.
func (g *guest) startDelivery() {
	for {
		g.mu.Lock()
		buffered, transport := g.buffered, g.transport
		g.buffered = nil
		g.mu.Unlock()
		if len(buffered) == 0 || transport == nil {
			return
		}
		for _, packet := range buffered {
			transport.Deliver(packet)
		}
	}
}

// close forgets the guest and closes the tunnel. With sendDrop it tells the other node that its ICE session is no
// longer needed.
func (g *guest) close(sendDrop bool) {
	g.mu.Lock()
	closed := g.closed
	g.closed, g.buffered = true, nil
	g.mu.Unlock()
	if closed {
		return
	}
	g.m.mu.Lock()
	if g.m.guests[g.clientJID] == g {
		delete(g.m.guests, g.clientJID)
	}
	g.m.mu.Unlock()
	if g.from == "" {
		return
	}
	if sendDrop {
		g.m.cfg.Mesh.SendDirect(g.from, wire.CancelMove{Room: g.roomJID, Move: g.move})
	}
	g.m.cfg.Tunnels.CloseTunnel(g.from, g.move, true)
}

// ClientResumed notes that a client has resumed its stream here. It reports whether the client is a guest, whose ICE is
// then restarted.
func (m *Mover) ClientResumed(fullJID string) bool {
	m.mu.Lock()
	g := m.guests[fullJID]
	m.mu.Unlock()
	if g == nil {
		return false
	}
	g.mu.Lock()
	busy := g.restarting || g.closed || g.transport == nil
	g.resumedAgain, g.restarting = g.restarting, true
	g.mu.Unlock()
	if !busy {
		m.spawn(g.restartICE)
	}
	return true
}

// ClientClosed notes that a client's session has ended.
func (m *Mover) ClientClosed(fullJID string) {
	m.mu.Lock()
	g := m.guests[fullJID]
	m.mu.Unlock()
	if g != nil {
		g.close(true)
	}
}

// restartICE moves the client to a new ICE session at this node, or reinvites it if that fails.
func (g *guest) restartICE() {
	transport := g.opened()
	err := g.m.Restart(g.roomJID, g.endpoint, transport, nil)
	switch {
	case err == nil, errors.Is(err, errWithdrawn), errors.Is(err, conference.ErrMediaEnded):
		g.close(true)
		return
	case errors.Is(err, ErrNotOffered):
		g.mu.Lock()
		retry := g.resumedAgain
		g.resumedAgain, g.restarting = false, retry // retry when the client resumes
		g.mu.Unlock()
		if retry {
			g.m.spawn(g.restartICE)
		}
		return
	}
	g.m.cfg.Log.Info("reinviting a participant whose ICE restart failed after it resumed here", "participant", g.endpoint, "reason", err)
	if err := g.m.cfg.Rooms.RestartMedia(g.m.ctx, g.roomJID, g.endpoint, transport); err != nil {
		g.m.cfg.Log.Warn("cannot reinvite a participant", "participant", g.endpoint, "error", err)
	}
	g.close(true)
}

// AwaitingICERestart returns how many participants have no ICE session at this node yet.
func (m *Mover) AwaitingICERestart() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.guests)
}
