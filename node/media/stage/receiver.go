package stage

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// The heights in which a camera and a screen on stage are wanted.
const (
	CameraHeight = 720
	ScreenHeight = 2160
)

// ReceiverConfig configures a [Receiver].
type ReceiverConfig struct {
	Endpoint room.EndpointID // that no participant can have
	// MinVersion is the first wire version whose nodes tell their participants of this receiver.
	MinVersion int
	// Mapped is called with the sources of the receiver's slots, and Changed with those who may be shown whenever the stage
	// has been updated.
	Mapped  func(room.Kind, []sfu.Mapping)
	Changed func(now time.Time, included []room.Occupant)
}

// Receiver is the place of a recording or an audience in a room's SFU. It gets the microphones, and its Stage follows
// the occupants and the speaker. It leaves out whose node is too old to tell them, and whose media is encrypted end to
// end, which would be loud noise.
type Receiver struct {
	Stage
	// Media receives nothing before the first Tick.
	Media *sfu.Participant

	room     *part.Room
	cfg      ReceiverConfig
	excluded []room.SourceName
	inputs   *inputs // of the last update
}

type inputs struct {
	local   room.ShardVersion
	remote  uint64
	speaker room.EndpointID
}

// Join adds a receiver to a room. The caller must call Tick in the same event.
func Join(now time.Time, r *part.Room, egress sfu.Egress, cfg ReceiverConfig) *Receiver {
	r.Receivers[cfg.Endpoint] = cfg.Mapped
	return &Receiver{room: r, cfg: cfg, Media: r.SFU.JoinLocal(now, cfg.Endpoint, egress)}
}

// Leave reverses [Join].
func (r *Receiver) Leave(now time.Time) {
	delete(r.room.Receivers, r.cfg.Endpoint)
	r.room.Effects.ApplySFU(now, r.room.SFU.Leave(now, r.cfg.Endpoint))
}

// Tick follows the room, and runs the timers of Media.
func (r *Receiver) Tick(now time.Time) {
	current := inputs{r.room.Replica.Version(), r.room.RemoteVersion, r.room.Speaker}
	if first := r.inputs == nil; first || current != *r.inputs || part.IsDue(r.Next(), now) {
		r.inputs = new(current)
		included, excluded := r.split()
		if first || !slices.Equal(excluded, r.excluded) {
			r.excluded = excluded
			r.room.Effects.ApplySFU(now, r.room.SFU.SetAudioSubscription(now, r.cfg.Endpoint, sfu.AudioSubscription{Exclude: excluded}))
		}
		r.Update(now, included, r.room.Speaker)
		r.cfg.Changed(now, included)
	}
	r.Media.Tick(now)
}

func (r *Receiver) split() (included []room.Occupant, excluded []room.SourceName) {
	for _, m := range r.room.Replica.Occupants() {
		switch isTold := r.room.Roster.IsLocal(m.Endpoint) || r.room.Peers.PeerVersion(m.Node) >= r.cfg.MinVersion; {
		case !isTold || muc.Encrypts(m.Presence):
			for _, s := range m.Sources {
				excluded = append(excluded, s.Name)
			}
		case !r.room.Roster.IsAway(m.Endpoint):
			included = append(included, m.Occupant)
		}
	}
	return included, excluded
}
