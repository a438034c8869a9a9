package conference

import (
	"errors"
	"net"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/bridge"
	"github.com/atoll-mesh/atoll/signaling/focus"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// reinviteDelay is the time between a transport's closing and the next invitation: a client that leaves may close its
// media first.
const reinviteDelay = 2 * time.Second

// jingle drives the Jingle sessions of the local participants, and opens and closes their transports.
type jingle struct {
	*core
	part.Base
	sources    *localSources
	forwarding *forwarding

	headcount
}

func (j *jingle) Next(time.Time) time.Time {
	return j.roster.earliestOf(func(p *participant) time.Time { return part.Earliest(p.focus.Next(), p.inviteAt) })
}

// Tick runs the sessions' timeouts and sends the postponed invitations.
func (j *jingle) Tick(now time.Time) {
	invitationDue := false
	for _, p := range j.roster.local {
		j.applyFocus(now, p, p.focus.Tick(now))
		if !part.IsDue(p.inviteAt, now) {
			continue
		}
		p.inviteAt = time.Time{}
		invitationDue = true
		// A closed transport is a failure only now that the participant has stayed, and its device is not asleep.
		if p.closedMedia != nil && !p.isSuspended() {
			j.fail(p, p.closedMedia.failure())
		}
		p.closedMedia = nil
	}
	if invitationDue {
		j.recount(now)
	}
}

// discoverFeatures learns p's features from the entity capabilities in its presence, or asks the client for them.
func (j *jingle) discoverFeatures(now time.Time, p *participant, presence *stanza.Element) {
	if !p.isAway() && !isChatOnly(p.session) && p.occupant() == nil {
		j.applyFocus(now, p, p.focus.Joined(now, focus.ParseCaps(presence)))
	}
}

func (j *jingle) handleIQ(now time.Time, e muc.FocusIQ) {
	if p := j.roster.byJID[e.From.JID]; p != nil && e.IQ.Local == "iq" {
		j.applyFocus(now, p, p.focus.HandleIQ(now, e.IQ))
	}
}

// handleRemoteMute mutes a local participant for a moderator at another node.
func (j *jingle) handleRemoteMute(now time.Time, f wire.MuteRequest) {
	if target := j.roster.local[f.Target]; target != nil {
		j.muteFor(now, j.JID+"/"+string(f.Actor), target, f.Kind, f.Desktop)
	}
}

// muteFor mutes p for a moderator.
func (j *jingle) muteFor(now time.Time, actor string, p *participant, kind room.Kind, desktop bool) {
	if o := p.occupant(); o != nil {
		o.mute(kind)
		return
	}
	j.applyFocus(now, p, p.focus.Mute(kind, desktop, actor))
}

// mute tells p's client that it may not send a source any more.
func (j *jingle) mute(now time.Time, p *participant, s room.Source) {
	if p.occupant() == nil {
		j.applyFocus(now, p, p.focus.Mute(s.Name.Kind(), s.VideoType == room.Desktop, ""))
	}
}

// signalSources sends source-add and source-remove to participants in plain signalling mode.
func (j *jingle) signalSources(now time.Time, updates sourceUpdates) {
	for to, u := range updates {
		if p := j.roster.local[to]; p != nil {
			j.applyFocus(now, p, p.focus.Signal(now, u.added, u.removed))
		}
	}
}

// replaceStaleSSRCs announces all sources anew, if p's client may know others than this node.
func (j *jingle) replaceStaleSSRCs(now time.Time, p *participant) {
	if p.hasStaleSSRCs {
		p.hasStaleSSRCs = false
		j.Effects.ApplySFU(now, j.SFU.Reannounce(now, p.endpoint))
	}
}

// invite offers p a media session if it is ready for one and has none.
func (j *jingle) invite(now time.Time, p *participant) {
	p.inviteAt = time.Time{}
	needsSession := p.featuresKnown && !p.ended && p.transport == nil
	if !needsSession || p.isSuspended() || p.isAway() {
		return
	}
	if now.Before(p.leaveDeadline) {
		p.inviteAt = p.leaveDeadline
		return
	}
	p.inviteAt = p.reserveInvitation(now)
	if !p.inviteAt.IsZero() {
		return
	}
	p.onAnswer = nil
	r := j.newReceiver(p)
	r.offeredAt = now
	transport, offer, err := j.cfg.Media.Open(r)
	if err != nil {
		j.Log.Error("open transport", "participant", p.endpoint, "error", err)
		return
	}
	p.transport = transport
	p.media = r
	if p.focus.Rewriting() {
		r.Participant = j.SFU.Join(now, p.endpoint, transport)
	} else {
		// The client states its constraints only once its bridge channel is open.
		r.Participant = j.SFU.JoinPlain(now, p.endpoint, transport)
	}
	offer.AudioSSRC, offer.VideoSSRC = r.ReportSSRCs()
	offer.WebSocket = j.channelURL(p, p.session.SocketURL(), j.Self)
	offer.BridgePwd = p.channelPassword
	offer.BridgeSession = randomHex(8)
	offer.Region = j.cfg.Region
	offer.SCTP = j.wantsSCTP(p)
	if j.cfg.DirectSocket != nil {
		offer.Socket = j.cfg.DirectSocket(p.session.JID())
	}
	effects := p.focus.Invite(now, offer)
	j.expectChannel(p) // before the client has the offer
	j.applyFocus(now, p, effects)
	j.forwarding.subscribeAudio(now, p)
}

// newReceiver returns the receiver for a new transport of p. The caller sets its SFU participant.
func (j *jingle) newReceiver(p *participant) *receiver {
	r := &receiver{p: p, room: j.JID, supervisor: j.supervisor, counters: &j.rooms.media, connectTimes: j.cfg.ConnectTimes}
	r.onConnected = func() {
		j.Post(func(now time.Time) {
			if p.media == r {
				j.awaitWebSocket(p, now.Add(webSocketTimeout))
			}
		})
	}
	r.onClosed = func(reason error) { j.Post(func(now time.Time) { j.transportClosed(now, r, reason) }) }
	return r
}

// channelURL returns the URL of p's bridge channel at a node.
func (j *jingle) channelURL(p *participant, base string, node identity.Name) string {
	return base + bridge.Prefix + string(node) + "/" + j.id + "/" + string(p.endpoint) + "?pwd=" + p.channelPassword
}

// terminate ends p's Jingle session, if it has one, and closes its media.
func (j *jingle) terminate(now time.Time, p *participant, reason string) {
	if p.transport == nil {
		return
	}
	j.applyFocus(now, p, p.focus.Terminate(now, reason))
	j.closeMedia(now, p)
}

// restartMedia replaces a session that no longer reaches its client.
func (j *jingle) restartMedia(now time.Time, p *participant) {
	j.terminate(now, p, "connectivity-error")
	j.recount(now)
}

// closeMedia closes p's transport and bridge channel and removes its sources, without signalling to p.
func (j *jingle) closeMedia(now time.Time, p *participant) {
	// both refer to the session that ends here
	p.onAnswer = nil
	p.leaveDeadline = time.Time{}
	p.channelDeadline = time.Time{}
	p.webSocketDeadline = time.Time{}
	p.hangingChannel = nil
	p.hasStaleSSRCs = false
	if p.transport == nil {
		return
	}
	j.flushStats(now, p)
	j.channelAccess.revoke(p.endpoint)
	if p.channel != nil {
		p.channel.Close(bridge.StatusGoingAway, "the session ended")
		p.channel = nil
	}
	defer p.transport.Close()
	p.transport = nil
	p.media = nil
	p.earlyTypes = nil
	p.videoPrepared = false
	j.Effects.ApplySFU(now, j.SFU.Leave(now, p.endpoint))
	if len(p.sources) > 0 {
		p.sources = nil
		p.forwarded = nil
		j.publish(now, p)
	}
}

// transportClosed schedules a new session for a participant whose transport failed.
func (j *jingle) transportClosed(now time.Time, r *receiver, reason error) {
	p := r.p
	if p.media != r {
		return
	}
	j.Log.Info("transport closed", "participant", p.endpoint, "reason", reason)
	p.closedMedia = r
	j.terminate(now, p, "connectivity-error")
	p.inviteAt = now.Add(reinviteDelay)
}

// fail counts a failed session. The participant counts as waiting for media until it has some or leaves.
func (j *jingle) fail(p *participant, f Failure) {
	j.rooms.media.addFailure(f)
	for o := range part.All[part.MediaObserver](&j.Room) {
		o.MediaFailed(p)
	}
	p.failed = true
}

func (j *jingle) applyFocus(now time.Time, p *participant, effects []focus.Effect) {
	for _, e := range effects {
		switch e := e.(type) {
		case focus.Send:
			p.session.Send(e.Stanza)
		case focus.Features:
			p.featuresKnown = true
			j.recount(now)
		case focus.Accepted:
			j.accepted(now, p, e)
		case focus.SourcesAdded:
			j.sources.set(now, p, e.All)
		case focus.SourcesRemoved:
			j.sources.set(now, p, e.All)
		case focus.Terminated:
			j.Log.Info("session terminated", "participant", p.endpoint, "restart", e.Restart, "reason", e.Reason)
			p.failed = false
			if e.Reason == "connectivity-error" && p.media != nil {
				j.fail(p, p.media.failure())
			}
			j.closeMedia(now, p)
			p.ended = !e.Restart
			j.recount(now)
		case focus.MuteRequest:
			if target := j.roster.local[room.EndpointID(e.Target)]; target != nil {
				j.muteFor(now, e.Actor, target, e.Kind, e.Desktop)
			} else if r := j.roster.remote[room.EndpointID(e.Target)]; r != nil {
				j.Peers.Send(r.node, wire.MuteRequest{
					Room: j.JID, Actor: p.endpoint, Target: r.occupant.Endpoint, Kind: e.Kind, Desktop: e.Desktop,
				})
			}
		case focus.Rejected:
			j.Log.Warn("request rejected", "participant", p.endpoint, "request", e.Request, "condition", e.Condition)
			if e.Request == "session-initiate" {
				j.fail(p, Refused)
				j.closeMedia(now, p)
				p.ended = true
			}
		case focus.Timeout:
			j.Log.Warn("request not answered", "participant", p.endpoint, "request", e.Request)
			if e.Request == "session-accept" {
				j.fail(p, Unanswered)
				j.terminate(now, p, "timeout")
				j.recount(now)
			}
		case focus.ICERestart:
			j.cfg.Renew(j.JID, p.endpoint)
		case focus.ICERestarted:
			p.deliverAnswer(Answer{Ufrag: e.Ufrag, Pwd: e.Pwd})
		case focus.BridgeMessage:
			p.prepareVideo(e)
		case focus.ICEFailed:
			if p.media != nil && !p.media.iceFailureLogged { // some clients report it repeatedly
				p.media.iceFailureLogged = true
				j.Log.Info("client reports that ICE failed", "participant", p.endpoint)
			}
		}
	}
}

func (j *jingle) accepted(now time.Time, p *participant, e focus.Accepted) {
	if p.transport == nil { // the offer was for a transport at another node
		p.setSources(e.Sources)
		p.deliverAnswer(Answer{Ufrag: e.Ufrag, Pwd: e.Pwd, Fingerprint: e.Fingerprint})
		return
	}
	if e.SCTPDeclined {
		j.Log.Info("reinviting a participant that declined SCTP", "participant", p.endpoint)
		j.restartMedia(now, p)
		return
	}
	switch err := p.transport.SetRemote(e.Ufrag, e.Pwd, e.Fingerprint); {
	case errors.Is(err, net.ErrClosed): // it expired while the answer waited in the mailbox
		j.transportClosed(now, p.media, err)
	case err != nil:
		j.Log.Warn("session-accept refused", "participant", p.endpoint, "error", err)
		j.fail(p, Refused)
		j.terminate(now, p, "failed-transport")
		p.ended = true
	default:
		j.sources.set(now, p, e.Sources)
		if p.hadMedia {
			j.mailbox.PutUnbounded(func(c *Conference, now time.Time) { c.confirm(now, p.jid, (*session.Ownership).OnNewMedia) })
		}
		p.hadMedia = true
	}
}
