package speaker

import (
	"math"
	"slices"
	"time"
)

const (
	historySize        = 50
	blockCount         = 10
	levelsPerBlock     = historySize / blockCount
	subBandWidth       = 10
	immediateThreshold = 7 // a higher immediate score counts as active
	mediumThreshold    = 4 // a higher medium score counts as active
	noiseWindow        = 750
	levelTimeout       = 40 * time.Millisecond
	electionInterval   = 300 * time.Millisecond
	roomIdleTimeout    = 15 * time.Second
	speakerExpiry      = 60 * time.Minute
)

type speaker[K comparable] struct {
	key         K
	levels      [historySize]uint8 // ring buffer
	newest      int
	lastLevelAt time.Time
	noiseFloor  uint8
	windowMin   uint8 // 0 if the window is empty
	windowCount int
}

// level returns the i-th newest level.
func (s *speaker[K]) level(i int) uint8 { return s.levels[(s.newest+historySize-i)%historySize] }

func (s *speaker[K]) push(level uint8) {
	s.newest = (s.newest + 1) % historySize
	s.levels[s.newest] = level
	if level == 0 {
		return
	}
	if s.noiseFloor == 0 || level < s.noiseFloor {
		s.noiseFloor, s.windowMin, s.windowCount = level, 0, 0
		return
	}
	if s.windowMin == 0 || level < s.windowMin {
		s.windowMin = level
	}
	s.windowCount++
	if s.windowCount >= noiseWindow {
		s.noiseFloor = uint8(math.Sqrt(float64(s.noiseFloor) * float64(s.windowMin)))
		s.windowMin, s.windowCount = 0, 0
	}
}

func (s *speaker[K]) immediate(i int) uint8 {
	l := s.level(i)
	if l < s.noiseFloor+subBandWidth {
		return 0
	}
	return l / subBandWidth
}

func (s *speaker[K]) medium(j int) int {
	n := 0
	for i := j * levelsPerBlock; i < (j+1)*levelsPerBlock; i++ {
		if s.immediate(i) > immediateThreshold {
			n++
		}
	}
	return n
}

func (s *speaker[K]) long() int {
	n := 0
	for j := range blockCount {
		if s.medium(j) > mediumThreshold {
			n++
		}
	}
	return n
}

// Detector finds the dominant speaker of one room. K identifies a speaker. The zero value is ready to use.
type Detector[K comparable] struct {
	speakers     []*speaker[K] // in order of their first level
	byKey        map[K]*speaker[K]
	dominant     *speaker[K]
	nextFill     time.Time // when missing levels are filled in next
	nextElection time.Time
	lastLevelAt  time.Time // of any speaker
}

// OnLevel records a speaker's audio level, 0 (silent) to 127 (loud), at the given time. It first runs whatever was due
// before that time.
func (d *Detector[K]) OnLevel(key K, level uint8, at time.Time) {
	if d.lastLevelAt.IsZero() || at.Sub(d.lastLevelAt) > roomIdleTimeout {
		d.nextFill, d.nextElection = at.Add(levelTimeout), at.Add(electionInterval)
	} else {
		d.Tick(at)
	}
	d.lastLevelAt = at
	s := d.byKey[key]
	if s == nil {
		s = d.add(key)
	}
	if at.Before(s.lastLevelAt) {
		return
	}
	s.lastLevelAt = at
	s.push(min(level, 127))
}

func (d *Detector[K]) add(key K) *speaker[K] {
	if d.byKey == nil {
		d.byKey = map[K]*speaker[K]{}
	}
	s := &speaker[K]{key: key}
	d.byKey[key] = s
	d.speakers = append(d.speakers, s)
	return s
}

// Remove forgets a speaker who left.
func (d *Detector[K]) Remove(key K) {
	s := d.byKey[key]
	if s == nil {
		return
	}
	delete(d.byKey, key)
	d.speakers = slices.DeleteFunc(d.speakers, func(o *speaker[K]) bool { return o == s })
	if d.dominant == s {
		d.dominant = nil
	}
}

// Tick fills in missing levels and runs the elections that are due at now.
func (d *Detector[K]) Tick(now time.Time) {
	if d.lastLevelAt.IsZero() {
		return
	}
	for stop := d.lastLevelAt.Add(roomIdleTimeout); ; {
		next := d.nextFill
		if d.nextElection.Before(next) {
			next = d.nextElection
		}
		if next.After(now) || next.After(stop) {
			break
		}
		if next.Equal(d.nextFill) {
			d.fillIn(next)
			d.nextFill = d.nextFill.Add(levelTimeout)
		}
		if next.Equal(d.nextElection) {
			d.elect()
			d.nextElection = d.nextElection.Add(electionInterval)
		}
	}
}

func (d *Detector[K]) fillIn(at time.Time) {
	expired := func(s *speaker[K]) bool { return at.Sub(s.lastLevelAt) > speakerExpiry && s != d.dominant }
	for _, s := range d.speakers {
		switch {
		case expired(s):
			delete(d.byKey, s.key)
		case at.Sub(s.lastLevelAt) > levelTimeout:
			s.push(0)
		}
	}
	d.speakers = slices.DeleteFunc(d.speakers, expired)
}

func (d *Detector[K]) elect() {
	if len(d.speakers) == 0 {
		return
	}
	if d.dominant == nil {
		d.dominant = d.speakers[0]
	}
	if len(d.speakers) == 1 {
		d.dominant = d.speakers[0]
		return
	}
	old := d.dominant
	if old.immediate(0) > 3 || old.medium(0) > 0 {
		return
	}
	long := old.long()
	var winner *speaker[K]
	best := 0
	for _, c := range d.speakers {
		if c == old || c.immediate(0) < 4 {
			continue
		}
		if m := c.medium(0); m >= 1 && m > best && c.long() > long {
			winner, best = c, m
		}
	}
	if winner != nil {
		d.dominant = winner
	}
}

// Dominant returns the dominant speaker, or false if there is none yet.
func (d *Detector[K]) Dominant() (K, bool) {
	if d.dominant == nil {
		var none K
		return none, false
	}
	return d.dominant.key, true
}
