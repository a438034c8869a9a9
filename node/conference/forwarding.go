package conference

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/bridge"
	"github.com/atoll-mesh/atoll/signaling/focus"
)

// applySFU tells the participants what the sfu decided and then lets media flow to what they were told of.
func (c *Conference) applySFU(now time.Time, effects []sfu.Effect) {
	if len(effects) == 0 {
		return
	}
	signals := make(map[room.EndpointID]*sourceUpdate)
	var reorders []sfu.Reorder
	for _, e := range effects {
		switch e := e.(type) {
		case sfu.VideoMap:
			c.tell(e.To, videoMap(e))
		case sfu.AudioMap:
			c.tell(e.To, audioMap(e))
		case sfu.Forwarded:
			c.tell(e.To, bridge.ForwardedSources{Sources: e.Sources})
		case sfu.DownlinkStatus:
			c.tell(e.To, connectionStats(e))
		case sfu.SenderConstraints:
			c.tell(e.Source.Endpoint(), bridge.SenderSourceConstraints{SourceName: e.Source, MaxHeight: e.MaxHeight})
		case sfu.UpstreamSubscription:
			c.exchange.setWanted(now, e.Source, e.Heights)
		case sfu.Speaking:
			c.announceSpeaking(e.Sources)
		case sfu.Dominant:
			c.dominant(e)
			c.exchange.setSpeaker(e.Endpoint)
			c.tellOthers(nil, bridge.DominantSpeakerEndpointChangeEvent{Dominant: e.Endpoint, Previous: e.Previous})
		case sfu.Announce:
			s := collect(signals, e.To)
			s.added = append(s.added, signalled(e.Source, e.SSRC, e.RTX))
		case sfu.Withdraw:
			s := collect(signals, e.To)
			s.added = slices.DeleteFunc(s.added, func(a focus.SignalledSource) bool { return a.SSRC == e.SSRC }) // removals go first
			s.removed = append(s.removed, signalled(e.Source, e.SSRC, e.RTX))
		case sfu.Reorder:
			reorders = append(reorders, e)
		}
	}
	for to, s := range signals {
		if p := c.byEndpoint[to]; p != nil {
			c.applyFocus(now, p, p.focus.Signal(now, s.added, s.removed))
		}
	}
	c.sfu.Open(now)
	for _, e := range reorders {
		c.reorder(now, e)
	}
}

// restoreSignalled goes on with the SSRCs that an arrival in plain signalling mode was told of. After a crash its record may be older than
// what the client knows, so they are replaced.
func (c *Conference) restoreSignalled(now time.Time, p *participant, a Arrival) {
	if p.focus.Rewriting() {
		return
	}
	var told []focus.SignalledSource
	for _, s := range a.Participant.Forwarding.Slots {
		if s.Source != "" {
			told = append(told, signalled(room.Source{Name: s.Source}, s.SSRC, s.RTX))
		}
	}
	p.focus.ImportSignalled(told)
	if a.AfterCrash {
		c.applySFU(now, c.sfu.Reannounce(now, p.endpoint))
	}
}

// sourceUpdate is what one participant in plain signalling mode is told at once.
type sourceUpdate struct{ added, removed []focus.SignalledSource }

func collect(signals map[room.EndpointID]*sourceUpdate, to room.EndpointID) *sourceUpdate {
	s := signals[to]
	if s == nil {
		s = &sourceUpdate{}
		signals[to] = s
	}
	return s
}

func signalled(s room.Source, ssrc, rtx uint32) focus.SignalledSource {
	return focus.SignalledSource{Owner: s.Name.Endpoint(), Source: s.Name, VideoType: s.VideoType, MSID: s.MSID, SSRC: ssrc, RTX: rtx}
}

func videoMap(e sfu.VideoMap) bridge.VideoSourcesMap {
	var m bridge.VideoSourcesMap
	for _, x := range e.Mapped {
		m.Sources = append(m.Sources, bridge.VideoMapping{Source: x.Source, Owner: x.Owner, SSRC: x.SSRC, RTX: x.RTX, VideoType: x.VideoType})
	}
	return m
}

func audioMap(e sfu.AudioMap) bridge.AudioSourcesMap {
	var m bridge.AudioSourcesMap
	for _, x := range e.Mapped {
		m.Sources = append(m.Sources, bridge.AudioMapping{Source: x.Source, Owner: x.Owner, SSRC: x.SSRC})
	}
	return m
}

// unlimitedBitrate is told of a line that has shown none, in bits a second: as much as Videobridge ever estimates. Clients take a small value for a
// weak line.
const unlimitedBitrate = 20_000_000

func connectionStats(e sfu.DownlinkStatus) bridge.ConnectionStats {
	m := bridge.ConnectionStats{EstimatedDownlinkBandwidth: int64(e.Estimate), Reduced: e.Reduced, Suspended: e.Suspended}
	if e.Estimate == 0 {
		m.EstimatedDownlinkBandwidth = unlimitedBitrate
	}
	return m
}

// dominant makes what this node hears the room's word, when it is the sequencer.
func (c *Conference) dominant(e sfu.Dominant) {
	if c.replica.Sequencer() != c.self {
		return
	}
	for _, node := range c.others {
		c.mesh.Send(node, wire.Dominant{Room: c.jid, Endpoint: e.Endpoint, Previous: e.Previous})
	}
}
