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

// resumedParticipant is a participant that followed its client to this node and has no ICE session here yet, or
// only a warm path: the session is at the previous node, or died with it. ICE is restarted as soon as the client's
// WebSocket is here.
type resumedParticipant struct {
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

// maxResumed bounds the participants that wait for an ICE restart. A standby may take over all its records at once.
const maxResumed = 16384

// handleResumedTransfer adopts a participant whose client has reconnected here, and answers with TransferReply.
func (m *Mover) handleResumedTransfer(from identity.Name, f wire.Transfer) {
	defer clear(f.Value)
	code := wire.CodeOK
	if err := m.adoptResumed(from, f); err != nil {
		code = wire.CodeBusy
		m.cfg.Log.Warn("cannot adopt a participant from another node", "peer", string(from), "participant", f.Endpoint, "error", err)
	}
	m.cfg.Mesh.SendDirect(from, wire.TransferReply{Room: f.Room, Move: f.Move, Code: code})
}

func (m *Mover) adoptResumed(from identity.Name, f wire.Transfer) error {
	v, err := session.Decode(f.Value)
	if err != nil {
		return err
	}
	defer v.Wipe()
	matchesFrame := v.Endpoint == f.Endpoint && v.Room == f.Room && v.Epoch == f.Epoch
	if !matchesFrame || m.cfg.AcceptTransfer == nil || !m.cfg.AcceptTransfer(v.Stream.ResumeToken) {
		return errUnexpectedTransfer
	}
	p := &resumedParticipant{m: m, from: from, move: f.Move, roomJID: f.Room, endpoint: f.Endpoint}
	m.cfg.Tunnels.OpenTunnel(from, f.Move, true, p.handleTunneled)
	ctx, cancel := context.WithTimeout(m.ctx, operationTimeout)
	defer cancel()
	return p.adopt(ctx, v, false, f.Subscriptions)
}

// Restore continues a participant from serialized state: the standby record of a dead node, whose counters have been
// advanced, or a participant without media.
func (m *Mover) Restore(ctx context.Context, v *session.Participant, dead bool) error {
	p := &resumedParticipant{m: m, roomJID: v.Room, endpoint: v.Endpoint}
	return p.adopt(ctx, v, dead, nil)
}

// adopt makes the participant local.
func (p *resumedParticipant) adopt(
	ctx context.Context, v *session.Participant, dead bool, pulls []wire.Subscription,
) error {
	stream, err := p.m.cfg.Import(v.Stream, dead)
	if err != nil {
		p.close(false)
		return err
	}
	p.clientJID = stream.JID()
	var path *edge.ICESession
	if take := p.m.cfg.TakeWarmPath; take != nil {
		path = take(v, dead)
	}
	if path == nil { // its media needs the stream
		defer stream.Settle()
	} else {
		finish := p.m.recovery.begin()
		defer finish()
		defer p.m.afterRecovery(stream.Settle)
	}
	defer func() {
		if transport := p.opened(); path != nil && (transport == nil || !transport.Connected()) {
			path.Close()
		}
	}()
	arrival := conference.Arrival{Participant: v, Session: stream, From: p.from, Subscriptions: pulls, AfterCrash: dead}
	if len(v.Media.LocalKey) > 0 {
		arrival.Open = func(r conference.TransportReceiver) (conference.Transport, error) { return p.openTransport(v.Media, r) }
		if !p.m.addResumed(p) {
			p.close(false)
			stream.Close("")
			return errors.New("too many participants are waiting for an ICE restart")
		}
	}
	if err := p.m.cfg.Rooms.Adopt(ctx, p.roomJID, []conference.Arrival{arrival}); err != nil {
		p.close(false)
		stream.Close("")
		return err
	}
	if transport := p.opened(); transport != nil {
		transport.Resume()
	} else {
		p.close(false) // no ICE restart will close the tunnel
	}
	p.startDelivery()
	return nil
}

func (p *resumedParticipant) opened() *edge.Transport {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.transport
}

// addResumed tracks a participant until it has an ICE session here. It reports false if the limit is reached.
func (m *Mover) addResumed(p *resumedParticipant) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed || len(m.resumed) >= maxResumed {
		return false
	}
	m.resumed[p.clientJID] = p
	return true
}

func (p *resumedParticipant) openTransport(
	media session.Media, r conference.TransportReceiver,
) (conference.Transport, error) {
	transport, err := p.m.cfg.Edge.Import(media, r)
	if err != nil {
		return nil, fmt.Errorf("open the transport of a resumed participant: %w", err)
	}
	if p.from != "" {
		transport.SetPipe(p)
	}
	p.mu.Lock()
	p.transport = transport
	p.mu.Unlock()
	return transport, nil
}

// Send implements edge.Pipe by tunneling to the ICE session at the other node.
func (p *resumedParticipant) Send(protected []byte) error {
	if !p.m.cfg.Tunnels.Tunnel(p.from, p.move, true, false, linkClass(protected), protected) {
		return errTunnel
	}
	return nil
}

// handleTunneled handles a protected packet from the tunnel.
func (p *resumedParticipant) handleTunneled(packet []byte, uplink bool) {
	if !uplink {
		return
	}
	p.mu.Lock()
	transport := p.transport
	if p.buffered != nil || transport == nil {
		if !p.closed && len(p.buffered) < maxBufferedPackets {
			p.buffered = append(p.buffered, append([]byte(nil), packet...))
		}
		transport = nil
	}
	p.mu.Unlock()
	if transport != nil {
		transport.Deliver(packet)
	}
}

// startDelivery delivers the client's packets to the transport, starting with the buffered ones.
func (p *resumedParticipant) startDelivery() {
	for {
		p.mu.Lock()
		buffered, transport := p.buffered, p.transport
		p.buffered = nil
		p.mu.Unlock()
		if len(buffered) == 0 || transport == nil {
			return
		}
		for _, packet := range buffered {
			transport.Deliver(packet)
		}
	}
}

// close forgets the participant and closes the tunnel. With sendDrop it tells the other node that its ICE session is
// no longer needed.
func (p *resumedParticipant) close(sendDrop bool) {
	p.mu.Lock()
	closed := p.closed
	p.closed = true
	p.buffered = nil
	p.mu.Unlock()
	if closed {
		return
	}
	p.m.mu.Lock()
	if p.m.resumed[p.clientJID] == p {
		delete(p.m.resumed, p.clientJID)
	}
	p.m.mu.Unlock()
	if p.from == "" {
		return
	}
	if sendDrop {
		p.m.cfg.Mesh.SendDirect(p.from, wire.CancelMove{Room: p.roomJID, Move: p.move})
	}
	p.m.cfg.Tunnels.CloseTunnel(p.from, p.move, true)
}

// ClientResumed notes that a client has resumed its stream here. It reports whether the client is a
// resumedParticipant, whose ICE is then restarted.
func (m *Mover) ClientResumed(fullJID string) bool {
	m.mu.Lock()
	p := m.resumed[fullJID]
	m.mu.Unlock()
	if p == nil {
		return false
	}
	p.mu.Lock()
	busy := p.restarting || p.closed || p.transport == nil
	p.resumedAgain = p.restarting
	p.restarting = true
	p.mu.Unlock()
	if !busy {
		m.spawn(p.restartICE)
	}
	return true
}

// ClientClosed notes that a client's session has ended.
func (m *Mover) ClientClosed(fullJID string) {
	m.mu.Lock()
	p := m.resumed[fullJID]
	m.mu.Unlock()
	if p != nil {
		p.close(true)
	}
}

// restartICE moves the client to a new ICE session at this node, or reinvites it if that fails.
func (p *resumedParticipant) restartICE() {
	transport := p.opened()
	err := p.m.Restart(p.roomJID, p.endpoint, transport, nil)
	switch {
	case err == nil, errors.Is(err, errWithdrawn), errors.Is(err, conference.ErrMediaEnded):
		p.close(true)
		return
	case errors.Is(err, ErrNotOffered):
		p.mu.Lock()
		retry := p.resumedAgain
		// retry when the client resumes
		p.resumedAgain = false
		p.restarting = retry
		p.mu.Unlock()
		if retry {
			p.m.spawn(p.restartICE)
		}
		return
	}
	p.m.cfg.Log.Info("reinviting a participant whose ICE restart failed after it resumed here", "participant", p.endpoint, "reason", err)
	if err := p.m.cfg.Rooms.RestartMedia(p.m.ctx, p.roomJID, p.endpoint, transport); err != nil {
		p.m.cfg.Log.Warn("cannot reinvite a participant", "participant", p.endpoint, "error", err)
	}
	p.close(true)
}

// AwaitingICERestart returns how many participants have no ICE session at this node yet.
func (m *Mover) AwaitingICERestart() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.resumed)
}
