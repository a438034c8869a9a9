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

// guest is a participant that followed its client to this node and has no ICE session here yet: the session is at the
// previous node, or died with it. ICE is restarted as soon as the client's WebSocket is here.
type guest struct {
	m        *Mover
	from     identity.Name // the node with the ICE session; empty if there is none
	move     uint32
	jid      string
	full     string // full JID
	endpoint room.EndpointID

	mu   sync.Mutex
	leg  *edge.Transport
	held [][]byte // protected packets that arrived before the transport
	home bool
	back bool // the client resumed again during the restart
	over bool
}

// maxGuests bounds the participants that have no ICE session here yet.
const mostGuests = 1024

// handleGuestTake adopts a participant whose client has reconnected to this node, and answers with Taken.
func (m *Mover) take(from identity.Name, f wire.Take) {
	defer clear(f.Value)
	code := wire.CodeOK
	if err := m.welcome(from, f); err != nil {
		code = wire.CodeBusy
		m.cfg.Log.Warn("a participant of another node is not taken", "peer", string(from), "participant", f.Endpoint, "error", err)
	}
	m.cfg.Mesh.Tell(from, wire.Taken{Room: f.Room, Move: f.Move, Code: code})
}

func (m *Mover) welcome(from identity.Name, f wire.Take) error {
	v, err := session.Decode(f.Value)
	if err != nil {
		return err
	}
	defer v.Wipe()
	if v.Endpoint != f.Endpoint || v.Room != f.Room || v.Epoch != f.Epoch || m.cfg.IsExpected == nil || !m.cfg.IsExpected(v.Stream.ResumeToken) {
		return errForeign
	}
	g := &guest{m: m, from: from, move: f.Move, jid: f.Room, endpoint: f.Endpoint}
	m.cfg.Mesh.OpenTunnel(from, f.Move, true, g.sealed)
	ctx, cancel := context.WithTimeout(m.life, takeTime)
	defer cancel()
	return g.settle(ctx, v, false, f.Pulls)
}

// Restore continues a participant from serialized state: the standby record of a dead node, whose counters have been
// advanced, or a participant without media.
func (m *Mover) Restore(ctx context.Context, v *session.Participant, dead bool) error {
	g := &guest{m: m, jid: v.Room, endpoint: v.Endpoint}
	return g.settle(ctx, v, dead, nil)
}

// adopt makes the participant local.
func (g *guest) settle(ctx context.Context, v *session.Participant, dead bool, pulls []wire.Pull) error {
	stream, err := g.m.cfg.Import(v.Stream, dead)
	if err != nil {
		g.end(false)
		return err
	}
	defer stream.Settle()
	g.full = stream.JID()
	arrival := conference.Arrival{Participant: v, Session: stream, From: g.from, Subscriptions: pulls, AfterCrash: dead}
	if len(v.Media.LocalKey) > 0 {
		arrival.Open = func(r conference.TransportReceiver) (conference.Transport, error) { return g.open(v.Media, r) }
		if !g.m.host(g) {
			g.end(false)
			stream.Close("")
			return errors.New("there are too many whose path is not here")
		}
	}
	if err := g.m.cfg.Rooms.Adopt(ctx, g.jid, []conference.Arrival{arrival}); err != nil {
		g.end(false)
		stream.Close("")
		return err
	}
	g.begin()
	return nil
}

// addGuest tracks a guest until it has an ICE session here. It reports false if the limit is reached.
func (m *Mover) host(g *guest) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed || len(m.guests) >= mostGuests {
		return false
	}
	m.guests[g.full] = g
	return true
}

func (g *guest) open(media session.Media, r conference.TransportReceiver) (conference.Transport, error) {
	leg, err := g.m.cfg.Edge.Import(media, r)
	if err != nil {
		return nil, fmt.Errorf("open the leg of a guest: %w", err)
	}
	if g.from != "" {
		leg.SetPipe(g)
	}
	g.mu.Lock()
	g.leg = leg
	g.mu.Unlock()
	return leg, nil
}

// Send implements edge.Pipe by tunneling to the ICE session at the other node.
func (g *guest) Send(sealed []byte) error {
	if !g.m.cfg.Mesh.Tunnel(g.from, g.move, true, false, class(sealed), sealed) {
		return errTunnel
	}
	return nil
}

// handleTunneled handles a protected packet from the tunnel.
func (g *guest) sealed(packet []byte, uplink bool) {
	if !uplink {
		return
	}
	g.mu.Lock()
	leg := g.leg
	if g.held != nil || leg == nil {
		if !g.over && len(g.held) < mostHeld {
			g.held = append(g.held, append([]byte(nil), packet...))
		}
		leg = nil
	}
	g.mu.Unlock()
	if leg != nil {
		leg.Deliver(packet)
	}
}

// startDelivery delivers the client's packets to the transport, starting with the buffered ones.
func (g *guest) begin() {
	for {
		g.mu.Lock()
		held, leg := g.held, g.leg
		g.held = nil
		g.mu.Unlock()
		if len(held) == 0 || leg == nil {
			return
		}
		for _, packet := range held {
			leg.Deliver(packet)
		}
	}
}

// close forgets the guest and closes the tunnel. With sendDrop it tells the other node that its ICE session is no
// longer needed.
func (g *guest) end(tell bool) {
	g.mu.Lock()
	over := g.over
	g.over, g.held = true, nil
	g.mu.Unlock()
	if over {
		return
	}
	g.m.mu.Lock()
	if g.m.guests[g.full] == g {
		delete(g.m.guests, g.full)
	}
	g.m.mu.Unlock()
	if g.from == "" {
		return
	}
	if tell {
		g.m.cfg.Mesh.Tell(g.from, wire.Drop{Room: g.jid, Move: g.move})
	}
	g.m.cfg.Mesh.CloseTunnel(g.from, g.move, true)
}

// ClientResumed notes that a client has resumed its stream here. It reports whether the client is a guest, whose ICE is
// then restarted.
func (m *Mover) ClientResumed(full string) bool {
	m.mu.Lock()
	g := m.guests[full]
	m.mu.Unlock()
	if g == nil {
		return false
	}
	g.mu.Lock()
	busy := g.home || g.over || g.leg == nil
	g.back, g.home = g.home, true
	g.mu.Unlock()
	if !busy {
		m.spawn(g.bringHome)
	}
	return true
}

// ClientClosed notes that a client's session has ended.
func (m *Mover) ClientClosed(full string) {
	m.mu.Lock()
	g := m.guests[full]
	m.mu.Unlock()
	if g != nil {
		g.end(true)
	}
}

// restartICE moves the client to a new ICE session at this node, or reinvites it if that fails.
func (g *guest) bringHome() {
	g.mu.Lock()
	leg := g.leg
	g.mu.Unlock()
	_, err := g.m.restart(g.jid, g.endpoint, leg)
	switch {
	case err == nil, errors.Is(err, conference.ErrMediaEnded):
		g.end(true)
		return
	case errors.Is(err, errGone):
		g.mu.Lock()
		back := g.back
		g.back, g.home = false, back // retry when the client resumes
		g.mu.Unlock()
		if back {
			g.m.spawn(g.bringHome)
		}
		return
	}
	g.m.cfg.Log.Info("a participant is invited anew where its client came", "participant", g.endpoint, "reason", err)
	ctx, cancel := context.WithTimeout(g.m.life, takeTime)
	defer cancel()
	if err := g.m.cfg.Rooms.RestartMedia(ctx, g.jid, g.endpoint, leg); err != nil {
		g.m.cfg.Log.Warn("invite anew", "participant", g.endpoint, "error", err)
	}
	g.end(true)
}

// AwaitingICERestart returns how many participants have no ICE session at this node yet.
func (m *Mover) AwaitingICERestart() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.guests)
}
