package conference

import (
	"fmt"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/conference/internal/mailbox"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/bridge"
)

// channelReconnectTimeout is how long a bridge channel may take to reconnect after it closed or its node crashed.
// Jitsi's clients retry after 1, 3 and 7 s.
const channelReconnectTimeout = 8 * time.Second

const (
	// A new session interrupts the audio, so one that only replaces a hanging channel waits for a pause of minSpeechPause,
	// and at most for maxChannelDelay.
	minSpeechPause  = time.Second
	maxChannelDelay = time.Minute
)

// hangingChannel is a bridge channel to a crashed node. If the machine has vanished, a Jitsi client never notices, and
// opens another channel only with a new session.
type hangingChannel struct {
	until     time.Time // when it is replaced at the latest
	missedMap bool      // the client does not know of a source
}

func (h *hangingChannel) mayWait(now, lastVoice time.Time) bool {
	return !h.missedMap && now.Before(h.until) && now.Sub(lastVoice) < minSpeechPause
}

// Lookup returns the handler of a bridge channel (bridge.Config.Lookup).
func (r *Rooms) Lookup(conference, endpoint, password string) (bridge.Handler, bool) {
	c := r.lookupChannel(conference, endpoint, password)
	if c == nil || !c.channelAccess.verify(room.EndpointID(endpoint), password) {
		return nil, false
	}
	return &channelHandler{mailbox: c.mailbox, endpoint: room.EndpointID(endpoint)}, true
}

// Serving returns the other node that serves an endpoint. The conference is given by its ID in bridge channel URLs.
func (r *Rooms) Serving(conference, endpoint string) (identity.Name, bool) {
	c := r.lookupOr(conference, func(a *channelAccess) bool {
		_, known := a.node(room.EndpointID(endpoint))
		return known
	})
	if c == nil {
		return "", false
	}
	return c.channelAccess.node(room.EndpointID(endpoint))
}

// channelHandler turns the callbacks of a bridge channel into events.
type channelHandler struct {
	mailbox  *mailbox.Mailbox[*Conference, event]
	endpoint room.EndpointID
}

func (h *channelHandler) Opened(ch *bridge.Channel) {
	queued := h.mailbox.Put(func(c *Conference, now time.Time) { c.channels.opened(now, h.endpoint, ch) })
	if !queued {
		ch.Close(bridge.StatusTryAgainLater, "busy")
	}
}

func (h *channelHandler) Closed(ch *bridge.Channel, _ error) {
	h.mailbox.PutUnbounded(func(c *Conference, now time.Time) { c.channels.closed(now, h.endpoint, ch) })
}

func (h *channelHandler) Message(ch *bridge.Channel, m bridge.Message) {
	h.mailbox.Put(func(c *Conference, now time.Time) {
		if p := c.roster.local[h.endpoint]; p != nil && p.channel == ch {
			c.channels.handleMessage(now, p, m)
		}
	})
}

// channels serves the bridge channels of the local participants.
type channels struct {
	*core
	part.Base
	forwarding *forwarding
	sources    *localSources
	jingle     *jingle
	topology   *topology
}

func (c *channels) opened(now time.Time, id room.EndpointID, ch *bridge.Channel) {
	p := c.roster.local[id]
	if p == nil || p.transport == nil && !now.Before(p.leaveDeadline) {
		ch.Close(bridge.StatusGoingAway, "no session")
		return
	}
	p.channel = ch
	p.channelDeadline = time.Time{}
	p.webSocketDeadline = time.Time{}
	p.hangingChannel = nil
	c.forwarding.resendState(now, p)
	if p.videoPrepared {
		p.videoPrepared = false
		c.forwarding.subscribeVideo(now, p)
	}
	c.resendLost(p)
	for _, m := range p.missedMessages {
		ch.Send(m)
	}
	p.missedMessages = nil
}

func (c *channels) closed(now time.Time, id room.EndpointID, ch *bridge.Channel) {
	if p := c.roster.local[id]; p != nil && p.channel == ch {
		p.channel = nil
		p.channelDeadline = now.Add(channelReconnectTimeout)
		if p.focus.UsesSCTP() { // no client reopens a data channel
			p.channelDeadline = now.Add(reinviteDelay)
		}
	}
}

func (c *channels) Next(time.Time) time.Time {
	return c.roster.earliestOf(func(p *participant) time.Time { return part.Earliest(p.channelDeadline, p.webSocketDeadline) })
}

// Tick restarts the media of participants whose channel has not reconnected. A client notices a closed channel, but not
// one that fell silent because the node's machine vanished or its own address changed. Without a channel it learns of
// no new sources.
func (c *channels) Tick(now time.Time) {
	for _, p := range c.roster.local {
		if part.IsDue(p.webSocketDeadline, now) {
			c.fallBackToSCTP(now, p)
		}
		if !part.IsDue(p.channelDeadline, now) {
			continue
		}
		if p.isSuspended() && p.focus.UsesSCTP() { // it is reinvited when it is back
			p.channelDeadline = now.Add(reinviteDelay)
			continue
		}
		if h := p.hangingChannel; h != nil && (p.isSuspended() || h.mayWait(now, c.SFU.LastVoice())) {
			p.channelDeadline = now.Add(part.TickInterval)
			continue
		}
		p.channelDeadline = time.Time{}
		p.hangingChannel = nil
		if p.transport != nil && !p.isSuspended() {
			c.Log.Info("reinviting a participant whose bridge channel has not reconnected", "participant", p.endpoint)
			c.jingle.restartMedia(now, p)
		}
	}
}

func (c *channels) handleMessage(now time.Time, p *participant, m bridge.Message) {
	switch m := m.(type) {
	case bridge.ReceiverVideoConstraints:
		p.preferences.Merge(m)
		c.forwarding.subscribeVideo(now, p)
	case bridge.LastNChangedEvent:
		p.preferences.Merge(bridge.ReceiverVideoConstraints{LastN: &m.LastN})
		c.forwarding.subscribeVideo(now, p)
	case bridge.ReceiverAudioSubscription:
		p.preferences.SetAudio(m)
		c.forwarding.subscribeAudio(now, p)
	case bridge.SourceVideoTypeMessage:
		c.sources.setVideoType(now, p, m.SourceName, m.VideoType)
	case bridge.TopologyRequest:
		c.topology.subscribe(now, p, m.Active)
	case bridge.Report:
		c.offerStatistics(now, p, m)
	case bridge.EndpointStats:
		c.offerStatistics(now, p, m)
		m.From = string(p.endpoint)
		c.deliverStats(now, p.endpoint, m)
		c.relayStats(now, p.endpoint, m)
	case bridge.EndpointMessage:
		m.From = string(p.endpoint)
		if c.offerMessage(now, m) {
			return
		}
		to := room.EndpointID(m.To)
		if to == "" {
			c.roster.broadcast(p, m)
		} else {
			c.roster.send(to, m)
		}
		c.relay(p, to, m)
	}
}

// statisticsHandler is a part that takes what clients report of their media. It returns the answer, or nil.
type statisticsHandler interface {
	HandleStatistics(now time.Time, from part.Participant, m bridge.Message) bridge.Message
}

func (c *channels) offerStatistics(now time.Time, p *participant, m bridge.Message) {
	for h := range part.All[statisticsHandler](&c.Room) {
		if answer := h.HandleStatistics(now, p, m); answer != nil {
			c.roster.send(p.endpoint, answer)
		}
	}
}

// relay forwards p's message to the recipient's node, or to all other nodes if to is empty.
func (c *channels) relay(p *participant, to room.EndpointID, m bridge.Message) {
	if len(c.roster.remote) == 0 {
		return
	}
	f := wire.EndpointMessage{Room: c.JID, From: p.endpoint, To: to, JSON: bridge.Encode(m)}
	if to == "" {
		c.Peers.Broadcast(f)
	} else if r := c.roster.remote[to]; r != nil {
		c.Peers.Send(r.node, f)
	}
}

// handleRemoteMessage delivers a bridge channel message that another node relayed.
func (c *channels) handleRemoteMessage(now time.Time, from identity.Name, f wire.EndpointMessage) error {
	if err := c.roster.checkServedBy(from, f.From); err != nil {
		return err
	}
	m, err := bridge.Decode(f.JSON)
	if err != nil {
		return fmt.Errorf("message of %s: %w", f.From, err)
	}
	switch m := m.(type) {
	case bridge.EndpointStats:
		m.From = string(f.From)
		c.deliverStats(now, f.From, m)
	case bridge.EndpointMessage:
		m.From = string(f.From)
		m.To = string(f.To)
		if c.offerMessage(now, m) {
			return nil
		}
		if f.To != "" {
			c.roster.send(f.To, m)
		} else {
			c.roster.broadcast(nil, m)
		}
	default:
		return fmt.Errorf("message of %s: %T cannot be relayed", f.From, m)
	}
	return nil
}

// resendLost lists the lost connections on p's new bridge channel.
func (c *channels) resendLost(p *participant) {
	for id := range c.roster.lost {
		if id != p.endpoint {
			c.roster.send(p.endpoint, bridge.EndpointConnectivityStatusChangeEvent{Endpoint: id})
		}
	}
}
