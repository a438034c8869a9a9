package conference

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/mesh/exchange"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/bridge"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// Released is a participant that left a conference without the others noticing. It holds everything that another node
// needs to continue its session.
type Released struct {
	Participant *session.Participant
	// Transport is frozen and buffers what the client sends in the meantime. It is nil if the participant had no media.
	Transport Transport
	// Subscriptions are the participant's sources that this node still needs, if the destination is known. They are to
	// be sent to that node with the participant.
	Subscriptions []wire.Subscription
}

// releaseRequest is a pending call of [Rooms.Release].
type releaseRequest struct {
	endpoints []room.EndpointID
	to        identity.Name // "" if the destination is unknown
	done      chan<- releaseResult
}

type releaseResult struct {
	released []Released
	err      error
}

// Release takes participants out of a room, all at the same moment: first their input stops, then their output, and
// then their state is read. Nobody is notified. A media session that is not connected yet or that carries SCTP ends, and
// is restarted at the participant's next node.
func (r *Rooms) Release(ctx context.Context, jid string, endpoints []room.EndpointID) ([]Released, error) {
	return r.release(ctx, jid, endpoints, "")
}

// HandOver releases one participant, with or without media, to a node that has a link to this one. The remaining
// participants keep receiving its sources, now from that node.
func (r *Rooms) HandOver(ctx context.Context, jid string, endpoint room.EndpointID, to identity.Name) (Released, error) {
	released, err := r.release(ctx, jid, []room.EndpointID{endpoint}, to)
	if len(released) == 0 {
		return Released{}, err
	}
	return released[0], err
}

func (r *Rooms) release(ctx context.Context, jid string, endpoints []room.EndpointID, to identity.Name) ([]Released, error) {
	done := make(chan releaseResult, 1)
	request := &releaseRequest{endpoints, to, done}
	aborted, err := r.request(jid, false, func(c *Conference, now time.Time) { c.departures.start(now, request) })
	if err != nil {
		return nil, fmt.Errorf("release participants: %w", err)
	}
	select {
	case result := <-done:
		return result.released, result.err
	case <-aborted:
		return nil, fmt.Errorf("release participants: %w", errAborted)
	case <-ctx.Done():
	}
	// Only the loop knows whether the release has happened, and a released participant must not be dropped.
	if r.post(jid, false, func(c *Conference, _ time.Time) { c.departures.cancel(request, ctx.Err()) }) != nil {
		return nil, fmt.Errorf("release participants: %w", ctx.Err())
	}
	select {
	case result := <-done:
		return result.released, result.err
	case <-aborted:
		return nil, fmt.Errorf("release participants: %w", errAborted)
	}
}

// Media returns a participant's transport, which is nil if it has no media, and the sources that it receives.
func (r *Rooms) Media(ctx context.Context, jid string, endpoint room.EndpointID) (Transport, []wire.SourceDemand, error) {
	type media struct {
		transport Transport
		wants     []wire.SourceDemand
	}
	found := make(chan media, 1)
	err := r.call(ctx, jid, func(c *Conference, _ time.Time) error {
		p := c.roster.local[endpoint]
		if p == nil {
			return errNoMedia
		}
		var m media
		if p.hasMedia() {
			m.transport = p.transport
		}
		for _, w := range c.SFU.Subscriptions(endpoint) {
			m.wants = append(m.wants, wire.SourceDemand{Source: w.Source, Height: w.Height})
		}
		found <- m
		return nil
	})
	if err != nil {
		return nil, nil, err
	}
	m := <-found
	return m.transport, m.wants, nil
}

// departures is the sending side of a hand-over: it exports local participants and turns them into remote ones.
type departures struct {
	*core
	part.Base
	locals   *locals
	jingle   *jingle
	catchUp  *catchUp
	visitors *visitors
	remotes  *remotes
	exchange *exchange.Exchange

	requests  []*releaseRequest // waiting until all their streams are suspended
	holdUntil time.Time         // see inProgress
}

// inProgress reports whether a participant has left for another node and has not appeared there yet. An empty room
// stays open meanwhile: the other node gets the room state only from a holder, and the participant may be taken back.
func (d *departures) inProgress(now time.Time) bool {
	return now.Before(d.holdUntil) && len(d.roster.orphans) > 0
}

func (d *departures) holdRoom(now time.Time) { d.holdUntil = now.Add(leaveTimeout) }

// Next wakes the loop, which then closes the empty room.
func (d *departures) Next(now time.Time) time.Time {
	if !d.inProgress(now) {
		return time.Time{}
	}
	return d.holdUntil
}

func (d *departures) start(now time.Time, r *releaseRequest) {
	for _, id := range r.endpoints {
		p := d.roster.local[id]
		if p == nil || p.visit != nil {
			r.done <- releaseResult{err: fmt.Errorf("release %s: no such participant", id)}
			return
		}
		if p.transport != nil && !p.focus.Active() {
			d.jingle.closeMedia(now, p)
		}
		if !p.isSuspended() {
			p.session.Suspend()
		}
	}
	d.requests = append(d.requests, r)
	d.releaseSuspended(now)
}

// cancel fails a request if it is still pending.
func (d *departures) cancel(r *releaseRequest, reason error) {
	if i := slices.Index(d.requests, r); i >= 0 {
		d.requests = slices.Delete(d.requests, i, i+1)
		r.done <- releaseResult{err: fmt.Errorf("release participants: %w", reason)}
	}
}

// streamResumed suspends p's stream again if it resumed before the others of its request were ready.
func (d *departures) streamResumed(p *participant) {
	for _, r := range d.requests {
		if slices.Contains(r.endpoints, p.endpoint) {
			p.session.Suspend()
		}
	}
}

// releaseSuspended completes the requests whose streams are all suspended. Every stanza that such a stream has counted
// has been applied.
func (d *departures) releaseSuspended(now time.Time) {
	d.requests = slices.DeleteFunc(d.requests, func(r *releaseRequest) bool {
		var leaving []*participant
		for _, id := range r.endpoints {
			p := d.roster.local[id]
			if p == nil || p.visit != nil {
				r.done <- releaseResult{err: fmt.Errorf("release %s: the participant has left", id)}
				return true
			}
			if !p.isSuspended() {
				return false
			}
			leaving = append(leaving, p)
		}
		r.done <- releaseResult{released: d.release(now, leaving, r.to)}
		return true
	})
}

func (d *departures) release(now time.Time, leaving []*participant, to identity.Name) []Released {
	for _, p := range leaving {
		d.jingle.replaceStaleSSRCs(now, p)
		if p.transport != nil {
			p.transport.Hold()
			d.flushStats(now, p)
		}
	}
	var released []Released
	for _, p := range leaving {
		if to != "" && d.cfg.OnHandOver != nil {
			d.cfg.OnHandOver(p.jid, to)
		}
		released = append(released, d.export(p))
	}
	for i, p := range leaving {
		d.channelAccess.revoke(p.endpoint)
		if p.channel != nil {
			p.channel.Close(bridge.StatusNormal, "the session moves")
		}
		p.transport = nil
		if to != "" {
			d.makeRemote(now, p, to, &released[i])
			continue
		}
		if p.media != nil {
			p.media = nil
			d.Effects.ApplySFU(now, d.SFU.Leave(now, p.endpoint))
		}
		d.Effects.ApplyMUC(now, d.MUC.Remove(now, p.jid, muc.Moved))
		d.locals.remove(p)
	}
	return released
}

func (d *departures) export(p *participant) Released {
	state := &session.Participant{Room: d.JID, Endpoint: p.endpoint, Jingle: p.focus.Export()}
	for carrier := range part.All[part.SessionCarrier](&d.Room) {
		carrier.Export(p, state)
	}
	state.Epoch, state.Contested = p.owner.Release()
	state.Revived = p.owner.IsRevived()
	state.Occupancy, _ = d.catchUp.exportOccupancy(p, d.catchUp.currentView())
	state.Main = d.visitors.membership(p)
	if p.transport != nil {
		state.Forwarding = p.media.Export()
		var err error
		state.Media, err = p.transport.Export()
		if err != nil { // the DTLS handshake was in progress, or the transport carries SCTP
			d.Log.Info("release without media", "participant", p.endpoint, "error", err)
			p.transport.Close()
			p.transport = nil
		}
	} else {
		state.Forwarding.Constraints = p.preferences.Constraints().Raw
	}
	state.Jingle.Sources = p.completeSources(state.Jingle.Sources)
	state.Forwarding.AudioSubscription = p.preferences.EncodeAudio()
	state.Stream = p.session.Export()
	return Released{Participant: state, Transport: p.transport}
}

// makeRemote turns the exported participant p into a participant of the node to.
func (d *departures) makeRemote(now time.Time, p *participant, to identity.Name, out *Released) {
	// Subscriptions that linger from its arrival may have ended at the other node, so new ones travel with it.
	d.exchange.StopLingering(p.endpoint)
	media, layers, effects := d.SFU.Depart(now, p.endpoint, d.exchange.Feedback())
	if media == nil { // it had no media
		media = d.SFU.JoinRemote(now, p.endpoint, d.exchange.Feedback())
	}
	out.Participant.Forwarding.Layers = layers
	o, _ := d.MUC.Occupant(string(p.endpoint))
	d.Effects.ApplyMUC(now, d.MUC.Remove(now, p.jid, muc.Moved))
	d.locals.remove(p)
	p.media = nil
	d.holdRoom(now)
	r := &remote{node: to, media: media, away: p.isAway(), occupant: room.Occupant{
		Endpoint: p.endpoint, JID: p.jid, Joined: o.Joined, Epoch: out.Participant.Epoch, Presence: o.Presence,
		Sources: d.MUC.AllowedSources(o.Nick, p.sources),
	}}
	d.remotes.list(r)
	r.media.SetRTT(d.cfg.Mesh.RTT(to))
	d.exchange.DisarmBackups(p.endpoint, to)
	out.Subscriptions = d.exchange.CaptureSubscriptions(func() {
		d.Effects.ApplySFU(now, effects)
		d.remotes.syncSources(now, r)
	})
	d.jingle.recount(now) // for a moment it was neither local nor remote
}
