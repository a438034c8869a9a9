package conference

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/bridge"
)

// webSocketTimeout is how long after its media has connected a client may take to open the WebSocket of its bridge
// channel, before it is offered SCTP instead. Jitsi's clients try at once, and again after 1 and 3 s.
const webSocketTimeout = 4 * time.Second

// DataChannels carries bridge channels over SCTP.
type DataChannels interface {
	// Accept makes the data channel that the client opens on a new transport the endpoint's bridge channel.
	Accept(t Transport, conference string, endpoint room.EndpointID, h bridge.Handler)
}

// dataChannelHandler is the handler of a channel that belongs to one media session.
type dataChannelHandler struct {
	channelHandler
	media *receiver
}

func (h *dataChannelHandler) Opened(ch *bridge.Channel) {
	// A transport has one data channel, which its client does not open again if it is refused.
	h.mailbox.PutUnbounded(func(c *Conference, now time.Time) {
		if h.media.p.media != h.media {
			ch.Close(bridge.StatusGoingAway, "the session ended")
			return
		}
		c.channels.opened(now, h.endpoint, ch)
	})
}

func (c *core) canOfferSCTP(p *participant) bool {
	return c.cfg.DataChannels != nil && p.focus.SupportsSCTP()
}

// wantsSCTP reports whether p's next session has its bridge channel on SCTP.
func (c *core) wantsSCTP(p *participant) bool {
	if !c.canOfferSCTP(p) {
		return false
	}
	isPreferred := c.cfg.PreferSCTP != nil && c.cfg.PreferSCTP()
	return isPreferred || p.webSocketFailed || p.focus.UsesSCTP()
}

// expectChannel lets p open the bridge channel that its session was offered.
func (j *jingle) expectChannel(p *participant) {
	if !p.focus.UsesSCTP() {
		j.channelAccess.grant(p.endpoint, p.channelPassword)
	} else if j.cfg.DataChannels != nil {
		j.cfg.DataChannels.Accept(p.transport, j.id, p.endpoint, &dataChannelHandler{channelHandler{j.mailbox, p.endpoint}, p.media})
	}
}

// awaitWebSocket starts the time in which p must open its WebSocket, if it has an alternative.
func (c *core) awaitWebSocket(p *participant, deadline time.Time) {
	neverOpened := p.channel == nil && p.channelDeadline.IsZero()
	if neverOpened && !p.focus.UsesSCTP() && c.canOfferSCTP(p) {
		p.webSocketDeadline = deadline
	}
}

// fallBackToSCTP replaces a session whose WebSocket has not opened. Jitsi's clients choose the carrier once per
// session, and would retry the WebSocket for ever.
func (c *channels) fallBackToSCTP(now time.Time, p *participant) {
	if p.isSuspended() || c.cfg.Busy != nil && c.cfg.Busy() { // the delay has another cause
		p.webSocketDeadline = now.Add(channelReconnectTimeout)
		return
	}
	c.Log.Info("reinviting a participant with SCTP: its WebSocket to /colibri-ws has not opened", "participant", p.endpoint)
	p.webSocketDeadline = time.Time{}
	p.webSocketFailed = true
	c.jingle.restartMedia(now, p)
}
