// Package judge decodes a recording of actors with ffmpeg, and compares it with what they did.
//
// It uses none of the recorder's code and trusts none of its metadata. The file is laid on the wall clock by its first changes of tone.
// From there on each tone and picture must be the script's, so a gap that was closed, or time that was invented, shows as wrong people.
package judge

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/tools/load/actor"
)

// The bars.
const (
	MaxLipSync = 80 * time.Millisecond
	MaxStand   = 300 * time.Millisecond // at a change of speaker; a round trip on loopback adds nothing

	maxFreeze  = time.Second            // anywhere else
	maxSilence = 150 * time.Millisecond // some speaker is always heard
	maxEdge    = time.Second            // that a file may miss at its start and end
	toneSlack  = 150 * time.Millisecond // around a change of turn
	stageDelay = 1500 * time.Millisecond
)

// Truth is what happened in the meeting.
type Truth struct {
	Script   actor.Script
	Recorded actor.Interval // from the status "on" to the stop or the crash
	Shared   actor.Interval
	MayLose  time.Duration // at the end, instead of a second
	// StageSlack is how much longer than stageDelay a change of speaker may take. Such frames are counted in [Verdict.LateFrames].
	StageSlack time.Duration
	// Outages are those that participants had. The file may have the same, and the stage may be wrong during them.
	Outages []actor.Outage
	// Successors is that of the actors' clips, or nil for a file that was transcoded.
	Successors map[[2]uint32]bool
}

// Verdict holds the figures of one file.
type Verdict struct {
	Length     time.Duration
	Origin     time.Time     // the wall-clock time of the file's start
	Lost       time.Duration // at the end
	Stands     []time.Duration
	Freeze     time.Duration // the longest time without a new picture of an actor
	Silence    time.Duration // the longest without a tone
	LipSync    [actor.People]Sync
	LateFrames int

	faults []error
}

// Sync is by how much a sender's sound is later than the picture.
type Sync struct {
	Median         time.Duration
	Pairs, Flashes int
}

// Err lists the bars that the file misses.
func (v *Verdict) Err() error { return errors.Join(v.faults...) }

func (v *Verdict) failf(format string, args ...any) {
	v.faults = append(v.faults, fmt.Errorf(format, args...))
}

func (v *Verdict) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%v long, %v lost at the end; longest freeze %v, silence %v", v.Length, v.Lost.Round(time.Millisecond), v.Freeze, v.Silence)
	if n := len(v.Stands); n > 0 {
		fmt.Fprintf(&b, "; the picture stands %v (median) to %v at %d changes of speaker", median(v.Stands), slices.Max(v.Stands), n)
	}
	for role, s := range v.LipSync {
		if s.Pairs > 0 {
			fmt.Fprintf(&b, "; %s's sound is %v late (%d flashes)", actor.Roles[role].Name, s.Median, s.Pairs)
		}
	}
	return b.String()
}

// Judge compares the film with the truth.
func (f *Film) Judge(truth Truth) *Verdict {
	v := &Verdict{Length: f.Length, Origin: f.align(truth)}
	if content := max(time.Duration(len(f.Tones))*hop, f.Frames[len(f.Frames)-1].At); (f.Length - content).Abs() > 200*time.Millisecond {
		v.failf("the file states a length of %v and holds %v", f.Length, content)
	}
	f = f.withoutFillers(truth.Successors)
	f.judgeExtent(v, truth)
	f.judgeTones(v, truth)
	f.judgeStage(v, truth)
	f.judgeMotion(v, truth)
	for role := range truth.Script.People {
		s := f.LipSync(role, 0)
		v.LipSync[role] = s
		// A short file may show too little of a sender for a median.
		if err := s.Err(); err != nil && (s.Flashes >= minPairs+2 || f.Length > 3*truth.Script.Turn*time.Duration(truth.Script.People)) {
			v.failf("%s: %w", actor.Roles[role].Name, err)
		}
	}
	return v
}

// withoutFillers leaves out the frames that no actor has sent and that repeat the picture before, so that they hide no freeze.
func (f *Film) withoutFillers(successors map[[2]uint32]bool) *Film {
	if successors == nil {
		return f
	}
	sent := make(map[uint32]bool)
	for pair := range successors {
		sent[pair[1]] = true
	}
	rest := *f
	rest.Frames, rest.packets = nil, nil
	for i, p := range f.packets {
		// ffmpeg converts the colours of a file's first frame differently, so its repetition is not the same.
		opening := i == 1 && f.Frames[0].Role == actor.Nobody && f.Frames[1].Role == actor.Nobody
		if p.key || sent[p.crc] || !f.Frames[i].Same && !opening {
			rest.Frames, rest.packets = append(rest.Frames, f.Frames[i]), append(rest.packets, p)
		}
	}
	return &rest
}

// align returns the wall-clock time of the file's start.
func (f *Film) align(truth Truth) time.Time {
	const steady = 40 // hops
	script := truth.Script
	cycle := script.Turn * time.Duration(script.People)
	var errs []time.Duration
	former := actor.Nobody
	for i := 0; i+steady < len(f.Tones) && len(errs) < 3; i++ {
		role := f.Tones[i]
		if role == former || role == actor.Nobody || slices.ContainsFunc(f.Tones[i:i+steady], func(r int) bool { return r != role }) {
			continue
		}
		if former != actor.Nobody {
			sinceTurn := truth.Recorded.From.Add(time.Duration(i) * hop).Sub(script.Origin.Add(time.Duration(role) * script.Turn))
			errs = append(errs, sinceTurn-sinceTurn.Round(cycle))
		}
		former = role
	}
	if len(errs) == 0 {
		return truth.Recorded.From
	}
	return truth.Recorded.From.Add(-median(errs))
}

func (f *Film) judgeExtent(v *Verdict, truth Truth) {
	if late := v.Origin.Sub(truth.Recorded.From); late.Abs() > maxEdge {
		v.failf("the file begins %v after the recording", late)
	}
	heard := len(f.Tones)
	for heard > 0 && f.Tones[heard-1] == actor.Nobody {
		heard--
	}
	seen := len(f.Frames) - 1
	for seen > 0 && f.Frames[seen].Role == actor.Nobody {
		seen--
	}
	v.Lost = truth.Recorded.To.Sub(v.Origin.Add(min(time.Duration(heard)*hop, f.Frames[seen].At)))
	if limit := max(truth.MayLose, maxEdge); v.Lost > limit || v.Lost < -maxEdge {
		v.failf("the file ends %v before the recording, the limit is %v", v.Lost, limit)
	}
}

func (f *Film) judgeTones(v *Verdict, truth Truth) {
	var wrong int
	var first time.Duration
	last := -hop
	for i, role := range f.Tones {
		if role == actor.Nobody {
			continue
		}
		at := time.Duration(i) * hop
		wall := v.Origin.Add(at)
		if last >= 0 {
			v.Silence = max(v.Silence, at-last-hop)
		} else if at > maxEdge {
			v.failf("the first %v are silent", at)
		}
		last = at
		if role != truth.Script.Speaker(wall.Add(-toneSlack)) && role != truth.Script.Speaker(wall.Add(toneSlack)) {
			if wrong++; wrong == 1 {
				first = at
			}
		}
	}
	if wrong > 0 {
		v.failf("the wrong person is heard for %v, first at %v", time.Duration(wrong)*hop, first)
	}
	if limit := maxSilence + truth.longestOutage(false); v.Silence > limit {
		v.failf("the sound has a gap of %v, the limit is %v", v.Silence, limit)
	}
}

func (f *Film) judgeStage(v *Verdict, truth Truth) {
	var wrong []Frame
	for _, frame := range f.Frames {
		wall := v.Origin.Add(frame.At)
		starting := frame.At < maxEdge && frame.Role == actor.Nobody
		switch {
		case starting || truth.disturbed(wall) || truth.mayShow(frame.Role, wall, stageDelay):
		case truth.mayShow(frame.Role, wall, stageDelay+truth.StageSlack):
			v.LateFrames++
		default:
			wrong = append(wrong, frame)
		}
	}
	if len(wrong) > 0 {
		v.failf("%d frames show the wrong person, first role %d at %v, last role %d at %v", len(wrong), wrong[0].Role, wrong[0].At, wrong[len(wrong)-1].Role, wrong[len(wrong)-1].At)
	}
}

func (f *Film) judgeMotion(v *Verdict, truth Truth) {
	var last *Frame
	var frozenAt time.Duration
	for i := range f.Frames {
		frame := &f.Frames[i]
		if frame.Role == actor.Nobody {
			continue
		}
		if last != nil {
			gap := frame.At - last.At
			if gap > v.Freeze {
				v.Freeze, frozenAt = gap, last.At
			}
			if frame.Role != last.Role && frame.Role != actor.Screen && last.Role != actor.Screen && !truth.disturbed(v.Origin.Add(frame.At)) {
				v.Stands = append(v.Stands, gap)
				if gap > MaxStand {
					v.failf("the picture stands for %v at the change of speaker at %v", gap, last.At)
				}
			}
		}
		last = frame
	}
	limit := maxFreeze
	if outage := truth.longestOutage(true); outage > 0 {
		limit = max(limit, outage+MaxStand)
	}
	if v.Freeze > limit {
		v.failf("the picture freezes for %v at %v, the limit is %v", v.Freeze, frozenAt, limit)
	}
	for i, p := range f.packets {
		if truth.Successors != nil && !p.key && (i == 0 || !truth.Successors[[2]uint32{f.packets[i-1].crc, p.crc}]) {
			v.failf("the frame at %v is damaged or lacks its reference", p.at)
			break
		}
	}
}

// mayShow reports whether a role had the stage at any time of the last delay, which an election and a keyframe may take.
// Speakers are also elected during a screen share, so its end may show one whose turn has just passed.
func (t Truth) mayShow(role int, at time.Time, delay time.Duration) bool {
	var screen, camera, spoke bool
	for ago := -toneSlack; ago <= delay; ago += 50 * time.Millisecond {
		then := at.Add(-ago)
		shared := t.Shared.Contains(then)
		screen, camera = screen || shared, camera || !shared
		spoke = spoke || role == t.Script.Speaker(then)
	}
	return screen && role == actor.Screen || camera && spoke
}

func (t Truth) disturbed(at time.Time) bool {
	return slices.ContainsFunc(t.Outages, func(o actor.Outage) bool {
		return actor.Interval{From: o.From, To: o.To.Add(stageDelay)}.Contains(at)
	})
}

func (t Truth) longestOutage(video bool) (longest time.Duration) {
	for _, o := range t.Outages {
		if o.Video == video {
			longest = max(longest, o.Length())
		}
	}
	return longest
}

const minPairs = 3

// LipSync pairs each flash of a role, from a time on, with its nearest beep.
func (f *Film) LipSync(role int, from time.Duration) (s Sync) {
	var offsets []time.Duration
	for i := 1; i < len(f.Frames); i++ {
		before, frame := f.Frames[i-1], f.Frames[i]
		if frame.At < from || frame.Role != role || before.Role != role || !frame.Flash || before.Flash {
			continue
		}
		s.Flashes++
		beeps := f.Beeps[role]
		if j, _ := slices.BinarySearch(beeps, frame.At-time.Second/2); j < len(beeps) && beeps[j] < frame.At+time.Second/2 {
			offsets = append(offsets, beeps[j]-frame.At)
		}
	}
	if s.Pairs = len(offsets); s.Pairs > 0 {
		s.Median = median(offsets)
	}
	return s
}

// Err says that the bar is missed, or that too few flashes have a beep.
func (s Sync) Err() error {
	if s.Pairs < max(minPairs, s.Flashes/2) {
		return fmt.Errorf("no lip sync: %d of %d flashes have a beep", s.Pairs, s.Flashes)
	}
	if s.Median.Abs() > MaxLipSync {
		return fmt.Errorf("lip sync is off by %v, the limit is %v", s.Median, MaxLipSync)
	}
	return nil
}

func median(all []time.Duration) time.Duration { return slices.Sorted(slices.Values(all))[len(all)/2] }
