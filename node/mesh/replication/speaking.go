package replication

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/sfu"
)

// Speakers exchanges the active speakers and the dominant speaker with the other nodes.
type Speakers struct {
	*part.Room
	part.Base

	deciding bool // this node has announced a dominant speaker
}

// AnnounceSpeaking tells the other nodes which local sources are loud.
func (s *Speakers) AnnounceSpeaking(sources []room.SourceName) {
	s.Peers.Broadcast(wire.Speaking{Room: s.JID, Sources: sources})
}

// HandleSpeaking ignores sources that the sender does not serve: their participants may just have moved.
func (s *Speakers) HandleSpeaking(now time.Time, from identity.Name, f wire.Speaking) {
	served := slices.DeleteFunc(f.Sources, func(name room.SourceName) bool {
		node, _ := s.Roster.Remote(name.Endpoint())
		return node != from
	})
	s.Effects.ApplySFU(now, s.SFU.SetSpeaking(now, served))
}

// AnnounceDominant makes this node's dominant speaker that of the whole room, if this node is the sequencer.
func (s *Speakers) AnnounceDominant(e sfu.Dominant) {
	if s.Replica.Sequencer() == s.Self {
		s.Peers.Broadcast(wire.DominantSpeaker{Room: s.JID, Endpoint: e.Endpoint, Previous: e.Previous})
		s.deciding = true
	}
}

// Tick leaves the decision to the other nodes when the sequencer receives no audio, because all its clients
// are in breakout rooms or in the lobby.
func (s *Speakers) Tick(time.Time) {
	if !s.deciding || len(s.Receivers) > 0 {
		return
	}
	for id := range s.Roster.Locals() {
		if !s.Roster.IsAway(id) {
			return
		}
	}
	s.deciding = false
	s.Peers.Broadcast(wire.DominantSpeaker{Room: s.JID})
}

// HandleDominant ignores other senders than the sequencer without an error: they may have had the role a moment ago.
func (s *Speakers) HandleDominant(now time.Time, from identity.Name, f wire.DominantSpeaker) {
	if from == s.Replica.Sequencer() {
		s.Effects.ApplySFU(now, s.SFU.SetDominant(now, f.Endpoint, f.Previous))
	}
}
