package sfu

import (
	"slices"
	"time"
)

// merge finds the heights that are wanted of each source, tells the senders, and says which encodings go to whom.
func (r *Room) merge(fx []Effect, now time.Time) []Effect {
	for _, s := range r.order {
		s.heights, s.fallback.needed = s.heights[:0], false
		for _, p := range s.pulls {
			for _, h := range p.heights {
				s.need(h)
				if p.shed != 0 {
					s.needLower(h)
				}
			}
		}
	}
	for _, p := range r.list {
		for i, w := range p.wanted {
			sl, height := p.slot(w.source.name), int(w.height)
			if sl != nil && sl.source == w.source {
				sl.rate.Store(int32(w.rate))
				sl.rank.Store(int32(i))
				sl.subscribe(height)
			} else {
				w.source.need(height)
			}
			if w.source.toldShed != 0 {
				p.outlook.due = 0
			}
			if w.forward && sl != nil && sl.height.Load() != int32(w.height) {
				sl.height.Store(int32(w.height))
				w.source.steady = false
				p.gets.stir()
			}
		}
	}
	for _, s := range r.order {
		s.want = 0
		if len(s.heights) > 0 {
			s.want = s.heights[0]
		}
		if s.owner.away() {
			fx = s.ask(fx, s.heights)
		} else if s.want != s.told && (s.told != none || s.want != 0) {
			s.told = s.want
			fx = append(fx, SenderConstraints{s.name, s.want})
		}
		s.offer(now)
	}
	for _, s := range r.talkers {
		if !s.owner.away() {
			continue
		}
		if s.listeners+len(s.pulls) > 0 || s.monitored && len(r.talkers) > mostSlots {
			fx = s.ask(fx, audible)
		} else {
			fx = s.ask(fx, nil)
		}
	}
	return fx
}

// audible is what Wanted says of audio.
var audible = []int{1}

// ask tells what is wanted of a source of a Remote, when that is something else than before.
func (s *source) ask(fx []Effect, heights []int) []Effect {
	if slices.Equal(heights, s.asked) {
		return fx
	}
	s.asked = slices.Clone(heights)
	return append(fx, UpstreamSubscription{s.name, s.asked})
}

// mostHeights bounds the heights that another node is told. Between two that are near to each other there is hardly an encoding.
const mostHeights = 8

// need takes note that somebody wants s in the height h.
func (s *source) need(h int) {
	i, found := slices.BinarySearchFunc(s.heights, h, func(have, h int) int { return h - have })
	if found {
		return
	}
	if s.heights = slices.Insert(s.heights, i, h); len(s.heights) <= mostHeights {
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
