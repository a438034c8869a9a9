package sfu

import (
	"slices"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// Watchers returns the local receivers that ask for an unmuted video of a participant, even if it is suspended.
func (r *Room) Watchers(id room.EndpointID) (watchers []room.EndpointID) {
	owner := r.participants[id]
	for _, p := range r.list {
		if slices.ContainsFunc(p.wanted, func(w wantedSource) bool { return w.source.owner == owner && !w.source.muted }) {
			watchers = append(watchers, p.id)
		}
	}
	return watchers
}

// RelaysVideo reports whether a relay subscribes to an unmuted video of a participant.
func (r *Room) RelaysVideo(id room.EndpointID) bool {
	p := r.participants[id]
	return p != nil && slices.ContainsFunc(p.sources, func(s *source) bool {
		return s.kind == room.Video && !s.muted && len(s.subscriptions) > 0
	})
}
