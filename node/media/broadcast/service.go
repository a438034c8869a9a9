package broadcast

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/media/audience"
	"github.com/atoll-mesh/atoll/node/media/backchannel"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
)

// Rooms are the conferences of a node.
type Rooms interface {
	Await(ctx context.Context, jid string, f func(time.Time, *part.Room) error) error
	// CheckLogin reports whether the login's rules let a user into a running meeting.
	CheckLogin(person, jid string) bool
}

// Service admits viewers to the broadcasts at a node.
type Service struct {
	Rooms Rooms
	// IsRetired reports whether the local part of a JID opens no meeting any more. It may be nil.
	IsRetired func(now time.Time, name string) bool
	// Counters has what the node has sent to viewers.
	Counters audience.Counters
}

// Parts is a [part.Factory].
func (s *Service) Parts(r *part.Room) []part.Part {
	relay := backchannel.NewRelay(r)
	viewers := New(r, Config{Counters: &s.Counters, Relay: relay, Rights: r.Meeting.Rights, Throttle: r.Meeting.Throttle})
	return []part.Part{viewers, relay, &overflow{register: r.Register}}
}

var _ part.RightsObserver = (*Viewers)(nil)

// Watch admits a viewer to the broadcast of a room, which is given by its bare JID.
func (s *Service) Watch(ctx context.Context, jid string, v Viewer) (*Admission, error) {
	if !s.Rooms.CheckLogin(v.Person, jid) { // before the room is looked up
		return nil, ErrLogin
	}
	var a *Admission
	err := s.Rooms.Await(ctx, jid, func(now time.Time, r *part.Room) error {
		if s.isLinkRetired(now, r, v) {
			return ErrRetired
		}
		viewers := part.Find[*Viewers](r)
		a = NewAdmission(ctx, v, func(a *Admission) {
			r.Post(func(time.Time) { viewers.Remove(a) })
		})
		return viewers.Admit(now, a)
	})
	if err != nil {
		return nil, fmt.Errorf("admit a viewer: %w", err)
	}
	return a, nil
}

// isLinkRetired lets the viewer key outlast the name while the meeting runs, so that its audience can reconnect.
func (s *Service) isLinkRetired(now time.Time, r *part.Room, v Viewer) bool {
	name, _, _ := strings.Cut(r.JID, "@")
	hasKey := r.MUC.HasMedia() && module.MatchesSecret(webcast.ViewerKey(r.Replica), v.Secret)
	return !hasKey && s.IsRetired != nil && s.IsRetired(now, name)
}
