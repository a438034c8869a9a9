package sfu

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// SetAside replaces the list of participants whose microphones go only to receivers that ask for them by name. They need
// not have joined yet.
func (r *Room) SetAside(now time.Time, ids []room.EndpointID) []Effect {
	r.aside = slices.Clone(ids)
	for _, p := range r.list {
		aside := r.IsAside(p.id)
		if p.aside.Swap(aside) == aside {
			continue
		}
		for _, s := range p.sources {
			s.published = false
			r.markUnpublished(s)
		}
		if aside {
			r.detector.Remove(p.id)
		}
	}
	if r.IsAside(r.detectedSpeaker) {
		r.detectedSpeaker = ""
	}
	r.assignedAt = time.Time{} // a deferred assignment would let everybody hear the first words
	return r.flushEffects(now, r.assign(now, nil))
}

// IsAside reports whether a participant is in the list of [Room.SetAside].
func (r *Room) IsAside(id room.EndpointID) bool { return slices.Contains(r.aside, id) }

func (s *source) isAside() bool { return s.kind == room.Audio && s.owner.aside.Load() }

// isWithheld reports whether a node has subscribed to a microphone that is aside without asking for it by name. A node that
// does not know of the list yet would play it to everybody.
func (sub *subscription) isWithheld() bool {
	return sub.source != nil && sub.source.isAside() && !slices.Contains(sub.heights, explicitAudioHeight)
}
