package conference

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/bridge"
)

// Lookup returns who takes the messages of a bridge channel (bridge.Config.Lookup).
func (r *Rooms) Lookup(conference, endpoint, password string) (bridge.Handler, bool) {
	r.mu.Lock()
	c := r.byID[conference]
	r.mu.Unlock()
	if c == nil || !c.doors.verify(room.EndpointID(endpoint), password) {
		return nil, false
	}
	return &channelHandler{c: c, endpoint: room.EndpointID(endpoint)}, true
}

// channelHandler turns what happens on a bridge channel into letters.
type channelHandler struct {
	c        *Conference
	endpoint room.EndpointID
}

func (l *channelHandler) Opened(ch *bridge.Channel) {
	if !l.c.mailbox.put(func(c *Conference, now time.Time) {
		p := c.byEndpoint[l.endpoint]
		if p == nil || p.transport == nil && !now.Before(p.leaveDeadline) {
			ch.Close(bridge.StatusGoingAway, "no session")
			return
		}
		p.channel, p.channelDeadline = ch, time.Time{}
		// A client that comes back has forgotten nothing but may have missed something.
		c.applySFU(now, slices.DeleteFunc(c.sfu.Describe(p.endpoint), func(e sfu.Effect) bool {
			d, dominant := e.(sfu.Dominant)
			if dominant { // the others know
				ch.Send(bridge.DominantSpeakerEndpointChangeEvent{Dominant: d.Endpoint, Previous: d.Previous})
			}
			return dominant
		}))
		for id := range c.contact.lost {
			if id != p.endpoint {
				ch.Send(bridge.EndpointConnectivityStatusChangeEvent{Endpoint: id})
			}
		}
	}) {
		ch.Close(bridge.StatusTryAgainLater, "busy")
	}
}

// channelReconnectTimeout is how long a channel may take to come back that ended, or whose node died. Jitsi's clients try after 1, 3 and 7 s.
const channelReconnectTimeout = 8 * time.Second

// channelDue begins the media anew of those whose channel has not come back: a client notices that one ended, not that it fell silent because the
// node's machine has vanished or its own address has changed, and without one it is told of nobody who comes.
func (c *Conference) channelDue(now time.Time) {
	for _, p := range c.byEndpoint {
		if p.channelDeadline.IsZero() || now.Before(p.channelDeadline) {
			continue
		}
		p.channelDeadline = time.Time{}
		if p.transport != nil && p.suspendedAt.IsZero() {
			c.log.Info("a participant is invited anew, its bridge channel has not come back", "participant", p.endpoint)
			c.endMedia(now, p, "connectivity-error")
			c.headcount(now)
		}
	}
}

func (l *channelHandler) Closed(ch *bridge.Channel, _ error) {
	l.c.mailbox.add(func(c *Conference, now time.Time) {
		if p := c.byEndpoint[l.endpoint]; p != nil && p.channel == ch {
			p.channel, p.channelDeadline = nil, now.Add(channelReconnectTimeout)
		}
	})
}

func (l *channelHandler) Message(ch *bridge.Channel, m bridge.Message) {
	l.c.mailbox.put(func(c *Conference, now time.Time) {
		if p := c.byEndpoint[l.endpoint]; p != nil && p.channel == ch {
			c.bridgeMessage(now, p, m)
		}
	})
}

func (c *Conference) bridgeMessage(now time.Time, p *participant, m bridge.Message) {
	switch m := m.(type) {
	case bridge.ReceiverVideoConstraints:
		p.preferences.merge(m)
		c.applySFU(now, c.sfu.SetConstraints(now, p.endpoint, p.preferences.constraints()))
	case bridge.LastNChangedEvent:
		p.preferences.merge(bridge.ReceiverVideoConstraints{LastN: &m.LastN})
		c.applySFU(now, c.sfu.SetConstraints(now, p.endpoint, p.preferences.constraints()))
	case bridge.ReceiverAudioSubscription:
		p.preferences.audio = &m
		c.subscribeAudio(now, p)
	case bridge.SourceVideoTypeMessage:
		c.setVideoType(now, p, m.SourceName, m.VideoType)
	case bridge.TopologyRequest:
		p.topologyAt = time.Time{}
		if m.Active {
			p.topologyAt = now
			c.showTopology(now)
		}
	case bridge.EndpointStats:
		m.From = string(p.endpoint)
		c.tellOthers(p, m)
		c.note(p, "", m)
	case bridge.EndpointMessage:
		to := m.To
		m.From, m.To = string(p.endpoint), ""
		if to == "" {
			c.tellOthers(p, m)
		} else {
			m.To = to
			c.tell(room.EndpointID(to), m)
		}
		c.note(p, room.EndpointID(to), m)
	}
}

// subscribeAudio tells the sfu which audio p wants, if p has said so.
func (c *Conference) subscribeAudio(now time.Time, p *participant) {
	if m := p.preferences.audio; m != nil {
		c.applySFU(now, c.sfu.SetAudioSubscription(now, p.endpoint, sfu.AudioSubscription{IncludeOnly: !m.All, Include: m.Include, Exclude: m.Exclude}))
	}
}

// tell sends m to one endpoint, when it has a channel.
func (c *Conference) tell(to room.EndpointID, m bridge.Message) {
	if p := c.byEndpoint[to]; p != nil && p.channel != nil {
		p.channel.Send(m)
	}
}

// tellOthers sends m to everybody but p, encoded once.
func (c *Conference) tellOthers(p *participant, m bridge.Message) {
	frame := bridge.Encode(m)
	for _, other := range c.byEndpoint {
		if other != p && other.channel != nil && frame != nil {
			other.channel.SendEncoded(frame)
		}
	}
}
