package conference

import (
	"context"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// lingerTime is how long what another node sent of somebody who came here from there is still taken.
const lingerTime = time.Second

// lingeringSource is a source that is pulled no more in a moment: its participant has come here.
type lingeringSource struct {
	source room.SourceName
	until  time.Time
}

// depart makes p, who was exported, a participant of the node to.
func (c *Conference) depart(now time.Time, p *participant, to identity.Name, out *Released) {
	// Subscriptions that linger from its arrival may have ended at the other node: new ones go along.
	c.endLingering(func(l lingeringSource) bool { return l.source.Endpoint() == p.endpoint })
	media, layers, effects := c.sfu.Depart(now, p.endpoint, c.exchange.feedback())
	if media == nil { // it had no media
		media = c.sfu.JoinRemote(now, p.endpoint, c.exchange.feedback())
	}
	out.Participant.Forwarding.Layers = layers
	o, _ := c.muc.Occupant(string(p.endpoint))
	c.applyMUC(now, c.muc.Remove(now, p.jid, muc.Moved))
	c.forget(p)
	p.media = nil
	c.doors.setNode(p.endpoint, to)
	c.heldUntil = now.Add(leaveTimeout)
	r := &remote{node: to, media: media, occupant: room.Occupant{
		Endpoint: p.endpoint, JID: p.jid, Joined: o.Joined, Epoch: p.epoch + 1, Presence: o.Presence, Sources: p.sources,
	}}
	r.media.SetRTT(c.mesh.RTT(to))
	c.remotes[p.endpoint] = r
	c.exchange.disarmBackups(p.endpoint, to)
	c.exchange.captured = &out.Subscriptions
	c.applySFU(now, effects)
	c.setSources(now, r)
	c.exchange.captured = nil
	c.headcount(now) // for a moment it was neither local nor remote
}

// handingOver reports whether a participant has left for another node and is not there yet. An empty room stays open for that: the
// other node gets the header only from a holder, and the participant may be taken back.
func (c *Conference) handingOver(now time.Time) bool {
	return now.Before(c.heldUntil) && len(c.contact.orphans) > 0
}

// linger goes on to take what is on its way of the sources of a remote that comes here.
func (c *Conference) linger(now time.Time, r *remote) {
	for _, source := range c.exchange.release(r.occupant.Endpoint) {
		c.lingering = append(c.lingering, lingeringSource{source, now.Add(lingerTime)})
	}
}

// settled does what follows when an arrival is in: it gives the node that it comes from what that wants.
func (c *Conference) settled(now time.Time, a Arrival) {
	id := a.Participant.Endpoint
	if c.byEndpoint[id] == nil {
		return
	}
	for _, p := range a.Subscriptions {
		f := wire.Subscribe{Room: c.jid, Sub: p.Sub, Source: p.Source, Height: p.Height, Heights: p.Heights, Path: []identity.Name{c.self, a.From}}
		if err := c.exchange.handleSubscribe(now, a.From, f); err != nil {
			c.mesh.Misbehaved(a.From, err)
		}
	}
	c.unexpect(now, id)
}

// Media returns the leg of a participant, nil when it has no media, and what it is sent.
func (r *Rooms) Media(ctx context.Context, jid string, endpoint room.EndpointID) (Transport, []wire.Want, error) {
	type media struct {
		leg   Transport
		wants []wire.Want
	}
	found := make(chan media, 1)
	err := r.call(ctx, jid, func(c *Conference, _ time.Time) error {
		p := c.byEndpoint[endpoint]
		if p == nil {
			return errNoMedia
		}
		var m media
		if p.transport != nil && p.focus.Active() && p.transport.Connected() {
			m.leg = p.transport
		}
		for _, w := range c.sfu.Subscriptions(endpoint) {
			m.wants = append(m.wants, wire.Want{Source: w.Source, Height: w.Height})
		}
		found <- m
		return nil
	})
	if err != nil {
		return nil, nil, err
	}
	m := <-found
	return m.leg, m.wants, nil
}

// Expect says that a participant is to come from another node until a time, and what it gets there: the room is opened, and
// what it gets is pulled and kept. Ready is called from the room's loop when the room is open and has asked for everything:
// what is sent after that is not missed.
func (r *Rooms) Expect(jid string, endpoint room.EndpointID, wants []wire.Want, until time.Time, ready func()) error {
	return r.post(jid, true, func(c *Conference, now time.Time) { c.expect(now, endpoint, wants, until, ready) })
}

// Unexpect ends Expect.
func (r *Rooms) Unexpect(jid string, endpoint room.EndpointID) {
	// Without the room there is nothing to end.
	_ = r.post(jid, false, func(c *Conference, now time.Time) { c.unexpect(now, endpoint) })
}

func (c *Conference) expect(now time.Time, endpoint room.EndpointID, wants []wire.Want, until time.Time, ready func()) {
	c.expected[endpoint] = until
	if c.hold(func(c *Conference, now time.Time) {
		if _, still := c.expected[endpoint]; still {
			c.expect(now, endpoint, wants, until, ready)
		}
	}) {
		return
	}
	c.register()
	list := make([]sfu.Subscription, len(wants))
	for i, w := range wants {
		list[i] = sfu.Subscription{Source: w.Source, Height: w.Height}
	}
	c.applySFU(now, c.sfu.Prefetch(now, endpoint, list))
	ready()
}

func (c *Conference) unexpect(now time.Time, endpoint room.EndpointID) {
	if _, ok := c.expected[endpoint]; ok {
		delete(c.expected, endpoint)
		c.applySFU(now, c.sfu.Prefetch(now, endpoint, nil))
	}
}

// moveDue ends what waited for participants who move.
func (c *Conference) moveDue(now time.Time) {
	for endpoint, until := range c.expected {
		if !now.Before(until) {
			c.unexpect(now, endpoint)
		}
	}
	c.endLingering(func(l lingeringSource) bool { return !now.Before(l.until) })
}

func (c *Conference) endLingering(over func(lingeringSource) bool) {
	c.lingering = slices.DeleteFunc(c.lingering, func(l lingeringSource) bool {
		if !over(l) {
			return false
		}
		if c.remotes[l.source.Endpoint()] == nil {
			c.exchange.forget(l.source)
		}
		return true
	})
}
