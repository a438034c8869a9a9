package conference

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/mesh/exchange"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
	"github.com/atoll-mesh/atoll/signaling/focus"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// Arrival is a participant that another node released, with the session and transport that serve it here.
type Arrival struct {
	Participant   *session.Participant
	Session       Session
	From          identity.Name       // its former node, or "" if that is unknown
	Subscriptions []wire.Subscription // that node's subscriptions to its sources
	// AfterCrash means that its node is taken for dead. Unless the transport has a route to the client, media starts when
	// the transport ticks; an earlier keyframe would be lost.
	AfterCrash bool
	// Planned means that its node has sent it here, and that it has not followed its client.
	Planned bool
	// TakenBack means that this node released it, and the other node has not confirmed the adoption.
	TakenBack bool
	// Open returns the transport that continues the participant's media. If it is nil, the participant has no media
	// and is invited once its stream has resumed.
	Open func(TransportReceiver) (Transport, error)

	owner *session.Ownership
	// isVisitor means that a breakout room has just adopted it, and that the main room follows.
	isVisitor bool
}

// Adopt takes participants into a room as if they had always been here. Nobody is notified. Once it has returned,
// their transports may be given the clients' packets, and their state may be wiped. An adoption that the room has begun outlasts ctx.
func (r *Rooms) Adopt(ctx context.Context, jid string, arrivals []Arrival) error {
	var crashed []identity.Name
	for _, a := range arrivals {
		if a.AfterCrash {
			crashed = append(crashed, identity.Name(a.Participant.Occupancy.Node))
		}
	}
	call := newPendingCall()
	adopt := whenOpen(call.event(func(c *Conference, now time.Time) error { return c.adopt(now, arrivals) }))
	return r.wait(ctx, jid, true, call, func(c *Conference, now time.Time) {
		for _, node := range crashed {
			c.opening.skip(node)
			c.loop.main.opening.skip(node)
			c.loop.main.inherit(now)
			c.inherit(now)
			c.main.mailbox.Wake()
		}
		adopt(c, now)
	})
}

// adopt takes the arrivals into the room, and those of a breakout room into the main room too.
func (c *Conference) adopt(now time.Time, all []Arrival) error {
	c.channelAccess.adopted.Store(true)
	var errs []error
	var claimed []Arrival
	for _, a := range all {
		var err error
		if a.owner, err = c.claim(a); err != nil {
			errs = append(errs, fmt.Errorf("adopt %s: %w", a.Participant.Endpoint, err))
			continue
		}
		claimed = append(claimed, a)
	}
	if c.IsBreakout {
		return errors.Join(append(errs, c.loop.main.breakouts.adopt(now, c, claimed))...)
	}
	return errors.Join(append(errs, c.arrivals.adopt(now, claimed))...)
}

// arrivals is the receiving side of a hand-over: it imports participants into the engines and the other parts.
type arrivals struct {
	*core
	locals     *locals
	jingle     *jingle
	forwarding *forwarding
	expected   *expectations
	meeting    *meeting
	catchUp    *catchUp
	standby    *standby
	remotes    *remotes
	lobby      *waitingRoom
	exchange   *exchange.Exchange
	access     *access
}

func (as *arrivals) adopt(now time.Time, all []Arrival) error {
	var errs []error
	for _, a := range all {
		if a.AfterCrash {
			as.exchange.AvoidCrashed(now, identity.Name(a.Participant.Occupancy.Node))
		}
		as.roster.withAsker(a.Session, func() {
			if err := as.importParticipant(now, a); err != nil {
				errs = append(errs, fmt.Errorf("adopt %s: %w", a.Participant.Endpoint, err))
			}
		})
	}
	// Sources are set once everybody is here, so that each continues in its former slot.
	for _, a := range all {
		p := as.roster.local[a.Participant.Endpoint]
		if p == nil {
			continue
		}
		if p.transport != nil {
			p.forwarded = as.MUC.AllowedSources(string(p.endpoint), a.Participant.Jingle.Sources)
			as.Effects.ApplySFU(now, as.SFU.SetSources(now, p.endpoint, p.forwarded))
			p.sources = a.Participant.Jingle.Sources
		}
		as.publish(now, p)
	}
	if len(as.roster.local) > 0 {
		as.Register()
	}
	for _, a := range all {
		if p := as.roster.local[a.Participant.Endpoint]; p != nil && p.transport != nil {
			as.forwarding.subscribeVideo(now, p)
			as.forwarding.subscribeAudio(now, p)
		}
	}
	for _, a := range all {
		id := a.Participant.Endpoint
		if as.roster.local[id] != nil {
			as.exchange.ImportSubscriptions(now, a.From, a.Subscriptions)
			as.expected.remove(now, id)
		}
		as.catchUp.start(now, a)
		if p := as.roster.local[id]; p != nil {
			as.lobby.Import(p.jid, a.Participant.Occupancy.Lobby)
			as.Effects.ApplyMUC(now, as.MUC.Greet(now, string(id)))
			as.standby.pushRecords(now, p)
		}
	}
	as.jingle.recount(now)
	return errors.Join(errs...)
}

func (as *arrivals) importParticipant(now time.Time, a Arrival) error {
	state := a.Participant
	if err := as.meeting.prepareArrival(now, state.Occupancy); err != nil {
		return err
	}
	if key := state.Occupancy.HostKey; key != "" {
		as.roster.hostKeys[a.Session.JID()] = part.HostKey{Text: key, WasValid: true}
	}
	var presence *stanza.Element
	var admission []muc.Effect
	as.access.admitReturning(now, func() { admission = as.MUC.Admit(now, a.Session.JID(), state.Occupancy) })
	for _, e := range admission {
		switch e := e.(type) {
		case muc.Write:
			as.Effects.ApplyMUC(now, []muc.Effect{e})
		case muc.Joined:
			presence = e.Presence
		case muc.Updated:
			presence = e.Presence
		}
	}
	o, ok := as.MUC.Occupant(state.Occupancy.Nick)
	if !ok || !o.Local {
		return errors.New("the room refused the occupant")
	}
	if as.roster.remote[state.Endpoint] != nil {
		as.remotes.unlist(state.Endpoint)
		as.exchange.Linger(now, state.Endpoint)
	}
	p := as.locals.newParticipant(now, a.Session, o)
	p.admitted = room.AdmittedUnder(now, state.Occupancy.Passed)
	p.focus.Import(state.Jingle)
	p.owner = a.owner
	as.notifyImport(now, a, o)
	p.featuresKnown = len(state.Jingle.Features) > 0
	p.setSuspended(now)
	p.preferences.Restore(&state.Forwarding)
	if a.Open == nil {
		as.Effects.ApplySFU(now, as.SFU.Leave(now, p.endpoint)) // the SFU may have it as a remote participant
		as.locals.add(p)
		if presence != nil && !p.featuresKnown {
			as.jingle.discoverFeatures(now, p, presence)
		}
		return nil
	}
	if err := as.importMedia(now, p, a); err != nil {
		as.Effects.ApplySFU(now, as.SFU.Leave(now, p.endpoint))
		as.Effects.ApplyMUC(now, as.MUC.Remove(now, p.jid, muc.Moved))
		as.remotes.addIfMoved(now, p.endpoint)
		return err
	}
	as.locals.add(p)
	as.jingle.expectChannel(p)
	as.importSignalledSources(p, a)
	return nil
}

func (as *arrivals) notifyImport(now time.Time, a Arrival, o muc.Occupant) {
	arrival := part.Arrival{Occupant: o, AfterCrash: a.AfterCrash, Planned: a.Planned}
	if !a.isVisitor {
		arrival.Value = a.Participant
	}
	for carrier := range part.All[part.SessionCarrier](&as.Room) {
		carrier.Import(now, arrival)
	}
}

// importMedia continues p's forwarding state and opens its transport.
func (as *arrivals) importMedia(now time.Time, p *participant, a Arrival) error {
	state := a.Participant
	p.channelPassword = state.Jingle.BridgePwd
	// A transport delivers packets as soon as it exists, so the SFU participant has to exist first.
	var egress deferredEgress
	r := as.jingle.newReceiver(p)
	r.Participant = as.SFU.Import(now, p.endpoint, &egress, !p.focus.Rewriting(), &state.Forwarding)
	r.baseline = r.Counters()
	r.counted = packetsOf(r.baseline)
	r.continued = len(state.Media.LocalKey) > 0
	r.connectedAt.Store(now.UnixMilli())
	if a.AfterCrash {
		r.MarkJumped()
	}
	transport, err := a.Open(r)
	if err != nil {
		return err
	}
	egress.transport.Store(&transport)
	p.transport = transport
	p.media = r
	p.hadMedia = true
	if (a.AfterCrash || state.Revived) && len(state.Forwarding.Constraints) > 0 { // it had a bridge channel
		p.channelDeadline = now.Add(channelReconnectTimeout)
		p.hangingChannel = &hangingChannel{until: now.Add(maxChannelDelay)}
	}
	if r.continued && len(state.Forwarding.Constraints) == 0 { // its WebSocket may never have opened
		as.awaitWebSocket(p, now.Add(channelReconnectTimeout))
	}
	routed, ok := transport.(interface{ HasRoute() bool })
	isHandedOver := r.continued && !a.AfterCrash
	if isHandedOver || ok && routed.HasRoute() {
		r.Participant.Connected(now)
		// Chromium sends on the candidate pair on which it last received. This report switches it to the new one.
		_, ssrc := r.ReportSSRCs()
		if err := transport.SendRTCP(packet.AppendRR(nil, ssrc, nil)); err != nil {
			as.Log.Warn("send the first receiver report after a hand-over", "participant", p.endpoint, "error", err)
		}
	}
	return nil
}

// importSignalledSources continues with the SSRCs that were signalled to a client in plain signalling mode. If
// sources have changed since the record of a crashed node, the client may know others. They are then replaced once it can be told.
func (as *arrivals) importSignalledSources(p *participant, a Arrival) {
	if p.focus.Rewriting() {
		return
	}
	var sources []focus.SignalledSource
	for _, s := range a.Participant.Forwarding.Slots {
		if s.Source != "" {
			sources = append(sources, signalled(room.Source{Name: s.Source}, s.SSRC, s.RTX))
		}
	}
	p.focus.ImportSignalled(sources)
	p.hasStaleSSRCs = a.AfterCrash && as.Replica.SourcesChanged(seenShards(&a.Participant.Occupancy))
}
