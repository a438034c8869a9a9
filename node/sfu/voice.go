package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// speakingInterval is how often other nodes are told of a microphone that stays active.
const speakingInterval = time.Second

// announceVoices reports the active local microphones of a room that has more microphones than a receiver has slots.
func (r *Room) announceVoices(fx []Effect, now time.Time) []Effect {
	if len(r.talkers) <= mostSlots {
		return fx
	}
	var active []room.SourceName
	for _, s := range r.talkers {
		if len(active) < mostSlots && !s.owner.away() && now.Sub(s.voice) < speakingInterval && s.announced.age(now) >= speakingInterval {
			s.announced = stampOf(now)
			active = append(active, s.name)
		}
	}
	if len(active) == 0 {
		return fx
	}
	return append(fx, Speaking{active})
}

// SetSpeaking takes another node's [Speaking]: the microphones get slots as if their levels had arrived.
func (r *Room) SetSpeaking(now time.Time, names []room.SourceName) []Effect {
	for _, name := range names {
		if s := r.sources[name]; s != nil && s.kind == room.Audio && s.owner.away() {
			s.voice = later(s.voice, now)
			r.unsettled = r.unsettled || s.listeners == 0
		}
	}
	if !r.unsettled {
		return r.take(now, nil)
	}
	return r.take(now, r.settle(now, nil))
}

// Monitor says whether a remote microphone is subscribed to for its level even when it is crowded out of all slots. That is for
// nodes that send no [Speaking]. It takes effect at the next Tick.
func (r *Room) Monitor(name room.SourceName, on bool) {
	if s := r.sources[name]; s != nil && s.monitored != on {
		s.monitored, r.unsettled = on, true
	}
}
