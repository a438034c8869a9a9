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
	m        *Mover
	to       identity.Name
	jid      string
	endpoint room.EndpointID
	move     uint32
	events   chan any // plan.Event, wire.Prepared, conference.Answer
	leg      atomic.Pointer[edge.Transport]
	path     atomic.Pointer[edge.ICESession] // the transport's former session, once it only relays

	// The remaining fields belong to the goroutine of Move.
	offered  wire.Prepared
	answer   conference.Answer
	released conference.Released
}

// Move moves a participant to another node. It returns the outcome and, if anything went wrong, the reason. It may take
// about 12 s.
func (m *Mover) Move(ctx context.Context, jid string, endpoint room.EndpointID, to identity.Name, way plan.Method) (plan.Outcome, error) {
	leg, wants, err := m.cfg.Rooms.Media(ctx, jid, endpoint)
	if err != nil {
		return plan.Stayed, fmt.Errorf("move %s: %w", endpoint, err)
	}
	d := &departure{m: m, to: to, jid: jid, endpoint: endpoint, events: make(chan any, 64)}
	if l, ok := leg.(*edge.Transport); ok && l != nil {
		d.leg.Store(l)
	} else {
		way = plan.NoMedia
	}
	m.mu.Lock()
	if m.closed {
		m.mu.Unlock()
		return plan.Stayed, errors.New("move: closed")
	}
	m.last = m.last%(wire.FirstTunnel-1) + 1
	d.move = m.last
	m.departures[departureKey{to, d.move}] = d
	m.running.Add(1)
	m.mu.Unlock()
	defer m.running.Done()

	m.cfg.Mesh.OpenTunnel(to, d.move, false, d.sealed)
	p := plan.New(time.Now(), way)
	if !m.cfg.Mesh.Tell(to, wire.Prepare{Room: jid, Endpoint: endpoint, Move: d.move, Wants: wants}) {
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
	var why error
	todo := []plan.Effect(nil)
	for p.Outcome() == plan.InProgress || len(todo) > 0 {
		if len(todo) > 0 {
			next, err := d.do(ctx, p, todo[0])
			if todo = todo[1:]; err != nil {
				why = err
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
				if event = plan.Prepared; e.Code != wire.CodeOK {
					event = plan.Refused
				}
				d.offered = e
			case conference.Answer:
				d.answer = e
			}
			todo = p.Handle(time.Now(), event)
		case <-timer.C:
			todo = p.Tick(time.Now())
		case <-d.m.life.Done():
			return errors.New("the node stops")
		}
	}
	if why == nil && (p.Outcome() == plan.Stayed || p.Outcome() == plan.Unconfirmed) {
		why = errors.New("the other node did not answer, or its path did not work")
	}
	return why
}

// apply carries out an effect and returns the event that results immediately, if any.
func (d *departure) do(ctx context.Context, p *plan.Move, e plan.Effect) (plan.Event, error) {
	rooms := d.m.cfg.Rooms
	answered := func(a conference.Answer) { d.post(a) }
	switch e {
	case plan.SendICERestart:
		if err := rooms.Restart(ctx, d.jid, d.endpoint, d.to, transport(d.offered), answered); err != nil {
			return plan.SignalingFailed, err
		}
	case plan.SendInvite:
		d.duplicate(false)
		d.leg.Store(nil)
		if err := rooms.Reinvite(ctx, d.jid, d.endpoint, d.to, transport(d.offered), answered); err != nil {
			return plan.SignalingFailed, err
		}
	case plan.ForwardAnswer:
		d.m.cfg.Mesh.Tell(d.to, wire.Answered{Room: d.jid, Move: d.move, Ufrag: d.answer.Ufrag, Pwd: d.answer.Pwd})
	case plan.DuplicateMedia:
		d.duplicate(true)
	case plan.Release:
		return d.hand(ctx)
	case plan.Transfer:
		d.giveAway(p.Method())
	case plan.Rollback:
		return 0, d.takeBack(ctx)
	case plan.SendDrop:
		d.duplicate(false)
		d.m.cfg.Mesh.Tell(d.to, wire.Drop{Room: d.jid, Move: d.move, Ours: true})
	case plan.Done:
	}
	return 0, nil
}

func (d *departure) hand(ctx context.Context) (plan.Event, error) {
	ctx, cancel := context.WithTimeout(ctx, plan.ReleaseTimeout)
	defer cancel()
	released, err := d.m.cfg.Rooms.HandOver(ctx, d.jid, d.endpoint, d.to)
	if released.Participant == nil {
		return plan.ReleaseFailed, err
	}
	d.released = released
	if d.m.cfg.OnDeparture != nil {
		d.m.cfg.OnDeparture(released.Participant.Stream, d.endpoint, d.to)
	}
	if l, ok := released.Transport.(*edge.Transport); ok && l != nil && l.ICESession() != nil {
		d.path.Store(l.ICESession())
		if len(released.Participant.Media.LocalKey) == 0 { // the client never connected
			l.Close()
			d.path.Store(nil)
		}
	}
	return plan.Released, err
}

// transfer sends the participant with the credentials of the new ICE session.
func (d *departure) giveAway(way plan.Method) {
	v := d.released.Participant
	media := &v.Media
	switch way {
	case plan.NoMedia:
		media.Wipe()
	default:
		media.LocalUfrag, media.LocalPwd = d.offered.Ufrag, d.offered.Pwd
		media.RemoteUfrag, media.RemotePwd = d.answer.Ufrag, d.answer.Pwd
		if d.answer.Fingerprint != "" {
			media.RemoteFingerprint = d.answer.Fingerprint
		}
	}
	d.send()
}

// sendTake sends the participant and turns the old ICE session into a relay.
func (d *departure) send() {
	v := d.released.Participant
	if d.m.cfg.PinSessions && len(v.Media.LocalKey) > 0 {
		v.Media.Wipe()
	}
	encoded := session.Encode(v)
	d.m.cfg.Mesh.Tell(d.to, wire.Take{
		Room: d.jid, Endpoint: d.endpoint, Move: d.move, Epoch: v.Epoch, Value: encoded, Pulls: d.released.Subscriptions,
	})
	clear(encoded)
	if p := d.path.Load(); p != nil {
		p.Redirect(func(sealed []byte) { d.m.cfg.Mesh.Tunnel(d.to, d.move, false, true, class(sealed), sealed) })
	}
}

// rollback restores a participant that the other node rejected or did not confirm.
func (d *departure) takeBack(ctx context.Context) error {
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
	l := d.leg.Load()
	switch {
	case l == nil:
	case on:
		l.DuplicateTo(downlink{d})
	default:
		l.DuplicateTo(nil)
	}
}

// downlink adapts the tunnel to an edge.Pipe towards the client.
type downlink struct{ d *departure }

var errTunnel = errors.New("the tunnel does not take packets")

// Send implements edge.Pipe.
func (p downlink) Send(sealed []byte) error {
	if !p.d.m.cfg.Mesh.Tunnel(p.d.to, p.d.move, false, false, class(sealed), sealed) {
		return errTunnel
	}
	return nil
}

// handleTunneled handles a protected packet from the tunnel.
func (d *departure) sealed(packet []byte, uplink bool) {
	if !uplink {
		if p := d.path.Load(); p != nil {
			_ = p.Send(packet) // best effort: the new session is the primary one
		}
		return
	}
	if l := d.leg.Load(); l != nil && l.Deliver(packet) {
		return
	}
	d.m.cfg.Mesh.Tunnel(d.to, d.move, false, true, class(packet), packet)
}

// finish cleans up after a move. The old ICE session keeps relaying for relayDuration first.
func (d *departure) finish(p *plan.Move) {
	if v := d.released.Participant; v != nil {
		v.Wipe()
	}
	if d.path.Load() == nil || p.Outcome() == plan.Stayed {
		d.over()
		return
	}
	d.m.running.Go(func() {
		select {
		case <-time.After(pipeTime):
		case <-d.m.life.Done():
		}
		d.m.cfg.Mesh.Tell(d.to, wire.Drop{Room: d.jid, Move: d.move, Ours: true})
		d.over()
	})
}

// close forgets the departure and closes its tunnel and ICE session.
func (d *departure) over() {
	d.m.mu.Lock()
	delete(d.m.departures, departureKey{d.to, d.move})
	d.m.mu.Unlock()
	d.m.cfg.Mesh.CloseTunnel(d.to, d.move, false)
	if path := d.path.Load(); path != nil {
		path.Close()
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
