package sfu

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// speakingInterval is how often other nodes are told about a microphone that stays active.
const speakingInterval = time.Second

// announceSpeaking reports the active local microphones if the room has more microphones than a receiver has slots.
func (r *Room) announceSpeaking(fx []Effect, now time.Time) []Effect {
	if len(r.audioSources) <= maxSlots {
		return fx
	}
	var active []room.SourceName
	for _, s := range r.audioSources {
		if len(active) < maxSlots && !s.owner.isRemote() && now.Sub(s.lastVoice) < speakingInterval && s.announcedAt.age(now) >= speakingInterval {
			s.announcedAt = instantOf(now)
			active = append(active, s.name)
		}
	}
	if len(active) == 0 {
		return fx
	}
	return append(fx, Speaking{active})
}

// SetSpeaking applies another node's [Speaking]. The microphones get slots as if their audio levels had arrived.
func (r *Room) SetSpeaking(now time.Time, names []room.SourceName) []Effect {
	for _, name := range names {
		if s := r.sources[name]; s != nil && s.kind == room.Audio && s.owner.isRemote() {
			s.lastVoice = later(s.lastVoice, now)
			r.assignmentDeferred = r.assignmentDeferred || s.listeners == 0
		}
	}
	if !r.assignmentDeferred {
		return r.flushEffects(now, nil)
	}
	return r.flushEffects(now, r.assign(now, nil))
}

// LastVoice returns when anybody last spoke, as far as this node receives the microphones.
func (r *Room) LastVoice() (last time.Time) {
	for _, s := range r.audioSources {
		last = later(last, s.lastVoice)
	}
	return last
}

// HasSpoken reports whether a participant has spoken, or was named among the latest speakers, after a time.
func (r *Room) HasSpoken(id room.EndpointID, after time.Time) bool {
	p := r.participants[id]
	return p != nil && slices.ContainsFunc(p.sources, func(s *source) bool { return s.lastVoice.After(after) })
}
