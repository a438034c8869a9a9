package handover

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/node/handover/plan"
)

// departure is one participant's move from this node to another.
type departure struct {
	m         *Mover
	to        identity.Name
	jid       string
	endpoint  room.EndpointID
	move      uint32
	events    chan any // plan.Event, wire.Prepared, conference.Answer
	transport atomic.Pointer[edge.Transport]
	session   atomic.Pointer[edge.ICESession] // the transport's former session, once it only relays

	// The remaining fields belong to the goroutine of Move.
	offered  wire.Prepared
	answer   conference.Answer
	released conference.Released
	pinned   bool // the keys of released stay at this node
}

func (m *Mover) keysArePinned(endpoint room.EndpointID) bool {
	return m.cfg.PinSessions || m.cfg.KeysArePinned != nil && m.cfg.KeysArePinned(endpoint)
}

// Move moves a participant to another node. It returns the outcome and, if anything went wrong, the reason. It may take
// about 12 s.
func (m *Mover) Move(ctx context.Context, jid string, endpoint room.EndpointID, to identity.Name, method plan.Method) (plan.Outcome, error) {
	pending, err := m.beginOffer(ctx, endpoint, true)
	if err != nil {
		return plan.Stayed, fmt.Errorf("move %s: %w", endpoint, err)
	}
	defer pending.settle()
	transport, wants, err := m.cfg.Rooms.Media(ctx, jid, endpoint)
	if err != nil {
		return plan.Stayed, fmt.Errorf("move %s: %w", endpoint, err)
	}
	d := &departure{m: m, to: to, jid: jid, endpoint: endpoint, events: make(chan any, 64)}
	if t, ok := transport.(*edge.Transport); ok && t != nil {
		d.transport.Store(t)
		needsNewKeys := t.CarriesSCTP() || m.keysArePinned(endpoint)
		if needsNewKeys && method == plan.ICERestart {
			method = plan.Reinvite
		}
	} else {
		method = plan.NoMedia
	}
	m.mu.Lock()
	if m.closed {
		m.mu.Unlock()
		return plan.Stayed, errors.New("move: closed")
	}
	m.lastMove = m.lastMove%(wire.FirstTunnel-1) + 1
	d.move = m.lastMove
	m.departures[departureKey{to, d.move}] = d
	m.running.Add(1)
	m.mu.Unlock()
	defer m.running.Done()

	m.cfg.Tunnels.OpenTunnel(to, d.move, false, d.handleTunneled)
	p := plan.New(time.Now(), method)
	if !m.cfg.Mesh.SendDirect(to, wire.Prepare{Room: jid, Endpoint: endpoint, Move: d.move, Sources: wants}) {
		d.post(plan.LinkLost)
	}
	err = d.run(ctx, p)
	d.finish(p)
	return p.Outcome(), err
}

// run drives the plan until it has an outcome.
func (d *departure) run(ctx context.Context, p *plan.Move) error {
	timer := time.NewTimer(time.Until(p.Next()))
	defer timer.Stop()
	var reason error
	todo := []plan.Effect(nil)
	for p.Outcome() == plan.InProgress || len(todo) > 0 {
		if len(todo) > 0 {
			next, err := d.apply(ctx, p, todo[0])
			todo = todo[1:]
			if err != nil {
				reason = err
			}
			if next != 0 {
				todo = append(todo, p.Handle(time.Now(), next)...)
			}
			continue
		}
		timer.Reset(time.Until(p.Next()))
		select {
		case e := <-d.events:
			event := plan.Answered
			switch e := e.(type) {
			case plan.Event:
				event = e
			case wire.Prepared:
				event = plan.Prepared
				if e.Code != wire.CodeOK {
					event = plan.Refused
				}
				d.offered = e
			case conference.Answer:
				d.answer = e
			}
			todo = p.Handle(time.Now(), event)
		case <-timer.C:
			todo = p.Tick(time.Now())
		case <-d.m.ctx.Done():
			return errors.New("the node is stopping")
		}
	}
	if reason == nil && (p.Outcome() == plan.Stayed || p.Outcome() == plan.Unconfirmed) {
		reason = errors.New("the other node did not answer, or ICE to it failed")
	}
	return reason
}

// apply carries out an effect and returns the event that results immediately, if any.
func (d *departure) apply(ctx context.Context, p *plan.Move, e plan.Effect) (plan.Event, error) {
	rooms := d.m.cfg.Rooms
	answered := func(a conference.Answer) { d.post(a) }
	switch e {
	case plan.SendICERestart:
		if err := rooms.Restart(ctx, d.jid, d.endpoint, d.to, jingleTransport(d.offered, d.transport.Load().Nomination()), answered); err != nil {
			return plan.SignalingFailed, err
		}
	case plan.SendInvite:
		d.duplicate(false)
		d.transport.Store(nil)
		if err := rooms.Reinvite(ctx, d.jid, d.endpoint, d.to, jingleTransport(d.offered, 0), answered); err != nil {
			return plan.SignalingFailed, err
		}
	case plan.ForwardAnswer:
		d.m.cfg.Mesh.SendDirect(d.to, wire.ClientCredentials{Room: d.jid, Move: d.move, Ufrag: d.answer.Ufrag, Pwd: d.answer.Pwd})
	case plan.DuplicateMedia:
		d.duplicate(true)
	case plan.Release:
		return d.release(ctx)
	case plan.Transfer:
		d.transfer(p.Method())
	case plan.Rollback:
		return 0, d.rollback(ctx)
	case plan.SendDrop:
		d.duplicate(false)
		d.m.cfg.Mesh.SendDirect(d.to, wire.CancelMove{Room: d.jid, Move: d.move, Ours: true})
	case plan.Done:
	}
	return 0, nil
}

func (d *departure) release(ctx context.Context) (plan.Event, error) {
	ctx, cancel := context.WithTimeout(ctx, plan.ReleaseTimeout)
	defer cancel()
	d.pinned = d.m.keysArePinned(d.endpoint)
	released, err := d.m.cfg.Rooms.HandOver(ctx, d.jid, d.endpoint, d.to)
	if released.Participant == nil {
		return plan.ReleaseFailed, err
	}
	d.released = released
	if t, ok := released.Transport.(*edge.Transport); ok && t != nil && t.ICESession() != nil {
		d.session.Store(t.ICESession())
		if len(released.Participant.Media.LocalKey) == 0 { // the client never connected
			t.Close()
			d.session.Store(nil)
		}
	}
	return plan.Released, err
}

// transfer sends the participant with the credentials of the new ICE session.
func (d *departure) transfer(method plan.Method) {
	v := d.released.Participant
	media := &v.Media
	switch method {
	case plan.NoMedia:
		media.Wipe()
	default:
		media.LocalUfrag = d.offered.Ufrag
		media.LocalPwd = d.offered.Pwd
		media.RemoteUfrag = d.answer.Ufrag
		media.RemotePwd = d.answer.Pwd
		if d.answer.Fingerprint != "" {
			media.RemoteFingerprint = d.answer.Fingerprint
		}
	}
	d.sendTransfer()
}

// sendTransfer sends the participant and turns the old ICE session into a relay.
func (d *departure) sendTransfer() {
	v := d.released.Participant
	if d.pinned && len(v.Media.LocalKey) > 0 {
		v.Media.Wipe()
	}
	encoded := session.Encode(v)
	d.m.cfg.Mesh.SendDirect(d.to, wire.Transfer{
		Room: d.jid, Endpoint: d.endpoint, Move: d.move, Epoch: v.Epoch, Value: encoded, Subscriptions: d.released.Subscriptions,
	})
	clear(encoded)
	if p := d.session.Load(); p != nil {
		p.Redirect(func(protected []byte) {
			d.m.cfg.Tunnels.Tunnel(d.to, d.move, false, true, linkClass(protected), protected)
		})
	}
}

// rollback restores a participant that the other node rejected or did not confirm.
func (d *departure) rollback(ctx context.Context) error {
	v := d.released.Participant
	s, err := d.m.cfg.Import(v.Stream, false)
	if err != nil {
		return err
	}
	defer s.Settle()
	// The client uses an ICE session that no node serves, so it is reinvited when it is back.
	v.Media = session.Media{}
	if err := d.m.cfg.Rooms.Adopt(ctx, d.jid, []conference.Arrival{{Participant: v, Session: s, TakenBack: true}}); err != nil {
		s.Close("")
		return err
	}
	return nil
}

// duplicate starts or stops sending on both ICE sessions.
func (d *departure) duplicate(on bool) {
	t := d.transport.Load()
	switch {
	case t == nil:
	case on:
		t.DuplicateTo(downlink{d})
	default:
		t.DuplicateTo(nil)
	}
}

// downlink adapts the tunnel to an edge.Pipe towards the client.
type downlink struct{ d *departure }

var errTunnel = errors.New("the tunnel does not accept packets")

// Send implements edge.Pipe.
func (p downlink) Send(protected []byte) error {
	if !p.d.m.cfg.Tunnels.Tunnel(p.d.to, p.d.move, false, false, linkClass(protected), protected) {
		return errTunnel
	}
	return nil
}

// handleTunneled handles a protected packet from the tunnel.
func (d *departure) handleTunneled(packet []byte, uplink bool) {
	if !uplink {
		if p := d.session.Load(); p != nil {
			_ = p.Send(packet) // best effort: the new session is the primary one
		}
		return
	}
	if t := d.transport.Load(); t != nil && t.Deliver(packet) {
		return
	}
	d.m.cfg.Tunnels.Tunnel(d.to, d.move, false, true, linkClass(packet), packet)
}

// finish cleans up after a move. The old ICE session keeps relaying for relayDuration first.
func (d *departure) finish(p *plan.Move) {
	if v := d.released.Participant; v != nil {
		v.Wipe()
	}
	end := func() {
		d.m.cfg.Mesh.SendDirect(d.to, wire.CancelMove{Room: d.jid, Move: d.move, Ours: true})
		d.close()
	}
	switch {
	case p.Outcome() == plan.Stayed: // the plan has cancelled it
		d.close()
	case p.Outcome() == plan.InProgress: // this node stops, and a Transfer that is under way must still be taken
		d.close()
	case d.session.Load() == nil:
		end()
	default:
		d.m.running.Go(func() {
			select {
			case <-time.After(relayDuration):
			case <-d.m.ctx.Done():
			}
			end()
		})
	}
}

// close forgets the departure and closes its tunnel and ICE session.
func (d *departure) close() {
	d.m.mu.Lock()
	delete(d.m.departures, departureKey{d.to, d.move})
	d.m.mu.Unlock()
	d.m.cfg.Tunnels.CloseTunnel(d.to, d.move, false)
	if s := d.session.Load(); s != nil {
		s.Close()
	}
}

// post passes an event to the goroutine of the move. A move has few events, so a full queue means that it is no longer
// read.
func (d *departure) post(e any) {
	select {
	case d.events <- e:
	default:
	}
}

func (d *departure) prepared(f wire.Prepared) { d.post(f) }

func (d *departure) pathState(s wire.State) {
	switch s {
	case wire.PathValid:
		d.post(plan.PairValid)
	case wire.PathLost:
		d.post(plan.ICEFailed)
	}
}

func (d *departure) taken(code wire.Code) {
	if code == wire.CodeOK {
		d.post(plan.Taken)
	} else {
		d.post(plan.Rejected)
	}
}

func (d *departure) lost()     { d.post(plan.ICEFailed) }
func (d *departure) unlinked() { d.post(plan.LinkLost) }
