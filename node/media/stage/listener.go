package stage

import (
	"cmp"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// updateInterval makes a stage follow its sources at every tick of a room, but not at every event.
const updateInterval = part.TickInterval / 2

// Listener is the place of a recording or an audience in a room's SFU. It gets the microphones, and ranks the videos. It
// leaves out media that is encrypted end to end, which would be loud noise, and occupants whose node has left the
// cluster, for whom a stage would wait in vain.
// An interpreter is never heard, and is seen only as a moderator's choice.
type Listener struct {
	// Media receives nothing before the first Follow.
	Media *sfu.Participant

	room     *part.Room
	endpoint room.EndpointID

	inputs    *inputs // of the last ranking
	ranking   ranking
	videos    []Video
	included  []room.Occupant
	excluded  []room.SourceName
	updatedAt time.Time
}

type inputs struct {
	occupants part.OccupantsVersion
	state     uint64
	speaker   room.EndpointID
}

// Listen adds a listener to a room, with an endpoint that no participant can have. mapped is called with the sources
// of its slots. The caller must call Follow in the same event.
func Listen(now time.Time, r *part.Room, egress sfu.Egress, endpoint room.EndpointID, mapped func(room.Kind, []sfu.Mapping)) *Listener {
	r.Receivers[endpoint] = mapped
	return &Listener{room: r, endpoint: endpoint, Media: r.SFU.JoinLocal(now, endpoint, egress)}
}

// Leave reverses [Listen].
func (l *Listener) Leave(now time.Time) {
	delete(l.room.Receivers, l.endpoint)
	l.room.Effects.ApplySFU(now, l.room.SFU.Leave(now, l.endpoint))
}

// Follow follows the room and runs the timers of Media. When stages are due for their [Stage.Update], it calls update
// with the videos in their order, and with whether the room has changed.
func (l *Listener) Follow(now time.Time, update func(videos []Video, changed bool)) {
	current := inputs{l.room.OccupantsVersion(), l.room.StateVersion, l.room.Speaker}
	changed := l.inputs == nil || current != *l.inputs
	if changed {
		excluded := l.survey()
		if l.inputs == nil || !slices.Equal(excluded, l.excluded) {
			l.excluded = excluded
			l.room.Effects.ApplySFU(now, l.room.SFU.SetAudioSubscription(now, l.endpoint, sfu.AudioSubscription{Exclude: excluded}))
		}
		l.inputs = new(current)
		l.ranking.rank(l.videos, l.room.Speaker, module.ChosenStage(l.room.Replica))
	}
	if changed || now.Sub(l.updatedAt) >= updateInterval {
		l.updatedAt = now
		update(l.videos, changed)
	}
	l.Media.Tick(now)
}

// SpeakerName returns the display name of the dominant speaker, or else of the sender of the first video, or "".
func (l *Listener) SpeakerName() string {
	i := slices.IndexFunc(l.included, func(o room.Occupant) bool { return o.Endpoint == l.room.Speaker })
	if i < 0 && len(l.videos) > 0 {
		i = slices.IndexFunc(l.included, func(o room.Occupant) bool { return o.Endpoint == l.videos[0].Name.Endpoint() })
	}
	if i < 0 {
		return ""
	}
	return muc.Occupant{Presence: l.included[i].Presence}.Name()
}

// survey lists who may be shown and their videos, and returns the sources that are left out.
func (l *Listener) survey() (excluded []room.SourceName) {
	l.included = nil
	l.videos = nil
	chosen := module.ChosenStage(l.room.Replica).Source
	for _, m := range l.room.Replica.Occupants() {
		isStranded := !l.room.Roster.IsLocal(m.Endpoint) && !l.room.Peers.IsMember(m.Node)
		switch {
		case isStranded || muc.Encrypts(m.Presence):
			for _, s := range m.Sources {
				excluded = append(excluded, s.Name)
			}
		case l.room.SFU.IsAside(m.Endpoint) && !slices.ContainsFunc(m.Sources, func(s room.Source) bool { return s.Name == chosen }):
		case !l.room.Roster.IsAway(m.Endpoint):
			l.included = append(l.included, m.Occupant)
			l.videos = AppendVideos(l.videos, l.room.MUC, m.Occupant)
		}
	}
	return excluded
}

// AppendVideos appends the videos that an occupant of a room has turned on.
func AppendVideos(videos []Video, r *muc.Room, o room.Occupant) []Video {
	for _, s := range o.Sources {
		if s.Name.Kind() != room.Video || s.Muted {
			continue
		}
		v := Video{Source: s}
		if r.IsEncoder(o.JID) {
			v.Encoder = cmp.Or(muc.Occupant{Presence: o.Presence}.Name(), string(o.Endpoint))
		}
		videos = append(videos, v)
	}
	return videos
}
