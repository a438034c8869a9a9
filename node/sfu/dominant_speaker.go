package sfu

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

const (
	maxPreviousSpeakers = 10 // previous dominant speakers listed in a Dominant
	voiceActivityLevel  = 60 // minimum audio level that counts as voice activity
)

// SetDominant sets the dominant speaker and the previous ones, latest first. It takes precedence over this node's own
// detection, which is then only reported as [DetectedSpeaker]. An empty id hands the decision back to this node.
func (r *Room) SetDominant(now time.Time, id room.EndpointID, previous []room.EndpointID) []Effect {
	r.sequencerSpeaker = id
	if id == "" {
		id = r.detectedSpeaker
		if id == "" || id == r.dominant {
			return r.flushEffects(now, nil)
		}
		previous = r.previousSpeakers(id)
	}
	previous = slices.Clone(previous[:min(len(previous), maxPreviousSpeakers)])
	for _, e := range append(previous, id) {
		if p := r.participants[e]; p != nil {
			for _, s := range p.sources {
				s.lastVoice = later(s.lastVoice, now)
			}
		}
	}
	if id == r.dominant && slices.Equal(previous, r.previous) {
		return r.flushEffects(now, nil)
	}
	return r.flushEffects(now, r.changeDominant(now, id, previous))
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// previousSpeakers returns the list of previous dominant speakers for the moment when id becomes dominant.
func (r *Room) previousSpeakers(id room.EndpointID) []room.EndpointID {
	var list []room.EndpointID
	if r.dominant != "" {
		list = append(list, r.dominant)
	}
	for _, e := range r.previous {
		if e != id && e != r.dominant {
			list = append(list, e)
		}
	}
	return list[:min(len(list), maxPreviousSpeakers)]
}

func (r *Room) changeDominant(now time.Time, id room.EndpointID, previous []room.EndpointID) []Effect {
	changed := id != r.dominant
	if p := r.participants[r.dominant]; p != nil && changed {
		p.dominant.Store(false)
	}
	r.dominant, r.previous = id, previous
	fx := []Effect{Dominant{id, slices.Clone(previous)}}
	if !changed {
		return fx
	}
	if p := r.participants[id]; p != nil {
		p.dominantAt = now
		p.dominant.Store(true)
	}
	return append(fx, r.assign(now, nil)...)
}

// detectSpeaker feeds the audio levels received since the last tick to the detector and reports a change of dominant
// speaker.
func (r *Room) detectSpeaker(now time.Time) []Effect {
	r.levels = r.levels[:0]
	becameActive := false
	for _, p := range r.list {
		u := &p.up
		withLock(&u.mu, func() {
			if p.aside.Load() {
				u.levels = u.levels[:0]
			}
			for _, l := range u.levels {
				r.levels = append(r.levels, participantLevel{l, p})
				unmutes := u.lastLevel == 0 && l.level > 0 // speech is likely to follow, and should find a slot
				u.lastLevel = l.level
				if s := u.voiceSource; s != nil && (l.level >= voiceActivityLevel || unmutes) {
					becameActive = becameActive || now.Sub(s.lastVoice) > time.Second
					s.lastVoice = l.at
				}
			}
			u.levels = u.levels[:0]
		})
	}
	slices.SortStableFunc(r.levels, func(a, b participantLevel) int { return a.at.Compare(b.at) })
	for _, l := range r.levels {
		r.detector.OnLevel(l.p.id, l.levelSample.level, l.at)
		r.countSpeech(l)
	}
	r.detector.Tick(now)
	var fx []Effect
	id, ok := r.detector.Dominant()
	if ok && id != r.detectedSpeaker {
		r.detectedSpeaker = id
		fx = append(fx, DetectedSpeaker{id})
	}
	if ok && r.sequencerSpeaker == "" && id != r.dominant {
		return append(fx, r.changeDominant(now, id, r.previousSpeakers(id))...)
	}
	if becameActive && len(r.audioSources) > maxSlots {
		return append(fx, r.assign(now, nil)...)
	}
	return fx
}
