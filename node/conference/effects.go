package conference

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/bridge"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// effectSink applies the effects that an engine returned, before it returns itself. The Conference implements it.
type effectSink interface {
	applyMUC(now time.Time, effects []muc.Effect)
	applyReplica(now time.Time, effects []room.Effect)
	applySFU(now time.Time, effects []sfu.Effect)
}

func (c *Conference) applyMUC(now time.Time, effects []muc.Effect) { c.applyMUCFor(now, nil, effects) }

// applyMUCFor applies the MUC's effects. If they result from a remote occupant's command, requester is that occupant
// and is sent the reply.
func (c *Conference) applyMUCFor(now time.Time, requester *remote, effects []muc.Effect) {
	sessions, r := &c.participants.sessions, &c.replication
	var left []*participant
	emptied, writeFailed := false, false
	firstJoin := len(c.roster.local) == 0 && slices.ContainsFunc(effects, isJoined)
	for _, e := range effects {
		switch e := e.(type) {
		case muc.Deliver:
			if firstJoin { // once the joiner is welcomed, others may look the room up
				firstJoin = false
				r.state.hold()
			}
			if s := c.roster.session(e.To); s != nil {
				s.Send(e.Stanza)
			} else if requester != nil && requester.occupant.JID == e.To {
				r.commands.reply(requester, e.Stanza)
			}
		case muc.Joined:
			c.observer.joined(now, e.Occupant)
			sessions.joined(now, e)
		case muc.Updated:
			sessions.presenceUpdated(now, e)
		case muc.Relocated:
			c.participants.breakouts.relocated(now, e)
		case muc.RoleChanged:
			c.participants.breakouts.roleChanges++
		case muc.AfterConfirmation:
			if !writeFailed { // the write is the first effect
				r.confirmations.hold(now, e)
			}
		case muc.Left:
			c.observer.left(e)
			r.closing.departed(room.EndpointID(e.Occupant.Nick), room.Cause(e.Cause))
			// Later stanzas of this batch still go to the participant: its Jingle session ends now, and it is removed
			// from the roster after the batch.
			if p := c.roster.byJID[e.Occupant.JID]; p != nil {
				sessions.leaving(now, p, e)
				left = append(left, p)
				c.applyReplica(now, c.replica.Remove(now, removal(e)))
			}
		case muc.LinksRevoked:
			c.cfg.Recorder.RevokeLinks(e.Holder)
		case muc.FocusIQ:
			c.participants.jingle.handleIQ(now, e)
		case muc.Groupchat:
			c.applyReplica(now, c.replica.Say(now, e.Utterance))
		case muc.DirectedToRemote:
			r.remotes.sendDirected(e)
		case muc.Command:
			r.commands.submit(now, e)
		case muc.Write:
			if !r.state.write(now, e.Fields) {
				writeFailed = true
			}
		case muc.Destroy:
			r.state.destroy(now, e)
		case muc.SendersChanged:
			c.modules.sendersChanged = true
		case muc.Empty:
			sessions.markEmpty()
			emptied = true
		}
	}
	for _, p := range left {
		sessions.remove(p)
		r.remotes.addIfMoved(now, p.endpoint)
	}
	if len(left) > 0 {
		c.participants.headcount.update(now)
	}
	if writeFailed { // another node has become the sequencer
		r.state.updateSequencer()
	}
	if writeFailed || emptied { // an empty MUC has reset its room state, which applies until another meeting begins
		r.state.syncMUC(now)
	}
}

func isJoined(e muc.Effect) bool {
	_, ok := e.(muc.Joined)
	return ok
}

// removal converts a local occupant's departure to its replicated form.
func removal(e muc.Left) room.Removal {
	return room.Removal{Endpoint: room.EndpointID(e.Occupant.Nick), Cause: room.Cause(e.Cause), Actor: room.EndpointID(e.Actor), Reason: e.Reason}
}

func (c *Conference) applyReplica(now time.Time, effects []room.Effect) {
	p, r := &c.participants, &c.replication
	stateChanged := false
	for _, e := range effects {
		switch e := e.(type) {
		case room.Send:
			r.peers.send(e.To, wire.Replica{Room: c.jid, Message: e.Message})
		case room.Appeared:
			c.rosterChanged()
			r.remotes.add(now, room.Member(e))
		case room.Changed:
			c.rosterChanged()
			r.remotes.update(now, room.Member(e))
		case room.Vanished:
			c.rosterChanged()
			c.observer.vanished(e.Removal)
			r.closing.departed(e.Endpoint, e.Cause)
			r.remotes.remove(now, e.Removal)
		case room.Groupchat:
			c.applyMUC(now, p.catchUp.withhold(e.Node, c.muc.DeliverGroupchat(now, e.Utterance)))
		case room.StateChanged:
			stateChanged = true
			r.state.changed(now, e.Keys)
		case room.MeetingChanged:
			stateChanged = true
			r.meeting.changed(now, e)
		case room.Readmit:
			p.sessions.readmit(now, e.Endpoint, e.Key)
		case room.Evict:
			p.sessions.evict(now, e.Removal)
		case room.Stale:
			r.remotes.sendTombstones(e.Node, e.Tombstone)
		case room.SequencerChanged:
			r.state.updateSequencer()
			c.applySFU(now, c.sfu.SetDominant(now, "", nil))
		}
	}
	if stateChanged {
		r.state.register()
	}
}

func (c *Conference) rosterChanged() {
	c.recordings.rosterChanged()
	c.viewers.rosterChanged()
}

// applySFU signals the SFU's decisions to the participants, and only then lets the signalled media flow.
func (c *Conference) applySFU(now time.Time, effects []sfu.Effect) {
	if len(effects) == 0 {
		return
	}
	updates := make(sourceUpdates)
	var reorders []sfu.Reorder
	for _, e := range effects {
		switch e := e.(type) {
		case sfu.VideoMap:
			c.recordings.mapped(e.To, e.Mapped)
			c.roster.send(e.To, videoMap(e))
		case sfu.AudioMap:
			c.recordings.mapped(e.To, e.Mapped)
			c.viewers.audioMapped(e.To, e.Mapped)
			c.roster.send(e.To, audioMap(e))
		case sfu.Forwarded:
			c.roster.send(e.To, bridge.ForwardedSources{Sources: e.Sources})
		case sfu.DownlinkStatus:
			c.roster.send(e.To, connectionStats(e))
		case sfu.SenderConstraints:
			c.roster.send(e.Source.Endpoint(), bridge.SenderSourceConstraints{SourceName: e.Source, MaxHeight: e.MaxHeight})
		case sfu.UpstreamSubscription:
			c.exchange.setWanted(now, e.Source, e.Heights)
		case sfu.Speaking:
			c.replication.speakers.announceSpeaking(e.Sources)
		case sfu.Dominant:
			c.replication.speakers.announceDominant(e)
			c.exchange.setSpeaker(e.Endpoint)
			c.recordings.setSpeaker(e.Endpoint)
			c.viewers.setSpeaker(e.Endpoint)
			c.muc.SetSpeaker(now, string(e.Endpoint))
			c.roster.broadcast(nil, bridge.DominantSpeakerEndpointChangeEvent{Dominant: e.Endpoint, Previous: e.Previous})
		case sfu.Announce:
			updates.add(e.To, signalled(e.Source, e.SSRC, e.RTX))
		case sfu.Withdraw:
			updates.remove(e.To, signalled(e.Source, e.SSRC, e.RTX))
		case sfu.Reorder:
			reorders = append(reorders, e)
		}
	}
	c.participants.jingle.signalSources(now, updates)
	c.sfu.Open(now)
	for _, e := range reorders {
		c.participants.sources.reorder(now, e)
	}
}
