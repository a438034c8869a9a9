package sfu

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/bwe"
)

const (
	maxSpeakers            = 6  // forwarded at once in a large room, besides those that are exempt
	maxUnrankedMicrophones = 10 // a room with no more is never limited

	displacementMargin = 6  // dB by which a microphone must exceed another to take its place
	typicalSpeechLevel = 97 // -30 dBov; assumed for packets without a level

	peakHold  = 400 * time.Millisecond // spans the gaps between words
	peakDecay = 25 * time.Millisecond  // per dB

	// explicitAudioHeight is the height in a subscription to audio that a receiver has asked for by name.
	explicitAudioHeight = 2
)

// peakMeter measures loudness as the highest recent audio level.
type peakMeter struct {
	peak int32
	at   instant
}

func (m *peakMeter) observe(level uint8, now time.Time) {
	if int32(level) >= m.read(now) {
		m.peak, m.at = int32(level), instantOf(now)
	}
}

func (m *peakMeter) read(now time.Time) int32 {
	decay := max(m.at.age(now)-peakHold, 0) / peakDecay
	return m.peak - int32(min(decay, time.Duration(m.peak)))
}

// contender is a microphone that competes for a place, in a room or on a downlink.
type contender struct {
	source    *source
	slot      *slot // on a downlink
	loudness  int32
	incumbent bool
}

// rankContenders sorts the loudest first, and favors those that have a place.
func rankContenders(all []contender) {
	score := func(c contender) int32 {
		if c.incumbent {
			return c.loudness + displacementMargin
		}
		return c.loudness
	}
	slices.SortStableFunc(all, func(a, b contender) int { return int(score(b) - score(a)) })
}

// entryLevelAbove returns the level that displaces the quietest of the given contenders.
func entryLevelAbove(placed []contender) int32 {
	quietest := slices.MinFunc(placed, func(a, b contender) int { return int(a.loudness - b.loudness) })
	return max(quietest.loudness+displacementMargin, voiceActivityLevel)
}

// rankSpeakers limits a large room to its loudest microphones. Any other is forwarded from its first packet that is
// loud enough to displace one of them, and the next call takes the place from that one.
func (r *Room) rankSpeakers(now time.Time) {
	all := r.contenders[:0]
	for _, s := range r.audioSources {
		g := s.gate
		var audible, unmeasured, flowing bool
		var loudness int32
		withLock(&s.owner.up.mu, func() {
			audible, unmeasured, flowing = g.lastAudible.age(now) < hangover, g.unmeasured, g.flowing(now)
			loudness = g.meter.read(now)
			g.loudness.Store(loudness)
			g.slotless = len(r.audioSources) > maxSlots
		})
		s.ranked = len(r.audioSources)-r.asideMicrophones > maxUnrankedMicrophones && !unmeasured && !s.exemptFromRanking()
		if s.ranked && audible {
			all = append(all, contender{source: s, loudness: loudness, incumbent: flowing})
		}
	}
	var entry int32
	if len(all) >= maxSpeakers {
		rankContenders(all)
		entry = entryLevelAbove(all[:maxSpeakers])
		for _, c := range all[:maxSpeakers] {
			c.source.ranked = false
		}
	}
	for _, s := range r.audioSources {
		if s.ranked {
			s.gate.entryLevel.Store(entry)
		} else {
			s.gate.entryLevel.Store(0)
		}
	}
	clear(all)
	r.contenders = all
}

// exemptFromRanking reports whether a microphone is forwarded however many others are louder. Clients mix the audio of
// a shared screen into the microphone.
func (s *source) exemptFromRanking() bool {
	return s.explicit || s.isAside() || s.owner.dominant.Load() || slices.ContainsFunc(s.owner.sources, func(v *source) bool {
		return v.desc.VideoType == room.Desktop && !v.muted
	})
}

// findExplicitAudio notes the microphones that a receiver here or at a subscribing node has asked for by name.
func (r *Room) findExplicitAudio() {
	for _, s := range r.audioSources {
		s.explicit = slices.ContainsFunc(s.subscriptions, func(sub *subscription) bool {
			return slices.Contains(sub.heights, explicitAudioHeight)
		})
	}
	for _, p := range r.list {
		for _, name := range p.audioSubscription.Include {
			if s := r.sources[name]; s != nil && !p.isRemote() && p.audioSubscription.wants(s) {
				s.explicit = true
			}
		}
	}
}

// fitAudio restricts the receiver to the loudest speakers that fit the budget, at least one, and returns their bitrate
// without redundancy. A budget of 0 means no limit. A microphone that starts later, or becomes loud enough to displace
// one of them, is forwarded at once and accounted for by the next call. The caller holds d.mu.
func (d *downlink) fitAudio(budget bwe.Bitrate) (used bwe.Bitrate) {
	var buf [maxSlots]contender
	all := buf[:0]
	for _, s := range d.slots {
		if s.kind != room.Audio {
			continue
		}
		if s.open && s.source.measuredBitrate(0) > 0 {
			loudness := s.source.gate.loudness.Load()
			if s.source.isAside() { // the receiver has chosen it over the others
				loudness = unmeasuredLevel
			}
			all = append(all, contender{s.source, s, loudness, s.entryLevel == 0})
		}
		s.entryLevel = 0
	}
	rankContenders(all)
	for i, c := range all {
		bitrate := c.source.measuredBitrate(0)
		if i > 0 && budget > 0 && used+bitrate > budget {
			entry := uint8(entryLevelAbove(all[:i]))
			for _, c := range all[i:] {
				c.slot.entryLevel = entry
			}
			break
		}
		used += bitrate
	}
	return used
}

// admitAudio reports whether the receiver has bandwidth for an audio packet, and prepares the numbering for it.
func (s *slot) admitAudio(in *inbound) bool {
	if in.late { // it fills a gap, and says nothing about who is loudest now
		return s.entryLevel == 0
	}
	if in.level < s.entryLevel {
		s.resync()
		return false
	}
	s.entryLevel = 0
	s.skipSilence(in)
	return true
}
