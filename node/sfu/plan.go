package sfu

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/bwe"
)

const (
	planEvery = 200 * time.Millisecond
	raiseTime = time.Second     // between two that give a receiver more
	fitTime   = 5 * time.Second // after which it is known to fit
	spareRoom = 0.05            // of what a line carries must be left over by what is added, twice as much after each that did not fit
	mostWary  = 3
	lastRoom  = 0.15 // of the limit is left below what a line carries: the first picture takes it rather than fall below half its frame rate
)

// assume sets how many bits a second the receiver takes at most, 0 for no limit.
func (d *downlink) assume(bits int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.assumed = bits
}

// limit returns how many bits a second there are to share, 0 when there is no limit. An assumed bandwidth only ever lowers it: more
// than the line carries would break the sound.
func (d *downlink) limit() int {
	if carries := int(d.line.Estimate()); d.assumed == 0 || carries > 0 && carries < d.assumed {
		return carries
	}
	return d.assumed
}

// plan shares what a thin line carries among the pictures: each gets its lowest rung as long as there is room, the most important first, with
// fewer pictures a second if it must be; one that does not fit stands in nobody's way; what is left goes to the most important ones. It is called under d.mu.
func (d *downlink) plan(now time.Time) {
	if now.Sub(d.planned) < planEvery {
		return
	}
	d.planned = now
	limit := d.limit()
	known := limit > 0
	if !known && !d.thin {
		return
	}
	var some [mostSlots]*slot
	pictures, sound := some[:0], d.sound()
	for _, s := range d.slots {
		if s.open && s.kind == room.Video {
			pictures = append(pictures, s)
		}
	}
	d.repeats.fit(sound, limit)
	sound *= 1 + int(d.repeats.times)
	pictures = pictures[:min(len(pictures), mostSlots)]
	slices.SortStableFunc(pictures, func(a, b *slot) int { return int(a.rank.Load() - b.rank.Load()) })
	all, room, spare := sound, limit-sound, int(spareRoom*float64(limit))<<d.wary
	for _, s := range pictures {
		all += s.cost(s.goalOf(mostEncodings))
	}
	d.line.SetDemand(bwe.Bitrate(all), now)
	var caps [mostSlots]int
	for i, s := range pictures {
		caps[i], s.slower = mostEncodings, 0
		if known {
			need, reserve := 0, 0
			switch {
			case i == 0 && limit != d.assumed:
				reserve = int(lastRoom * float64(limit))
			case s.cap.Load() == none:
				need = spare
			}
			var cost int
			if caps[i], s.slower, cost = s.least(room - need); reserve > 0 && (caps[i] == none || s.slower > 1) {
				caps[i], s.slower, cost = s.least(room + reserve)
			}
			if s.source.ladder.Load().still() { // it costs nothing, and a cap would keep its keyframe from being requested
				caps[i] = int(s.cap.Load())
			}
			if room -= cost; i == 0 {
				d.least = min(sound+s.cost(s.lowest()), limit)
			}
		}
	}
	if known {
		for i, s := range pictures {
			for goal := s.goalOf(mostEncodings); caps[i] != none && s.slower == 0 && caps[i] < goal; caps[i]++ {
				more, need := s.more(caps[i]), 0
				if caps[i] >= int(s.cap.Load()) {
					need = spare
				}
				if more+need > room {
					break
				}
				room -= more
			}
		}
	}
	d.grant(pictures, caps[:len(pictures)], now)
	d.thin = known
	if !known {
		d.uncap()
	}
}

// uncap lifts the caps of all slots, closed ones included: plan does not run again until there is another limit.
func (d *downlink) uncap() {
	for _, s := range d.slots {
		s.cap.Store(mostEncodings)
		s.slower = 0
	}
	d.p.replan.Store(true)
}

// sound returns how many bits a second all sound takes when it goes once.
func (d *downlink) sound() (bits int) {
	for _, s := range d.slots {
		if s.open && s.kind == room.Audio {
			bits += int(s.source.rates[0].Load())
		}
	}
	return bits
}

// grant gives pictures their highest rungs: less at once, more only when the last change was some time ago.
func (d *downlink) grant(pictures []*slot, caps []int, now time.Time) {
	more := false
	for i, s := range pictures {
		if was := int(s.cap.Load()); caps[i] < was && min(caps[i], s.goalOf(mostEncodings)) < min(was, s.goalOf(mostEncodings)) {
			s.cap.Store(int32(caps[i]))
			d.lower(s, caps[i], now)
			if d.changed = stampOf(now); d.raised.age(now) < fitTime {
				d.wary, d.raised = min(d.wary+1, mostWary), 0
			}
			d.p.replan.Store(true)
		} else if caps[i] > was {
			more = true
		}
	}
	if !more || d.changed.age(now) < raiseTime {
		return
	}
	if d.raised != 0 && d.raised.age(now) >= fitTime {
		d.wary = 0
	}
	d.changed, d.raised = stampOf(now), stampOf(now)
	for i, s := range pictures {
		s.cap.Store(int32(caps[i]))
	}
	d.p.replan.Store(true)
}

// lower makes s, which has got a lower highest rung, go there. While packets stand before the line, none of the pictures that it shows comes
// whole: what waits of them would only keep back the key frame that it begins anew with, which is let through at once.
func (d *downlink) lower(s *slot, highest int, now time.Time) {
	if highest == none {
		s.stop()
		return
	}
	s.source.let(s, s.aim())
	if d.line.Overusing() {
		d.drop(s)
		s.stop()
		s.since = stampOf(now)
	}
	d.p.gets.stir()
}

// goalOf returns the rung that s would have with the highest one given.
func (s *slot) goalOf(highest int) int {
	return min(s.source.ladder.Load().rung(int(s.height.Load())), highest)
}

// lowest returns the lowest layer that can be had, none when nothing arrives.
func (s *slot) lowest() int {
	l := s.source.available()
	return l.rung(1)
}

// least returns the lowest rung of s, with as few temporal layers less as fit into so much room, and what they cost; none when not even the
// lowest fits.
func (s *slot) least(room int) (rung int, slower uint8, cost int) {
	rung = s.lowest()
	for all, temporal := s.cost(rung), s.source.ladder.Load().temporal; slower <= temporal && int(slower) < len(temporalCost); slower++ {
		if cost = int(temporalCost[slower] * float64(all)); cost <= room {
			return rung, slower, cost
		}
	}
	return none, 0, 0
}

// temporalCost is what is left of the rate of an encoding without some of its temporal layers, as browsers share it among them.
var temporalCost = [...]float64{1, 0.6, 0.4}

// more returns what the rung above another one costs beside it: half as much again at least, since what was measured may be of a moment in which
// an encoder changed over.
func (s *slot) more(rung int) int {
	cost := s.cost(rung)
	return max(s.cost(rung+1)-cost, cost/2)
}

// cost returns how many bits a second a rung takes: as measured, or what its size usually takes.
func (s *slot) cost(rung int) int {
	if rung == none {
		return 0
	}
	return s.source.bitrate(rung)
}
