package stage

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/sfu"
)

// The heights in which a camera and a screen on stage are wanted.
const (
	CameraHeight = 720
	ScreenHeight = 2160
)

const requestInterval = time.Second

// ReceiverConfig configures a [Receiver].
type ReceiverConfig struct {
	Endpoint room.EndpointID // that no participant can have
	// Mapped is called with the sources of the receiver's slots, and Changed with those who may be shown whenever they,
	// the speaker or the stage may have changed.
	Mapped  func(room.Kind, []sfu.Mapping)
	Changed func(now time.Time, included []room.Occupant)
}

// Receiver is a [Listener] with one stage, as a recording has.
type Receiver struct {
	*Listener
	Stage

	changed     func(now time.Time, included []room.Occupant)
	requestedAt time.Time
}

// Join adds a receiver to a room. The caller must call Tick in the same event.
func Join(now time.Time, r *part.Room, egress sfu.Egress, cfg ReceiverConfig) *Receiver {
	return &Receiver{Listener: Listen(now, r, egress, cfg.Endpoint, cfg.Mapped), changed: cfg.Changed}
}

// Tick follows the room, and runs the timers of Media.
func (r *Receiver) Tick(now time.Time) {
	r.Follow(now, func(videos []Video, changed bool) {
		current, received := r.Current(), r.Received()
		r.Update(now, videos, r.room.SFU)
		if changed || current != r.Current() || !slices.Equal(received, r.Received()) {
			r.changed(now, r.included)
		}
		r.requestKeyframe(now)
	})
}

// requestKeyframe ends the transition to a source that was received before it came on stage. A recorder asks for no
// keyframe if it has one from just before.
func (r *Receiver) requestKeyframe(now time.Time) {
	if r.current != "" && r.shownAt.IsZero() && min(now.Sub(r.since), now.Sub(r.requestedAt)) >= requestInterval {
		r.requestedAt = now
		r.room.SFU.RequestKeyframe(now, r.current)
	}
}
