package sfu

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// SetConstraints says what a receiver wants: the whole state of it. Before the first it gets no video.
func (r *Room) SetConstraints(now time.Time, id room.EndpointID, c Constraints) []Effect {
	p := r.participants[id]
	if p == nil {
		return r.flushEffects(now, nil)
	}
	p.constraints, p.constrained = c, true
	p.down.setAssumedBitrate(c.MaxBitrate)
	return r.flushEffects(now, r.assign(now, p))
}

// AudioSubscription are the audio sources that a receiver does not want, or the only ones that it does. The zero value is all.
type AudioSubscription struct {
	IncludeOnly      bool // only those of Include
	Include, Exclude []room.SourceName
}

func (s *AudioSubscription) wants(name room.SourceName) bool {
	return !slices.Contains(s.Exclude, name) && (!s.IncludeOnly || slices.Contains(s.Include, name))
}

// SetAudioSubscription says which audio a receiver wants.
func (r *Room) SetAudioSubscription(now time.Time, id room.EndpointID, s AudioSubscription) []Effect {
	p := r.participants[id]
	if p == nil {
		return r.flushEffects(now, nil)
	}
	p.audioSubscription = s
	return r.flushEffects(now, r.assign(now, p))
}

// Describe returns everything that a participant was told so far and everything it should be told by now: for a bridge
// channel that just opened.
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
			fx = append(fx, SenderConstraints{s.name, s.signaledHeight})
		}
	}
	if r.dominant != "" {
		fx = append(fx, Dominant{r.dominant, slices.Clone(r.previous)})
	}
	return fx
}

// applyAllocations follows receivers whose lines have room for other pictures than before.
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
