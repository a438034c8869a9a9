package sfu

import (
	"slices"
	"time"
)

// updateWantedHeights collects the wanted heights of every source, signals them to senders and upstream nodes, and
// updates the forward masks.
func (r *Room) updateWantedHeights(fx []Effect, now time.Time) []Effect {
	for _, s := range r.videoSources {
		s.heights = s.heights[:0]
		s.fallback.needed = false
		for _, p := range s.subscriptions {
			for _, h := range p.heights {
				s.wantHeight(p.effectiveHeight(s, h))
				if p.shed != 0 {
					s.wantLowerLayers(h)
				}
			}
		}
	}
	for _, p := range r.list {
		for i, w := range p.wanted {
			if w.height == 0 {
				continue
			}
			sl, height := p.slot(w.source.name), int(w.height)
			if sl != nil && sl.source == w.source {
				sl.maxFrameRate.Store(int32(w.maxFrameRate))
				sl.rank.Store(int32(i))
				sl.subscribe(height)
			} else {
				w.source.wantHeight(height)
			}
			if w.source.signaledShed != 0 {
				p.status.nextCheck = 0
			}
			if w.forward && sl != nil && sl.height.Load() != int32(w.height) {
				sl.height.Store(int32(w.height))
				w.source.steady = false
				p.downlinkIdle.wake()
			}
		}
	}
	for _, s := range r.videoSources {
		s.maxHeight = 0
		if len(s.heights) > 0 {
			s.maxHeight = s.heights[0]
		}
		if s.owner.isRemote() {
			fx = s.subscribeUpstream(fx, s.heights)
		} else if thumbnail := s.wantsThumbnail(); thumbnail != s.signaledThumbnail || s.maxHeight != s.signaledHeight && (s.signaledHeight != none || s.maxHeight != 0) {
			s.signaledHeight, s.signaledThumbnail = s.maxHeight, thumbnail
			fx = append(fx, SenderConstraints{s.name, s.maxHeight, thumbnail})
		}
		s.updateForwardMasks(now)
	}
	r.findExplicitAudio()
	for _, s := range r.audioSources {
		if !s.owner.isRemote() {
			continue
		}
		switch {
		case s.explicit:
			fx = s.subscribeUpstream(fx, explicitAudioHeights)
		case s.listeners+len(s.subscriptions) > 0:
			fx = s.subscribeUpstream(fx, audioHeights)
		default:
			fx = s.subscribeUpstream(fx, nil)
		}
	}
	return fx
}

// The Heights of an UpstreamSubscription to audio.
var (
	audioHeights         = []int{1}
	explicitAudioHeights = []int{explicitAudioHeight}
)

// subscribeUpstream emits an [UpstreamSubscription] if the wanted heights of a remote source have changed.
func (s *source) subscribeUpstream(fx []Effect, heights []int) []Effect {
	if slices.Equal(heights, s.upstreamHeights) {
		return fx
	}
	s.upstreamHeights = slices.Clone(heights)
	return append(fx, UpstreamSubscription{s.name, s.upstreamHeights})
}

// maxHeights bounds the heights in a subscription. Two heights that are close together rarely select different
// encodings.
const maxHeights = 8

// wantHeight adds h to the wanted heights of s. Beyond maxHeights, it drops the lower of the two closest heights.
func (s *source) wantHeight(h int) {
	i, found := slices.BinarySearchFunc(s.heights, h, func(have, h int) int { return h - have })
	if found {
		return
	}
	s.heights = slices.Insert(s.heights, i, h)
	if len(s.heights) <= maxHeights {
		return
	}
	nearest := 1
	for i := range s.heights[1:] {
		if s.heights[i+1]*s.heights[nearest-1] > s.heights[nearest]*s.heights[i] {
			nearest = i + 1
		}
	}
	s.heights = slices.Delete(s.heights, nearest, nearest+1)
}
