// Package stage decides what a recording, a live stream or a broadcast shows. It is an engine.
//
// The videos that are turned on have this order:
//
//  1. the one that a moderator has chosen (signaling/module)
//  2. shared screens, the latest first
//  3. the cameras of those who have spoken, the latest speaker first
//  4. encoders, and then other cameras, in the order of joining
//
// On stage is the first of them that can be shown, so the stage is empty only if there is no video. A source is passed
// over while it has a codec that the stage's viewers lack, or sends nothing: a camera for 2.5 s, an encoder for 5 s, and
// a screen, which may be still, for its first 10 s. The best three of those stay subscribed, to notice their return.
//
// Video can begin only at a keyframe, and many encoders send none on request. The source that was shown last is therefore
// received until 2 s after the first keyframe of its successor, however long that takes. If there is none to show
// meanwhile, the next video comes on stage after 2.5 s, and becomes that former source.
package stage

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu"
)

const (
	transition = 2 * time.Second
	// keyframeTimeout is longer than the 2 s between keyframes that streaming services ask of encoders.
	keyframeTimeout = 2500 * time.Millisecond

	cameraSilence  = 2500 * time.Millisecond
	encoderSilence = 5 * time.Second
	screenSilence  = 10 * time.Second

	maxWatched = 3
)

// Arrivals says what has arrived of a source. An [sfu.Room] implements it.
type Arrivals interface {
	VideoStatus(room.SourceName) sfu.VideoStatus
}

// Stage is the stage of one recording, or of viewers with the same codecs. The zero value is empty.
type Stage struct {
	// Decodes reports whether a codec can be shown. If it is nil, all can.
	Decodes func(c sfu.Codec, described bool) bool

	current, former room.SourceName
	since           time.Time // when current came on stage
	shownAt         time.Time // of its first keyframe since then, or zero

	passed  []room.SourceName             // better than current, the best first
	slow    []room.SourceName             // have sent no keyframe in time while nothing was shown
	triedAt map[room.SourceName]time.Time // since when current, former and passed are wanted
}

// Update chooses among the videos, which are ordered with the best first. It must be called a few times a second.
func (s *Stage) Update(now time.Time, videos []Video, arrivals Arrivals) {
	shown, isShown := s.observe(now, videos, arrivals)
	switch {
	case isShown && s.isUsable(now, shown, arrivals):
		s.slow = nil
	case s.current != "" && s.shownAt.IsZero() && now.Sub(s.since) >= keyframeTimeout && !slices.Contains(s.slow, s.current):
		s.slow = append(s.slow, s.current)
	}

	if next := s.choose(now, videos, shown.Name, arrivals); next != s.current {
		s.current = next
		s.former = shown.Name
		s.since = now
		s.shownAt = time.Time{}
		if next == shown.Name && isShown {
			s.former = ""
			s.shownAt = now
		}
	}

	maps.DeleteFunc(s.triedAt, func(name room.SourceName, _ time.Time) bool {
		return name != s.current && name != s.former && !slices.Contains(s.passed, name)
	})
	if _, tried := s.triedAt[s.current]; !tried && s.current != "" {
		if s.triedAt == nil {
			s.triedAt = make(map[room.SourceName]time.Time)
		}
		s.triedAt[s.current] = now
	}
}

// observe ends a transition, and returns the video that is seen now.
func (s *Stage) observe(now time.Time, videos []Video, arrivals Arrivals) (shown Video, ok bool) {
	s.slow = slices.DeleteFunc(s.slow, func(name room.SourceName) bool { return index(videos, name) < 0 })
	if s.current != "" && s.shownAt.IsZero() {
		if status := arrivals.VideoStatus(s.current); !status.Keyframe.Before(s.since) && s.decodes(status) {
			s.shownAt = now
		}
	}
	if !s.shownAt.IsZero() && now.Sub(s.shownAt) >= transition || index(videos, s.former) < 0 {
		s.former = ""
	}
	name := s.current
	if s.shownAt.IsZero() {
		name = s.former
	}
	if i := index(videos, name); i >= 0 && s.decodes(arrivals.VideoStatus(name)) {
		return videos[i], true
	}
	return Video{}, false
}

// choose returns the best usable video. Without one it prefers a still image to none.
func (s *Stage) choose(now time.Time, videos []Video, shown room.SourceName, arrivals Arrivals) room.SourceName {
	var slow, silent room.SourceName
	s.passed = s.passed[:0]
	for _, v := range videos {
		switch isUsable := s.isUsable(now, v, arrivals); {
		case isUsable && !slices.Contains(s.slow, v.Name):
			return v.Name
		case isUsable:
			slow = cmp.Or(slow, v.Name)
		case s.decodes(arrivals.VideoStatus(v.Name)):
			silent = cmp.Or(silent, v.Name)
		}
		s.passed = append(s.passed, v.Name)
	}
	return cmp.Or(slow, shown, silent)
}

// isUsable judges a source only by what it has sent since it was wanted. Before that it may have been paused.
func (s *Stage) isUsable(now time.Time, v Video, arrivals Arrivals) bool {
	triedAt, tried := s.triedAt[v.Name]
	if !tried {
		return true
	}
	status := arrivals.VideoStatus(v.Name)
	// An encoder with VP8 is mostly a browser, which sends nothing of a still screen. Others keep their frame rate.
	mayBeStill := v.VideoType == room.Desktop && (v.Encoder == "" || status.Codec == 0 || status.Codec == sfu.VP8)
	silence := cameraSilence
	if mayBeStill {
		silence = screenSilence
	} else if v.Encoder != "" {
		silence = encoderSilence
	}
	if status.Packet.Before(triedAt) {
		return now.Sub(triedAt) < silence
	}
	return s.decodes(status) && (mayBeStill || now.Sub(status.Packet) < silence)
}

func (s *Stage) decodes(v sfu.VideoStatus) bool {
	return v.Codec == 0 || s.Decodes == nil || s.Decodes(v.Codec, v.Described)
}

func index(videos []Video, name room.SourceName) int {
	return slices.IndexFunc(videos, func(v Video) bool { return v.Name == name })
}

// Current returns the source on stage, "" for none.
func (s *Stage) Current() room.SourceName { return s.current }

// Former returns the source to show until Current has had a keyframe, "" for none.
func (s *Stage) Former() room.SourceName { return s.former }

// Received returns the sources that are needed: the one on stage, the former one, and those that are passed over.
func (s *Stage) Received() (received []room.SourceName) {
	add := func(names ...room.SourceName) {
		for _, name := range names {
			if name != "" && !slices.Contains(received, name) {
				received = append(received, name)
			}
		}
	}
	add(s.current, s.former)
	add(s.passed[:min(len(s.passed), maxWatched)]...)
	return received
}
