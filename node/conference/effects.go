package conference

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/media/colibri"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/bridge"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

func (c *Conference) ApplyMUC(now time.Time, effects []muc.Effect) { c.applyMUCFor(now, nil, effects) }

// applyMUCFor applies the MUC's effects. If they result from a remote occupant's command, requester is that occupant
// and is sent the reply.
func (c *Conference) applyMUCFor(now time.Time, requester *remote, effects []muc.Effect) {
	type departure struct {
		*participant
		muc.Left
	}
	c.hasChanged = c.hasChanged || len(effects) > 0
	var left []departure
	emptied, writeFailed := false, false
	firstJoin := len(c.roster.local) == 0 && slices.ContainsFunc(effects, isJoined)
	for _, e := range effects {
		switch e := e.(type) {
		case muc.Deliver:
			if firstJoin { // once the joiner is welcomed, others may look the room up
				firstJoin = false
				c.Register()
			}
			if s := c.roster.session(e.To); s != nil {
				s.Send(e.Stanza)
			} else if requester != nil && requester.occupant.JID == e.To {
				c.commands.reply(requester, e.Stanza)
			}
		case muc.Joined:
			for o := range part.All[part.OccupantObserver](&c.Room) {
				o.Joined(now, e.Occupant)
			}
			c.sessions.joined(now, e)
		case muc.Updated:
			c.sessions.presenceUpdated(now, e)
		case muc.Relocated:
			c.breakouts.relocated(now, e)
		case muc.RoleChanged:
			c.breakouts.roleChanges++
		case muc.AfterConfirmation:
			if !writeFailed { // the write is the first effect
				c.confirmations.Hold(now, e)
			}
		case muc.AfterSave:
			if !writeFailed {
				c.access.stored.SaveKeys(func(now time.Time, err error) { c.applyMUCFor(now, requester, e.Reply(err)) })
			}
		case muc.Left:
			c.notifyLeft(now, e)
			c.closing.departed(room.EndpointID(e.Occupant.Nick), room.Cause(e.Cause))
			// Later stanzas of this batch still go to the participant: its Jingle session ends now, and it is removed
			// from the roster after the batch.
			if p := c.roster.byJID[e.Occupant.JID]; p != nil {
				c.sessions.leaving(now, p, e)
				left = append(left, departure{p, e})
				c.ApplyReplica(now, c.Replica.Remove(now, removal(e)))
			}
		case muc.Act:
			if !writeFailed {
				c.offerEffect(e)
			}
		case muc.FocusIQ:
			c.jingle.handleIQ(now, e)
		case muc.Groupchat:
			c.ApplyReplica(now, c.Replica.Say(now, e.Utterance))
		case muc.DirectedToRemote:
			c.remotes.sendDirected(now, e)
		case muc.Command:
			c.commands.submit(now, e)
		case muc.Write:
			if !c.state.write(now, e.Fields) {
				writeFailed = true
			}
		case muc.Destroy:
			c.closing.destroying(e.At)
			c.state.destroy(now, e)
		case muc.SendersChanged:
			c.modules.sendersChanged = true
		case muc.Empty:
			c.roster.isEmpty = true
			emptied = true
		default:
			c.offerEffect(e)
		}
	}
	for _, d := range left {
		c.locals.remove(d.participant)
		c.remotes.addIfMoved(now, d.endpoint)
	}
	if len(left) > 0 {
		c.jingle.recount(now)
	}
	if writeFailed { // another node has become the sequencer
		c.updateSequencer()
	}
	if writeFailed || emptied { // an empty MUC has reset its room state, which applies until another meeting begins
		c.state.syncMUC(now)
	}
	// The other rooms of the meeting follow once this one is consistent.
	for _, d := range left {
		if v := c.visitors.byJID[d.jid]; v != nil {
			c.loop.main.breakouts.visitEnded(now, v, d.Cause)
		}
		c.breakouts.left(now, d.participant, d.Left)
	}
	if c.IsBreakout {
		c.loop.main.breakouts.followGuests(now, c, effects)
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

func (c *Conference) ApplyReplica(now time.Time, effects []room.Effect) {
	stateChanged := false
	for _, e := range effects {
		_, isSend := e.(room.Send)
		c.hasChanged = c.hasChanged || !isSend
		switch e := e.(type) {
		case room.Send:
			c.Peers.Send(e.To, wire.Replica{Room: c.JID, Message: e.Message})
		case room.SendSummary:
			c.Peers.Send(e.To, wire.Summary{Room: c.JID, Summary: e.Summary})
			c.Peers.NoteFollower(now, e.To)
		case room.Appeared:
			c.RemoteVersion++
			c.remotes.add(now, room.Member(e))
		case room.Changed:
			c.RemoteVersion++
			c.remotes.update(now, room.Member(e))
		case room.Vanished:
			c.RemoteVersion++
			for o := range part.All[part.RemoteObserver](&c.Room) {
				o.Vanished(e.Removal)
			}
			c.closing.departed(e.Endpoint, e.Cause)
			c.remotes.remove(now, e.Removal)
		case room.Groupchat:
			c.ApplyMUC(now, c.catchUp.withhold(e.Node, c.MUC.DeliverGroupchat(now, e.Utterance)))
		case room.StateChanged:
			stateChanged = true
			c.state.changed(now, e.Keys)
			for _, p := range c.all {
				p.StateChanged(now, e.Keys)
			}
			c.state.applyDestruction(now, e.Keys)
		case room.MeetingChanged:
			stateChanged = true
			c.meeting.changed(now, e)
		case room.Readmit:
			c.sessions.readmit(now, e.Endpoint, e.Key)
		case room.Evict:
			c.sessions.evict(now, e.Removal)
		case room.Stale:
			c.remotes.sendTombstones(e.Node, e.Tombstone)
		case room.SequencerChanged:
			c.updateSequencer()
			c.ApplySFU(now, c.SFU.SetDominant(now, "", nil))
		}
	}
	if !stateChanged {
		return
	}
	if c.registration.held || len(c.roster.local) > 0 || c.isHolding() {
		c.Register()
	}
}

// ApplySFU signals the SFU's decisions to the participants, and only then lets the signalled media flow.
func (c *Conference) ApplySFU(now time.Time, effects []sfu.Effect) {
	if len(effects) == 0 {
		return
	}
	c.hasChanged = true
	updates := make(sourceUpdates)
	var reorders []sfu.Reorder
	var newSlots []*participant
	for _, e := range effects {
		switch e := e.(type) {
		case sfu.VideoMap:
			c.sendMap(e.To, room.Video, e.Mapped, colibri.VideoMap(e))
		case sfu.AudioMap:
			c.sendMap(e.To, room.Audio, e.Mapped, colibri.AudioMap(e))
			if p := c.roster.local[e.To]; p != nil && p.media != nil && len(e.Mapped) > p.media.audioSlots {
				newSlots = append(newSlots, p)
				p.media.audioSlots = len(e.Mapped)
			}
		case sfu.Forwarded:
			c.roster.send(e.To, bridge.ForwardedSources{Sources: e.Sources})
		case sfu.DownlinkStatus:
			c.roster.send(e.To, colibri.ConnectionStats(e))
		case sfu.SenderConstraints:
			c.roster.send(e.Source.Endpoint(), bridge.SenderSourceConstraints{SourceName: e.Source, MaxHeight: e.MaxHeight, Thumbnail: e.Thumbnail})
		case sfu.UpstreamSubscription:
			c.exchange.SetWanted(now, e.Source, e.Heights)
		case sfu.Speaking:
			c.speakers.AnnounceSpeaking(e.Sources)
		case sfu.Dominant:
			c.speakers.AnnounceDominant(e)
			c.exchange.SetSpeaker(e.Endpoint)
			c.Speaker = e.Endpoint
			c.roster.broadcast(nil, bridge.DominantSpeakerEndpointChangeEvent{Dominant: e.Endpoint, Previous: e.Previous})
		case sfu.Announce:
			updates.add(e.To, signalled(e.Source, e.SSRC, e.RTX))
		case sfu.Withdraw:
			updates.remove(e.To, signalled(e.Source, e.SSRC, e.RTX))
		case sfu.Reorder:
			reorders = append(reorders, e)
		}
	}
	c.jingle.signalSources(now, updates)
	c.SFU.Open(now)
	c.standby.pushNewSlots(now, newSlots)
	for _, e := range reorders {
		c.sources.reorder(now, e)
	}
}
