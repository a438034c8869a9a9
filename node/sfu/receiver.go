package sfu

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/bwe"
)

// SetConstraints replaces a receiver's video constraints. A receiver gets no video before the first call.
func (r *Room) SetConstraints(now time.Time, id room.EndpointID, c Constraints) []Effect {
	p := r.participants[id]
	if p == nil {
		return r.flushEffects(now, nil)
	}
	p.constraints, p.constrained = c, true
	p.down.setAssumedBitrate(bwe.Bitrate(c.MaxBitrate))
	return r.flushEffects(now, r.assign(now, p))
}

// AudioSubscription selects the audio sources that a receiver gets. The zero value selects all that are not aside
// ([Room.SetAside]).
type AudioSubscription struct {
	IncludeOnly      bool // only the sources in Include
	Include, Exclude []room.SourceName
}

func (s *AudioSubscription) wants(src *source) bool {
	return !slices.Contains(s.Exclude, src.name) && (!s.IncludeOnly && !src.isAside() || slices.Contains(s.Include, src.name))
}

// SetAudioSubscription replaces a receiver's audio subscription.
func (r *Room) SetAudioSubscription(now time.Time, id room.EndpointID, s AudioSubscription) []Effect {
	p := r.participants[id]
	if p == nil {
		return r.flushEffects(now, nil)
	}
	p.audioSubscription = s
	return r.flushEffects(now, r.assign(now, p))
}

// Describe returns the effects that convey a participant's complete current state, for a bridge channel that has just
// opened.
func (r *Room) Describe(id room.EndpointID) []Effect {
	p := r.participants[id]
	if p == nil {
		return nil
	}
	var fx []Effect
	if !p.plain {
		fx = append(fx, r.mapEffect(p, room.Audio), r.mapEffect(p, room.Video))
	}
	fx = append(fx, Forwarded{id, slices.Clone(p.forwarded)})
	if p.status.sentAt != 0 {
		fx = append(fx, p.downlinkStatus())
	}
	for _, s := range p.sources {
		if s.signaledHeight != none {
			fx = append(fx, SenderConstraints{s.name, s.signaledHeight, s.signaledThumbnail})
		}
	}
	if r.dominant != "" {
		fx = append(fx, Dominant{r.dominant, slices.Clone(r.previous)})
	}
	return fx
}

// applyAllocations updates the control side for receivers whose bandwidth allocation has changed.
func (r *Room) applyAllocations(now time.Time) []Effect {
	var fx []Effect
	changed := r.trackUpstreamShedding(now)
	for _, p := range r.list {
		if p.allocationChanged.Load() && p.allocationChanged.Swap(false) {
			changed = true
			fx = r.updateForwarded(fx, p)
			p.status.nextCheck = 0
			for _, w := range p.wanted {
				w.source.steady = false
			}
		}
	}
	if !changed {
		return nil
	}
	return r.updateWantedHeights(fx, now)
}
