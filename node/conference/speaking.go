package conference

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// speakingVersion is the first wire version with [wire.Speaking].
const speakingVersion = 5

func (c *Conference) announceSpeaking(sources []room.SourceName) {
	for _, node := range c.others {
		if c.mesh.PeerVersion(node) >= speakingVersion {
			c.mesh.Send(node, wire.Speaking{Room: c.jid, Sources: sources})
		}
	}
}

// speaking ignores microphones that the sender does not serve: their participants may just have moved.
func (c *Conference) speaking(now time.Time, from identity.Name, f wire.Speaking) {
	own := slices.DeleteFunc(f.Sources, func(s room.SourceName) bool { return c.speaksFor(from, s.Endpoint()) != nil })
	c.applySFU(now, c.sfu.SetSpeaking(now, own))
}

// monitor subscribes to the unmuted microphones of a participant whose node does not say who speaks.
func (c *Conference) monitor(r *remote) {
	old := c.mesh.PeerVersion(r.node) < speakingVersion
	for _, s := range r.occupant.Sources {
		if s.Name.Kind() == room.Audio {
			c.sfu.Monitor(s.Name, old && !isMutedIn(r.occupant.Presence, s.Name))
		}
	}
}

// isMutedIn reports whether the children of a presence say that a source is muted.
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
