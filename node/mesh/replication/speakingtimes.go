package replication

import (
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	// speechInterval is how often speaking times are reported, and so the most that a node's death loses.
	speechInterval = time.Second
	// speechRepeatDelay lets a node whose link has come up learn of the occupants before it is told their times.
	speechRepeatDelay = 5 * time.Second
)

// SpeakingTimes adds the speech of a room's local participants to the attendance of its meeting, and reports their
// totals to the other nodes. Only a participant's own node measures, so all nodes have the same figures.
type SpeakingTimes struct {
	*part.Room
	part.Base
	// Main is the meeting's main room, which may be Room itself.
	Main *part.Room

	collectAt, collectedAt, repeatAt time.Time
	wasMuted                         map[room.EndpointID]bool // of those who were loud in the last interval
}

func (s *SpeakingTimes) Next(now time.Time) time.Time {
	if s.collectAt.IsZero() && s.SFU.HasSpeech() {
		return now
	}
	return part.Earliest(s.collectAt, s.repeatAt)
}

func (s *SpeakingTimes) Tick(now time.Time) {
	switch {
	case part.IsDue(s.collectAt, now):
		s.collectAt = time.Time{}
		s.collectedAt = now
		s.report(now, s.collect())
	case s.collectAt.IsZero() && s.SFU.HasSpeech():
		s.collectAt = now.Add(speechInterval - time.Duration(now.UnixNano())%(speechInterval/2)) // with other rooms
		if now.Sub(s.collectedAt) > speechInterval {
			s.wasMuted = nil
		}
	}
	if part.IsDue(s.repeatAt, now) {
		s.repeatAt = time.Time{}
		s.report(now, s.MUC.Speech().Totals())
	}
}

// collect leaves out those who have been muted throughout: the audio of a shared tab comes by the microphone's source.
func (s *SpeakingTimes) collect() (totals []room.SpeakingTime) {
	speech, muted := s.SFU.CollectSpeech(), make(map[room.EndpointID]bool)
	for _, id := range slices.Sorted(maps.Keys(speech)) {
		o, _ := s.MUC.Occupant(string(id))
		muted[id] = isMutedIn(o.Presence, room.SourceName(id+"-a0"))
		if muted[id] && s.wasMuted[id] {
			continue
		}
		if total, ok := s.Main.MUC.Speech().Add(string(id), speech[id]); ok {
			totals = append(totals, total)
		}
	}
	s.wasMuted = muted
	return totals
}

func (s *SpeakingTimes) report(now time.Time, totals []room.SpeakingTime) {
	if len(totals) == 0 {
		return
	}
	for _, node := range slices.Concat(s.Main.Peers.Holders, s.Main.Peers.Followers(now)) {
		s.Main.Peers.Send(node, wire.SpeakingTimes{Room: s.Main.JID, Times: totals})
	}
}

// LinkUp repeats the totals, of which a node may have missed some.
func (s *SpeakingTimes) LinkUp(now time.Time) {
	if !s.IsBreakout {
		s.repeatAt = now.Add(speechRepeatDelay)
	}
}

// HandleReport takes the totals of another node that holds the room.
func (s *SpeakingTimes) HandleReport(from identity.Name, f wire.SpeakingTimes) {
	if s.Peers.IsHolder(from) {
		s.MUC.Speech().Merge(f.Times)
	}
}

// isMutedIn reports whether the child elements of a presence mark a source as muted.
func isMutedIn(presence []byte, source room.SourceName) bool {
	raw := slices.Concat([]byte(`<presence xmlns="jabber:client">`), presence, []byte(`</presence>`))
	st, err := stanza.Parse(raw, stanza.Limits{Bytes: len(raw)})
	if err != nil {
		return false
	}
	info := st.Child("jabber:client", "SourceInfo")
	var sources map[room.SourceName]struct {
		Muted bool `json:"muted"`
	}
	return info != nil && json.Unmarshal([]byte(info.Text), &sources) == nil && sources[source].Muted
}
