package encoder

import (
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// An encoder that restarts comes back with its name, at any node. So may a second encoder, and only the silence of the
// first tells the two apart. The first one's node decides.

// lastPacketsDelay is how long the packets of an encoder that has stopped may still arrive.
const lastPacketsDelay = 100 * time.Millisecond

// formerSessions returns the encoders at this node that e replaces as it joins.
func (es *encoders) formerSessions(now time.Time, e *Encoder) (former []*Encoder) {
	for _, old := range es.all {
		if old.occupant.IsJoined() && old.cfg.Name == e.cfg.Name && old.isSilent(now) {
			former = append(former, old)
		}
	}
	return former
}

func (e *Encoder) isSilent(now time.Time) bool {
	return now.Sub(e.cfg.Transport.LastReceived()) >= e.cfg.MaxSilence()
}

// isReplaced reports whether an encoder has not been heard since one with its name joined, nor for longer than usual.
func (e *Encoder) isReplaced(now time.Time) bool {
	if !e.isConnected() || e.cfg.Transport.LastReceived().Sub(e.namesakeAt) > lastPacketsDelay {
		e.namesakeAt = time.Time{}
	}
	return !e.namesakeAt.IsZero() && e.isSilent(now)
}

// findNamesakes notes for each local encoder when another has joined with its key and name.
func (es *encoders) findNamesakes(now time.Time) {
	seen := es.OccupantsVersion()
	if len(es.all) == 0 || seen == es.occupants {
		return
	}
	es.occupants = seen
	var occupants []room.Occupant
	for _, m := range es.Replica.Occupants() {
		occupants = append(occupants, m.Occupant)
	}
	for _, e := range es.all {
		at := slices.IndexFunc(occupants, func(o room.Occupant) bool { return o.Endpoint == e.endpoint })
		if at < 0 {
			continue
		}
		own := occupants[at]
		keyJID := strings.TrimSuffix(e.jid, string(e.endpoint))
		checked := e.checked
		e.checked = nil
		for _, o := range occupants {
			if o.Joined <= own.Joined || !strings.HasPrefix(o.JID, keyJID) {
				continue
			}
			e.checked = append(e.checked, o.Endpoint)
			if !slices.Contains(checked, o.Endpoint) && nameIn(o.Presence) == nameIn(own.Presence) {
				e.namesakeAt = now
			}
		}
	}
}

// nameIn returns the display name in the children of a presence.
func nameIn(children []byte) string {
	raw := slices.Concat([]byte(`<presence xmlns="jabber:client">`), children, []byte(`</presence>`))
	if st, err := stanza.Parse(raw, stanza.Limits{Bytes: len(raw)}); err == nil {
		if nick := st.Child("*", "nick"); nick != nil {
			return nick.Text
		}
	}
	return ""
}

// Next covers what only packets show: an encoder's codec, and the silence of one that has a namesake.
func (es *encoders) Next(now time.Time) time.Time {
	isWatched := func(e *Encoder) bool { return !e.namesakeAt.IsZero() || e.codec == 0 && len(e.cfg.Video) > 0 }
	if slices.ContainsFunc(es.all, isWatched) {
		return part.NextTick(now)
	}
	return time.Time{}
}
