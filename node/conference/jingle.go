package conference

import (
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/bridge"
	"github.com/atoll-mesh/atoll/signaling/focus"
)

// Transport is the media transport of one participant.
type Transport interface {
	sfu.Egress
	SetRemote(ufrag, pwd, fingerprint string) error
	// Hold keeps what the client sends from now on for whoever goes on with the leg.
	Hold()
	Export() (session.Media, error)
	// Snapshot is Export while the leg goes on.
	Snapshot() (session.Media, error)
	// Connected reports whether media flows: only then is there anything to export.
	Connected() bool
	// LastReceived returns when the last packet of the client came, STUN included, the zero time while none is expected.
	LastReceived() time.Time
	// Close ends the leg and tells the client, Abandon does not tell it: another node has its media.
	Close()
	Abandon()
}

// TransportReceiver is who a leg delivers to. Its calls come from the edge's goroutines.
type TransportReceiver interface {
	Connected()
	RTP(packet []byte, arrived time.Time) (more bool)
	Flush()
	RTCP(compound []byte, arrived time.Time)
	Tick(now time.Time)
	Closed(reason error)
	// SocketURL is scheme and host of the address that the client came by. It may be asked while the leg is opened.
	SocketURL() string
}

// receiver stands between a leg and the sfu: packets go straight through, events become letters.
type receiver struct {
	*sfu.Participant
	c                *Conference
	p                *participant
	everConnected    atomic.Bool  // its media has been connected
	iceFailureLogged bool         // the client said that ICE failed
	offeredAt        time.Time    // when the client was invited
	counted          sfu.Counters // what is in the metrics already
}

func (r *receiver) Connected() {
	now := time.Now()
	r.everConnected.Store(true)
	r.stands(now)
	r.Participant.Connected(now)
}

func (r *receiver) SocketURL() string { return r.p.session.SocketURL() }

func (r *receiver) Closed(reason error) {
	r.c.mailbox.add(func(c *Conference, now time.Time) { c.legClosed(now, r, reason) })
}

// invite offers p a media session when it is ready for one and has none.
func (c *Conference) invite(now time.Time, p *participant) {
	p.inviteAt = time.Time{}
	if !p.featuresKnown || p.ended || p.transport != nil || !p.suspendedAt.IsZero() {
		return
	}
	if now.Before(p.leaveDeadline) {
		p.inviteAt = p.leaveDeadline
		return
	}
	if p.inviteAt = p.reserveInvitation(now); !p.inviteAt.IsZero() {
		return
	}
	p.onAnswer = nil
	r := &receiver{c: c, p: p, offeredAt: now}
	leg, transport, err := c.rooms.cfg.Media.Open(r)
	if err != nil {
		c.log.Error("open leg", "participant", p.endpoint, "error", err)
		return
	}
	p.transport, p.media = leg, r
	if p.focus.Rewriting() {
		r.Participant = c.sfu.Join(now, p.endpoint, leg)
	} else {
		r.Participant = c.sfu.JoinPlain(now, p.endpoint, leg)
		// It has no say before its bridge channel opens, which is when it says what it wants.
	}
	transport.AudioSSRC, transport.VideoSSRC = r.ReportSSRCs()
	transport.WebSocket, transport.BridgePwd = c.channelURL(p, p.session.SocketURL(), c.rooms.cfg.Node), p.channelPassword
	transport.BridgeSession = randomHex(8)
	transport.Region = c.rooms.cfg.Region
	c.doors.grant(p.endpoint, p.channelPassword)
	c.applyFocus(now, p, p.focus.Invite(now, transport))
	c.subscribeAudio(now, p)
}

// channelURL returns where p opens its bridge channel with a node.
func (c *Conference) channelURL(p *participant, base, node string) string {
	return base + bridge.Prefix + node + "/" + c.id + "/" + string(p.endpoint) + "?pwd=" + p.channelPassword
}

// endMedia terminates p's Jingle session, if there is one, and closes what belonged to it.
func (c *Conference) endMedia(now time.Time, p *participant, reason string) {
	if p.transport == nil {
		return
	}
	c.applyFocus(now, p, p.focus.Terminate(now, reason))
	c.closeMedia(now, p)
}

func (c *Conference) closeMedia(now time.Time, p *participant) {
	p.onAnswer, p.leaveDeadline = nil, time.Time{} // the session that it was asked about is over
	p.channelDeadline = time.Time{}
	if p.transport == nil {
		return
	}
	c.doors.revoke(p.endpoint)
	if p.channel != nil {
		p.channel.Close(bridge.StatusGoingAway, "the session ended")
		p.channel = nil
	}
	defer p.transport.Close()
	p.transport, p.media, p.earlyTypes = nil, nil, nil
	c.applySFU(now, c.sfu.Leave(now, p.endpoint))
	if len(p.sources) > 0 {
		p.sources = nil
		c.publish(now, p)
	}
}

// reinviteDelay is how long a new session waits when a leg has closed: a client that leaves may close its media first.
const reinviteDelay = 2 * time.Second

// legClosed replaces a leg that died under a participant who is still there.
func (c *Conference) legClosed(now time.Time, r *receiver, reason error) {
	p := r.p
	if p.media != r {
		return
	}
	c.log.Info("leg closed", "participant", p.endpoint, "reason", reason)
	p.closedMedia = r
	c.endMedia(now, p, "connectivity-error")
	p.inviteAt = now.Add(reinviteDelay)
}

func (c *Conference) applyFocus(now time.Time, p *participant, effects []focus.Effect) {
	for _, e := range effects {
		switch e := e.(type) {
		case focus.Send:
			p.session.Send(e.Stanza)
		case focus.Features:
			p.featuresKnown = true
			c.headcount(now)
		case focus.Accepted:
			c.accepted(now, p, e)
		case focus.SourcesAdded:
			c.setSourcesOf(now, p, e.All)
		case focus.SourcesRemoved:
			c.setSourcesOf(now, p, e.All)
		case focus.Terminated:
			c.log.Info("session terminated", "participant", p.endpoint, "restart", e.Restart, "reason", e.Reason)
			p.failed = false
			if e.Reason == "connectivity-error" && p.media != nil {
				c.fail(p, p.media.failure())
			}
			c.closeMedia(now, p)
			p.ended = !e.Restart
			c.headcount(now)
		case focus.MuteRequest:
			if target := c.byEndpoint[room.EndpointID(e.Target)]; target != nil {
				c.applyFocus(now, target, target.focus.Mute(e.Kind, e.Desktop, e.Actor))
			} else if r := c.remotes[room.EndpointID(e.Target)]; r != nil {
				c.mesh.Send(r.node, wire.Order{
					Room: c.jid, Actor: p.endpoint, Target: r.occupant.Endpoint, Kind: e.Kind, Desktop: e.Desktop,
				})
			}
		case focus.Rejected:
			c.log.Warn("request rejected", "participant", p.endpoint, "request", e.Request, "condition", e.Condition)
			if e.Request == "session-initiate" {
				c.fail(p, Refused)
				c.closeMedia(now, p)
				p.ended = true
			}
		case focus.Timeout:
			c.log.Warn("request not answered", "participant", p.endpoint, "request", e.Request)
			if e.Request == "session-accept" {
				c.fail(p, Unanswered)
				c.endMedia(now, p, "timeout")
				c.headcount(now)
			}
		case focus.ICERestart:
			c.rooms.cfg.Renew(c.jid, p.endpoint)
		case focus.ICERestarted:
			p.deliverAnswer(Answer{Ufrag: e.Ufrag, Pwd: e.Pwd})
		case focus.ICEFailed:
			if p.media != nil && !p.media.iceFailureLogged { // some clients say it again and again
				p.media.iceFailureLogged = true
				c.log.Info("client says that ice failed", "participant", p.endpoint)
			}
		}
	}
}

func (c *Conference) accepted(now time.Time, p *participant, e focus.Accepted) {
	if p.transport == nil {
		p.setSources(e.Sources)
		p.deliverAnswer(Answer{Ufrag: e.Ufrag, Pwd: e.Pwd, Fingerprint: e.Fingerprint})
		return
	}
	if err := p.transport.SetRemote(e.Ufrag, e.Pwd, e.Fingerprint); err != nil {
		c.log.Warn("session-accept refused", "participant", p.endpoint, "error", err)
		c.fail(p, Refused)
		c.endMedia(now, p, "failed-transport")
		p.ended = true
		return
	}
	c.setSourcesOf(now, p, e.Sources)
}
